import { LEAVES_OF_GROUP } from './hash-tree.ts'
import type { ReplicaState } from './state.ts'
import type { Write } from './write.ts'

/** `finish` pauses after this many writes, which take a few milliseconds. */
const STEP_WRITES = 8_192

/**
 * Loads stored writes into a replica, which must not be used until `finish` has ended.
 *
 * The storage yields the writes in the order of their keys, which scatters them over the leaves of
 * the hash tree. Filling thousands of leaves in turn misses the processor's cache all the time. So the
 * writes are first collected by group of leaves, and then enter the tree one group at a time.
 */
export class Restoration {
  private readonly state: ReplicaState
  private readonly byGroup = new Map<number, Write[]>()

  constructor(state: ReplicaState) {
    this.state = state
  }

  add(writes: Iterable<Write>, time: number): void {
    for (const write of writes) {
      this.state.restore(write, time)
      const group = Math.floor(write.leaf / LEAVES_OF_GROUP)
      const collected = this.byGroup.get(group)
      if (collected === undefined) this.byGroup.set(group, [write])
      else collected.push(write)
    }
  }

  /** Fills the hash tree. It yields between steps, so that the caller can let other work run. */
  *finish(): Generator<void> {
    let count = 0
    for (const [group, writes] of this.byGroup) {
      this.byGroup.delete(group)
      for (const write of writes) {
        this.state.entries.add(write)
        if (++count % STEP_WRITES === 0) yield
      }
    }
  }
}
