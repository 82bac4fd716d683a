import { share } from '../codec/values.ts'
import { anything, either, number, oneOf, text, tuple } from '../common/shapes.ts'
import { Condition, sleep } from '../common/timing.ts'
import { WarningInterval } from '../common/warning-interval.ts'
import { listNames } from '../node/health.ts'
import { noticeAtJoin } from '../node/members/join-notice.ts'
import { type Change, type Listing, MemberState } from '../node/members/member-state.ts'
import { isChange } from '../node/members/member-state-wire.ts'
import type { ClusterNode } from '../node/node.ts'

/**
 * A process sets a member state entry to announce that it tracks keys in a presence. The entry's id
 * is this prefix plus the presence's name. If the process stops tracking and starts again, the
 * entry gets a new value.
 */
const ROOM = 'room:'
/**
 * The request that fetches one page of a process's keys in a presence. It also subscribes the
 * caller to later changes.
 */
const READ = 'hearsay:presence:read'
/**
 * The request that sends a change to a process that reads the presence. A null change means that
 * the reader may have missed a change.
 */
const CHANGED = 'hearsay:presence:changed'
const isChanged = tuple(text, either(isChange, oneOf(null)))
/**
 * In place of a presence's name, which is never empty, this says that the reader may have missed
 * changes in every presence.
 */
const EVERY = ''
/** The memory for one room or copy, without its keys. */
const STATE_BYTES = 3_000
const RETRY_MS = 1_000
/** The longest time that `ready` waits for a process that is stuck or unreachable. */
const READY_MS = 2_000

export type Tracked = readonly [presence: string, key: string, meta: unknown]
export const isTracked = tuple(text, text, anything)

export interface OnDemandHost {
  isOpen(name: string): boolean
  /** Whether the memory budget allows storing this key from another process. */
  hasRoom(value: unknown): boolean
  /**
   * Called when we learn that a `track` call has started, changed or ended, here or in another
   * process. `by` identifies that call. `value` is undefined if it has ended, and `former` is
   * undefined if it has just started.
   */
  update(by: string, value: Tracked | undefined, former: Tracked | undefined): void
}

/** The keys that this process tracks in one presence, and the processes that read them. */
interface Room {
  readonly state: MemberState
  readonly readers: Set<string>
  /** The readers that may have missed a change, and are about to be notified of that. */
  readonly behind: Set<string>
  size: number
}

/**
 * Implements the `onDemand` option, which sends tracked keys only to processes that have opened the
 * presence. For each presence, a process keeps its own keys in a separate `MemberState`, called a
 * room. The rest of the cluster learns only that the room exists.
 */
export class OnDemand {
  private readonly node: ClusterNode
  private readonly host: OnDemandHost
  private readonly rooms = new Map<string, Room>()
  /** The presences in which our own tracked keys have changed since the last `flush`. */
  private readonly changed = new Set<Room>()
  /** The other processes that track keys, by the name of the presence. */
  private readonly trackers = new Map<string, Set<string>>()
  private readonly copies = new Map<string, MemberState>()
  private readonly synced: Condition
  private readonly warnings = new WarningInterval()
  private generation = 0

  constructor(node: ClusterNode, host: OnDemandHost) {
    this.node = node
    this.host = host
    this.synced = new Condition(node.clock)
    node.memory.shares.members.track(() => STATE_BYTES * (this.rooms.size + this.copies.size))
    node.state.watch(ROOM, number, (member, id, value) => {
      if (member !== node.self.name) this.announced(id.slice(ROOM.length), member, value)
    })
    node.departures.add((member) => {
      for (const { readers } of this.rooms.values()) readers.delete(member)
    })
    // A reader that returns after we declared it failed has to subscribe again.
    noticeAtJoin(node, CHANGED, [EVERY, null], () => this.rooms.size > 0)
    node.requests.handle(READ, tuple(text, text), ([name, after], { from }) => {
      const room = this.rooms.get(name)
      const listing = room?.state.listing(after)
      room?.readers.add(from)
      return listing ?? null
    })
    node.requests.handle(CHANGED, isChanged, ([name, change], { from }) => {
      const copy = this.copies.get(name)
      if (name === EVERY) for (const each of this.copies.values()) each.missed(from)
      else if (change === null) copy?.missed(from)
      else copy?.receive(from, share(change) as Change)
    })
  }

