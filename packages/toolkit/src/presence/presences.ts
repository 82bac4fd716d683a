import { copyValue, share } from '../codec/values.ts'
import { checkTracked } from '../common/checks.ts'
import { HearsayError } from '../common/errors.ts'
import { Named } from '../common/named.ts'
import { ownCopy, sizeOf } from '../common/size.ts'
import type { Feature } from '../node/feature.ts'
import { TaskQueue } from '../node/load/slices.ts'
import type { ClusterNode } from '../node/node.ts'
import { isTracked, OnDemand, type Tracked } from './on-demand.ts'
import { OnlineKeys } from './online-keys.ts'
import { type Announcement, Presence, type PresenceOptions } from './presence.ts'

const TRACKS = 'tracks:'
/**
 * When memory runs short, `track` should throw here before a peer has to drop the key. So the
 * memory check is this many times stricter for our own keys than for our peers' keys.
 */
const OWN_WEIGHT = 1.5

/** The presences of this process by name, with the keys that all processes track. */
export class Presences implements Feature {
  private readonly byName: Named<Presence>
  private readonly node: ClusterNode
  /** The online keys of the presences that this process has not opened. */
  private readonly unopened = new Map<string, OnlineKeys>()
  private readonly onDemand: OnDemand
  private readonly events: TaskQueue
  private tracked = 0

  constructor(node: ClusterNode) {
    this.node = node
    this.byName = new Named(node.clock)
    this.events = new TaskQueue(node.slices)
    const hasRoom = (value: unknown): boolean =>
      this.hasRoom(Array.isArray(value) ? String(value[0]) : '', 1)
    node.state.limit(TRACKS, hasRoom)
    this.onDemand = new OnDemand(node, {
      hasRoom,
      isOpen: (name) => this.byName.get(name) !== undefined,
      update: (by, value, former) => this.update(by, value, former),
    })
    node.state.watch(TRACKS, isTracked, (member, id, value, former) =>
      this.update(`${member} ${id}`, value, former),
    )
  }

  get<Meta>(name: string, options: PresenceOptions): Presence<Meta> {
    const { onDemand = false } = options
    if (typeof onDemand !== 'boolean') {
      throw new HearsayError('ERR_CONFIG', 'presence takes true or false as `onDemand`.')
    }
    const known = this.byName.get(name)
    if (known !== undefined) return known as Presence<Meta>
    const { node } = this
    const presence: Presence = new Presence<unknown>(name, options, {
      clock: node.clock,
      share: node.memory.shares.members,
      events: this.events,
      announce: (key, meta) => this.announce(name, key, meta, onDemand),
      ready: () => node.keepAlive.during(this.onDemand.ready(name)),
      used: () => {
        this.byName.keep(name, presence)
      },
      failed: (error) => {
        node.failed(`A listener of the presence "${name}"`, error, { kind: 'presence', name })
      },
    })
    this.byName.keep(name, presence)
    const keys = this.unopened.get(name)
    if (keys !== undefined) presence.adopt(keys)
    this.unopened.delete(name)
    this.onDemand.open(name)
    return presence as Presence<Meta>
  }

  stop(): void {
    this.onDemand.stop()
  }

  private announce(name: string, key: string, meta: unknown, isOnDemand: boolean): Announcement {
    const { node } = this
    let value: Tracked | undefined = this.checked(name, key, meta)
    const id = `${TRACKS}${++this.tracked}`
    const set = (next: Tracked | undefined): void => {
      value = next
      if (isOnDemand) this.onDemand.set(name, id, next)
      else node.state.set(id, next)
      node.pubsub.pendingChanges = this.flush
    }
    set(value)
    return {
      end: node.keepAlive.until(() => set(undefined)),
      update: (next) => {
        if (value !== undefined) set(this.checked(name, key, next, value))
      },
    }
  }

  /** @throws HearsayError ERR_CONFIG, ERR_DATA, ERR_TOO_LARGE, ERR_OVERLOAD, ERR_CLOSED */
  private checked(name: string, key: string, meta: unknown, former?: Tracked): Tracked {
    checkTracked(key, meta)
    this.node.checkOpen('no key can be tracked')
    const value = [name, ownCopy(key), share(copyValue(meta))] as const
    const needsRoom = former === undefined || sizeOf(value) > sizeOf(former)
    if (!needsRoom || this.hasRoom(name, OWN_WEIGHT)) return value
    throw new HearsayError(
      'ERR_OVERLOAD',
      former === undefined
        ? `There is no memory for another key in the presence "${name}". It is not tracked.`
        : `There is no memory for larger metadata in the presence "${name}". It was not changed.`,
    )
  }

  private readonly flush = (): void => {
    this.node.state.flush()
    this.onDemand.flush()
  }

  private hasRoom(name: string, weight: number): boolean {
    const { bytes = 0 } = this.byName.get(name) ?? this.unopened.get(name) ?? {}
    const share = this.node.memory.shares.members
    // Keep many small presences from using up nearly all memory. `admit` refuses a presence only
    // once it is as large as the free memory. So count each presence as at least a quarter of the
    // memory that all member state uses now.
    return share.admit(0, weight * Math.max(bytes, share.bytes / 4))
  }

  private update(by: string, value: Tracked | undefined, former: Tracked | undefined): void {
    const entry = value ?? former
    if (entry === undefined) return
    const [name, key, meta] = entry
    const presence = this.byName.get(name)
    if (presence === undefined) this.note(name, key, by, value === undefined ? undefined : { meta })
    else if (value === undefined) presence.trackingEnded(key, by)
    else presence.trackingUpdated(key, by, meta)
  }

  private note(name: string, key: string, by: string, online: { meta: unknown } | undefined): void {
    const all = this.unopened.get(name) ?? new OnlineKeys(this.node.memory.shares.members)
    if (online !== undefined) all.track(key, by, online.meta)
    else if (all.untrack(key, by)) all.delete(key)
    if (all.size > 0) this.unopened.set(name, all)
    else this.unopened.delete(name)
  }
}
