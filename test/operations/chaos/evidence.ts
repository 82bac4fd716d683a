import type { Line } from './ledger.ts'

/** What a member has for a key. */
export interface Found {
  readonly version: string
  /**
   * The line of the ledger whose value it is; 0 when it is that of none, to the byte; undefined
   * when it was over before it could be read.
   */
  readonly line: number | undefined
}

/** One member said that another one failed. */
export interface Failure {
  readonly at: number
  readonly observer: string
  readonly subject: string
}

/** From when to when a fault had to do with these members. */
export interface Disturbance {
  readonly who: readonly string[]
  readonly from: number
  readonly to: number
}

/** All that a round leaves to judge by. Times are those of the runner, whose clock is right. */
export interface Evidence {
  readonly lines: readonly Line[]
  /** Whether somebody with the key may have written values of its own. */
  readonly hasLies: boolean
  /** By member and key, as it was when all had had their time to agree. */
  readonly replicas: ReadonlyMap<string, ReadonlyMap<string, Found>>
  /** When the replicas were read: not before, not after. */
  readonly read: { readonly from: number; readonly to: number }
  readonly failures: readonly Failure[]
  readonly disturbances: readonly Disturbance[]
  /** The most memory that a process of each member had, in bytes. */
  readonly peaks: ReadonlyMap<string, number>
  /** What was seen to be wrong at once: broken promises, processes that ended by themselves. */
  readonly seen: readonly string[]
}
