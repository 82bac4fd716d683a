import type { ReplicaHistory } from './history.ts'
import type { Write } from './write.ts'

/** A write of our own that may not be stored yet, and the one that it replaced. */
export interface OwnWrite {
  readonly write: Write
  readonly before: Write | undefined
}

interface State {
  /** The number of our last write. */
  readonly number: number
  readonly history: ReplicaHistory
  undo(own: OwnWrite, time: number): void
  reinstate(write: Write, time: number): void
  note(write: Write): 'known'
}

/** Our own writes until they are stored, with what it takes to undo them if the storage refuses. */
export class OwnWrites {
  /** Those that are in no batch yet. */
  written: OwnWrite[] = []
  /** The number of our last write that can no longer be undone. */
  settledNumber = 0
  /** The number of our last write that has replaced a value old enough for a forgotten deletion. */
  hidingNumber = 0
  undone = 0
  /** By key, the latest write that lost against an unstored one of ours. Bound: one for each. */
  private readonly runnersUp = new Map<string, Write>()
  private readonly state: State

  constructor(state: State) {
    this.state = state
  }

  add(own: OwnWrite, isHiding: boolean): void {
    own.write.isProvisional = true
    if (isHiding) this.hidingNumber = own.write.number
    this.written.push(own)
  }

  /** Returns the writes since the last call. */
  takeWritten(): readonly OwnWrite[] {
    const { written } = this
    this.written = []
    return written
  }

  /** These writes are stored, so the ones that they replaced are not needed any more. */
  confirm(written: readonly OwnWrite[]): void {
    for (const { write, before } of written) {
      write.isProvisional = false
      this.settledNumber = write.number
      before?.dropValue()
      const runnerUp = this.runnersUp.size > 0 ? this.runnersUp.get(write.key) : undefined
      if (runnerUp !== undefined && write.isLaterThan(runnerUp)) this.runnersUp.delete(write.key)
    }
  }

  /** These writes could not be stored, and their callers are told so. Undo them. */
  takeBack(written: readonly OwnWrite[], time: number): void {
    this.settledNumber = this.state.number
    this.undone += written.length
    for (const own of [...written].reverse()) this.state.undo(own, time)
    for (const write of this.runnersUp.values()) this.state.reinstate(write, time)
    this.runnersUp.clear()
  }

  /** Our write may still be undone, and then the key belongs to the latest one that lost against it. */
  keepRunnerUp(write: Write, time: number): 'known' | 'unsettled' {
    if (this.state.history.has(write.origin.id, write.number)) return 'known'
    const best = this.runnersUp.get(write.key)
    if (best !== undefined && !write.isLaterThan(best)) return this.state.note(write)
    if (!write.hasValue && !write.isOver(time)) return 'unsettled'
    write.keepValue()
    this.runnersUp.set(write.key, write)
    return this.state.note(write)
  }
}
