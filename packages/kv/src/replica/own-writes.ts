import type { ReplicaHistory } from './history.ts'
import type { Write } from './write.ts'

/** A local write that may not be stored yet, and the write that it replaced. */
export interface OwnWrite {
  readonly write: Write
  readonly before: Write | undefined
}

interface State {
  /** The sequence number of the last local write. */
  readonly number: number
  readonly history: ReplicaHistory
  undo(own: OwnWrite, time: number): void
  reinstate(write: Write, time: number): void
  note(write: Write): 'known'
}

/**
 * Tracks local writes until they are stored, so that they can be undone if the storage refuses
 * them.
 */
export class OwnWrites {
  /** The local writes that are in no batch yet. */
  written: OwnWrite[] = []
  /** The sequence number of the last local write that can no longer be undone. */
  settledNumber = 0
  /**
   * The sequence number of the last local write that replaced an old value (see `mayBeDeleted`).
   * `Comparisons.mergeHistory` waits until this write is stored, because the old value returns if
   * the disk refuses the write. A peer may have deleted that value long ago. Merging the peer's
   * history would record the delete as received, and we would never notice that we missed it.
   */
  hidingNumber = 0
  undone = 0
  /**
   * For each key, the latest remote write that lost against an unstored local write. There is at
   * most one for each unstored write.
   */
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

  /** Returns and clears the local writes that are in no batch yet. */
  takeWritten(): readonly OwnWrite[] {
    const { written } = this
    this.written = []
    return written
  }

  /** Marks writes as stored, and frees the values that they replaced. */
  confirm(written: readonly OwnWrite[]): void {
    for (const { write, before } of written) {
      write.isProvisional = false
      this.settledNumber = write.number
      before?.dropValue()
      const runnerUp = this.runnersUp.size > 0 ? this.runnersUp.get(write.key) : undefined
      if (runnerUp !== undefined && write.isLaterThan(runnerUp)) this.runnersUp.delete(write.key)
    }
  }

  /** Undoes writes that could not be stored. Their callers get an error. */
  takeBack(written: readonly OwnWrite[], time: number): void {
    this.settledNumber = this.state.number
    this.undone += written.length
    for (const own of [...written].reverse()) this.state.undo(own, time)
    for (const write of this.runnersUp.values()) this.state.reinstate(write, time)
    this.runnersUp.clear()
  }

  /**
   * Handles a remote write that lost against a local write that is not stored yet. The local write
   * may still be undone. So we keep the latest loser, which then takes over the key.
   */
  keepRunnerUp(write: Write, time: number): 'known' | 'unsettled' {
    if (this.state.history.has(write.origin.id, write.number)) return 'known'
    const best = this.runnersUp.get(write.key)
    if (best !== undefined && !write.isLaterThan(best)) return this.state.note(write)
    if (write.isAnnounced(time)) return 'unsettled'
    write.keepValue()
    this.runnersUp.set(write.key, write)
    return this.state.note(write)
  }
}
