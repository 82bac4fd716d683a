import type { Speaks } from '../wire/speaks.ts'

export type MemberState = 'alive' | 'suspect' | 'failed' | 'left'

/** The range of versions that a member understands, and the version that it uses. */
export interface VersionRange {
  readonly min: number
  readonly max: number
  readonly current: number
}

/**
 * A member as it was known at one moment: an immutable snapshot that does not change later. Go:
 * `Node`, with the state of its `nodeState`.
 */
export interface Member {
  /** The member's unique name. Bytes that are not UTF-8 appear as lone surrogates U+DC80…U+DCFF. */
  readonly name: string
  /** IP address as text. An IPv4-mapped address is written as IPv4. */
  readonly host: string
  readonly port: number
  readonly state: MemberState
  /** A 32-bit counter that grows when the member refutes a suspicion or changes its metadata. */
  readonly incarnation: number
  /**
   * The metadata that the member's application has set, at most 512 bytes. You may change this
   * copy.
   */
  readonly meta: Buffer
  /** The member's capabilities beyond memberlist. Undefined if it has none, as with Go programs. */
  readonly speaks: Speaks | undefined
  readonly protocol: VersionRange
  readonly delegate: VersionRange
  /** True for the local member. */
  readonly local: boolean
  /** When we last saw its state change, in milliseconds since the epoch. */
  readonly since: number
  /** The round-trip time in milliseconds of the last probe that it answered directly, if any. */
  readonly roundTripMs: number | undefined
  /** Set while the member is suspected: its accusers, and the deadline in ms since the epoch. */
  readonly suspicion: SuspicionSnapshot | undefined
}

export interface SuspicionSnapshot {
  readonly from: readonly string[]
  readonly deadline: number
}
