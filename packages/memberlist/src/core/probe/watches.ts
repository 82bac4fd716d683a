import { backoff } from '../../backoff.ts'
import type { Core } from '../core.ts'
import type { Task } from '../effects.ts'
import type { Name, NodeRecord } from '../table/registry.ts'
import { sameAddress } from '../verdicts/apply-alive.ts'
import { Watch } from './watch.ts'
import { WATCH_RENEWAL_MS, type WatchStreams } from './watch-streams.ts'

const WATCHED_BY_HASH = 4
/** Ours start from the clock and Go's from 1. A Go member would log the stream, and decline. */
const LOWEST_INCARNATION = 2 ** 24
/** Choosing reads the whole table, so it waits for 1 ms for each member, and at least this long. */
const CHOICE_MS = 20
/** A watch that lasted so long was sound, so the next one follows at once. */
const SOUND_MS = 10_000
/** After watches that were not. A proxy that accepts and hangs up must not cause a flood. */
const pauseMs = backoff(500, WATCH_RENEWAL_MS)
/** A member that declines is of an earlier release, has the setting off, or is overloaded. */
const DECLINED_MS = 10 * WATCH_RENEWAL_MS

interface Pause {
  readonly incarnation: number
  readonly failures: number
  readonly until: number
}

/**
 * Keeps a `Watch` on the next four members by the hash of their names, and on the next one by name.
 * Unlike Go. Similar names tend to share a host and to crash together, and the hash separates them.
 * Releases before 0.8 watch by name alone, so without the fifth watch a rolling upgrade would leave
 * some members with no watcher.
 */
export class Watches implements Task {
  isOver = false
  private readonly core: Core
  private readonly streams: WatchStreams
  /** Bound: five, and those whose check is running. */
  private readonly watches = new Map<Name, Watch>()
  /** Members that are passed over for now. */
  private readonly pauses = new WeakMap<Name, Pause>()
  private isArmed = false
  private chosenVersion = -1
  private choosesAt = 0

  constructor(core: Core, streams: WatchStreams) {
    this.core = core
    this.streams = streams
  }

  /** Plans the next choice if one is due. The engine calls it at least once a probe interval. */
  arm(): void {
    const { members, effects, now } = this.core
    if (this.isArmed || (members.version === this.chosenVersion && now < this.choosesAt)) return
    this.isArmed = true
    effects.setTimer({ kind: 'choose-watched', task: this }, Math.max(CHOICE_MS, members.size))
  }

  timedOut(): void {
    const { members, now } = this.core
    this.isArmed = false
    this.chosenVersion = members.version
    this.choosesAt = Number.POSITIVE_INFINITY
    const wanted = this.choose()
    for (const [name, watch] of this.watches) {
      const slot = members.slotOf(name)
      if (watch.isChecking || (wanted.includes(slot) && now < this.renewsAt(watch, slot))) continue
      watch.end()
      this.watches.delete(name)
    }
    for (const slot of wanted) {
      const watch = this.watches.get(members.record(slot).name) ?? this.open(slot)
      this.choosesAt = Math.min(this.choosesAt, this.renewsAt(watch, slot))
    }
  }

  /** This member ends in good order, which nobody may take for a crash. */
  end(): void {
    this.isOver = true
    for (const watch of this.watches.values()) watch.end()
    this.watches.clear()
    this.streams.release()
  }

  private open(slot: number): Watch {
    const watch = new Watch(this.core, this.streams, slot, (isDeclined) => {
      this.pause(watch, isDeclined)
    })
    this.watches.set(watch.record.name, watch)
    return watch
  }

  private pause({ record: { name }, incarnation, startedAt }: Watch, isDeclined: boolean): void {
    const { now } = this.core
    const failures = now - startedAt >= SOUND_MS ? 0 : (this.pauses.get(name)?.failures ?? 0) + 1
    const forMs = failures < 2 ? 0 : pauseMs(failures - 2)
    const until = now + (isDeclined ? DECLINED_MS : forMs)
    this.pauses.set(name, { incarnation, failures, until })
    this.watches.delete(name)
    this.choosesAt = now
  }

  /** A host that lost power has not ended the stream, and its next process has a new incarnation. */
  private renewsAt({ record, incarnation, startedAt }: Watch, slot: number): number {
    const { members } = this.core
    if (!sameAddress(record, members.record(slot))) return startedAt
    return startedAt + (incarnation === members.incarnation(slot) ? WATCH_RENEWAL_MS : SOUND_MS)
  }

  /** The slots of the members that follow us most closely on either ring. One may occur twice. */
  private choose(): number[] {
    const { members, self, selfRecord } = this.core
    const ownHash = selfRecord.name.ringHash
    const byHash: { readonly slot: number; readonly distance: number }[] = []
    let byName: Name | undefined
    members.forEach((slot, record) => {
      if (slot === self || members.isGone(slot)) return
      const isNext = byName === undefined || isNearer(selfRecord.name, record.name, byName)
      const distance = (record.name.ringHash - ownHash) >>> 0
      let place = byHash.length
      while (place > 0 && distance < byHash[place - 1].distance) place--
      if ((place === WATCHED_BY_HASH && !isNext) || !this.mayWatch(slot, record)) return
      if (isNext) byName = record.name
      byHash.splice(place, 0, { slot, distance })
      byHash.length = Math.min(byHash.length, WATCHED_BY_HASH)
    })
    return byName === undefined ? [] : [members.slotOf(byName), ...byHash.map(({ slot }) => slot)]
  }

  private mayWatch(slot: number, { name }: NodeRecord): boolean {
    const incarnation = this.core.members.incarnation(slot)
    if (incarnation < LOWEST_INCARNATION) return false
    const pause = this.pauses.get(name)
    if (pause?.incarnation !== incarnation || pause.until <= this.core.now) return true
    this.choosesAt = Math.min(this.choosesAt, pause.until)
    return false
  }
}

/** Whether `one` comes before `other` on the way round the ring from `own`. */
function isNearer(own: Name, one: Name, other: Name): boolean {
  const wraps = one.isBefore(own)
  return wraps === other.isBefore(own) ? one.isBefore(other) : !wraps
}
