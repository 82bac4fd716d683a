import { Queue } from '@hearsay/memberlist/internal'
import { sizeOf } from '../common/size.ts'
import type { Share } from '../node/load/memory.ts'
import type { Backlog, Slices } from '../node/load/slices.ts'
import type { ReplicatedMap } from './replicated-map.ts'

export interface Change {
  readonly map: ReplicatedMap
  readonly key: string
  readonly value: unknown
  readonly isNewKey: boolean
}

/** The estimated memory overhead of a queued change, in addition to its key and value. */
const CHANGE_BYTES = 160

/**
 * Delivers changes to map listeners in order, in short time slices that do not block the event
 * loop.
 */
export class MapChanges {
  private readonly slices: Slices
  private readonly share: Share
  private readonly backlogs = new Map<ReplicatedMap, ChangeBacklog>()
  private recent: Change[] = []

  constructor(slices: Slices, share: Share) {
    this.slices = slices
    this.share = share
  }

  /**
   * Queues a change for delivery in a microtask. It cannot be delivered at once, because a listener
   * may write to the map, and the store does not allow a write while it is reporting a change.
   */
  add(change: Change): void {
    if (this.recent.push(change) === 1) void Promise.resolve().then(() => this.deliver())
  }

  private deliver(): void {
    const { recent, backlogs, slices } = this
    this.recent = []
    for (const change of recent) {
      const { map, key, value } = change
      if (!map.isInUse) continue
      if (!backlogs.has(map) && slices.hasTime) map.emit({ key, value })
      else this.backlogOf(map).add(change)
    }
  }

  private backlogOf(map: ReplicatedMap): ChangeBacklog {
    const { backlogs } = this
    const backlog =
      backlogs.get(map) ?? new ChangeBacklog(map, this.share, () => backlogs.delete(map))
    backlogs.set(map, backlog)
    this.slices.schedule(backlog)
    return backlog
  }
}

/**
 * The queue of changes for the listeners of one map. When the queue exceeds its memory budget, it
 * records only which keys have changed, and later delivers their current values. A key that is
 * added and deleted again before the listeners see it is forgotten. So the recorded keys are
 * limited to those that are in the map or that the listeners have seen.
 */
class ChangeBacklog implements Backlog {
  isScheduled = false
  private readonly map: ReplicatedMap
  private readonly share: Share
  private readonly ended: () => void
  private readonly changes = new Queue<{ readonly change: Change; readonly bytes: number }>()
  private bytes = 0
  /**
   * The changed keys that did not fit in the queue. The value is true if the listeners have never
   * seen the key.
   */
  private readonly overflow = new Map<string, boolean>()
  private overflowKeys: Iterator<string, undefined> | undefined

  constructor(map: ReplicatedMap, share: Share, ended: () => void) {
    this.map = map
    this.share = share
    this.ended = ended
  }

  add(change: Change): void {
    const { key, value, isNewKey } = change
    const { overflow } = this
    const bytes = CHANGE_BYTES + sizeOf(key) + sizeOf(value)
    if (overflow.size === 0 && this.share.admit(bytes, this.bytes)) {
      this.bytes += bytes
      this.changes.push({ change, bytes })
    } else if (!overflow.has(key)) overflow.set(key, isNewKey)
    else if (value === undefined && overflow.get(key) === true) overflow.delete(key)
  }

  step(): boolean {
    const { map, changes, overflow } = this
    const first = changes.shift()
    if (first !== undefined) {
      this.bytes -= first.bytes
      this.share.release(first.bytes)
      map.emit({ key: first.change.key, value: first.change.value })
    } else if (overflow.size > 0) {
      this.overflowKeys ??= overflow.keys()
      const { value: key = '' } = this.overflowKeys.next()
      overflow.delete(key)
      map.emit({ key, value: map.get(key) })
    }
    if (changes.size + overflow.size > 0) return true
    this.ended()
    return false
  }
}