  /**
   * Adds or replaces the value of the `track` call with this id. An undefined value ends that call.
   */
  set(name: string, id: string, value: Tracked | undefined): void {
    const room = this.rooms.get(name) ?? this.createRoom(name)
    const wasTracked = room.state.get(this.node.self.name, id) !== undefined
    room.size += Number(value !== undefined) - Number(wasTracked)
    room.state.set(id, value)
    this.changed.add(room)
    if (room.size > 0) return
    room.state.stop()
    this.changed.delete(room)
    this.rooms.delete(name)
    this.node.state.set(ROOM + name, undefined)
  }

  /** Sends the pending changes now, instead of at the end of this turn of the event loop. */
  flush(): void {
    for (const room of this.changed) {
      this.changed.delete(room)
      room.state.flush()
    }
  }

  /** Starts fetching the keys of a presence that the application has just opened. */
  open(name: string): void {
    for (const member of this.trackers.get(name) ?? []) this.copyOf(name).present(member)
  }

  /** Resolves when the keys of every process have arrived, or with a warning after `READY_MS`. */
  async ready(name: string): Promise<void> {
    const { node } = this
    const missing = (): string[] =>
      [...(this.trackers.get(name) ?? [])].filter(
        (member) => this.copies.get(name)?.instanceOf(member) === undefined,
      )
    const isComplete = await this.synced.until(() => missing().length === 0, READY_MS)
    if (isComplete || node.isClosed || !this.warnings.admit(node.clock.now())) return
    node.logger.warn(
      `ready() of the presence "${name}" has stopped waiting for ${listNames(missing())} after ` +
        `${READY_MS / 1_000} s, so list() lacks the keys that are tracked there. ` +
        'The event `change` reports them when they arrive.',
    )
  }

  stop(): void {
    for (const copy of this.copies.values()) copy.stop()
    for (const { readers } of this.rooms.values()) readers.clear()
  }

  private announced(name: string, member: string, generation: unknown): void {
    const trackers = this.trackers.get(name) ?? new Set<string>()
    this.copies.get(name)?.absent(member)
    if (generation === undefined) trackers.delete(member)
    else trackers.add(member)
    if (trackers.size > 0) this.trackers.set(name, trackers)
    else {
      this.trackers.delete(name)
      this.copies.delete(name)
    }
    if (generation !== undefined && this.host.isOpen(name)) this.copyOf(name).present(member)
    this.synced.notify()
  }

  private createRoom(name: string): Room {
    const { node } = this
    const generation = ++this.generation
    const state = this.createState(name, `${node.instanceId}-${generation}`, (change) => {
      for (const reader of room.readers) void this.send(name, room, reader, change)
    })
    const room: Room = { state, readers: new Set(), behind: new Set(), size: 0 }
    state.start(node.self.name)
    this.rooms.set(name, room)
    node.state.set(ROOM + name, generation)
    return room
  }

  private copyOf(name: string): MemberState {
    return this.copies.getOrInsertComputed(name, () => this.createState(name, '', () => undefined))
  }

  private createState(
    name: string,
    instanceId: string,
    publish: (change: Change) => void,
  ): MemberState {
    const { node } = this
    const state = new MemberState({
      clock: node.clock,
      share: node.memory.shares.members,
      instanceId,
      publish,
      fetch: async (member, after): Promise<Listing | undefined> => {
        const page = await node.requests
          .transfer(member, READ, [name, after])
          .catch(() => undefined)
        return isChange(page) ? page : undefined
      },
      // A peer's restart needs no handling here. `node.state` detects it, and the new process
      // announces its presences again.
      restarted: () => undefined,
      addressOf: () => undefined,
      countMalformed: () => node.countMalformed(),
      synced: () => this.synced.notify(),
      failed: (error) => node.failed(`Reading the presence "${name}"`, error),
    })
    state.limit('', (value) => this.host.hasRoom(value))
    state.watch('', isTracked, (member, id, value, former) =>
      this.host.update(`${member} ${id}`, value, former),
    )
    return state
  }

  /**
   * Sends a change to a process that has opened the presence. If sending fails, we tell that
   * process to fetch our keys again. We repeat this until it answers or is gone, or until we track
   * no keys in this presence.
   */
  private async send(
    name: string,
    room: Room,
    reader: string,
    change: Change | null,
  ): Promise<void> {
    const { requests, clock } = this.node
    if (room.behind.has(reader)) return
    const isDelivered = await requests.transfer(reader, CHANGED, [name, change]).then(
      () => true,
      () => false,
    )
    if (isDelivered || room.behind.has(reader)) return
    room.behind.add(reader)
    await sleep(clock, RETRY_MS)
    room.behind.delete(reader)
    if (room.size > 0 && room.readers.has(reader)) await this.send(name, room, reader, null)
  }
}
