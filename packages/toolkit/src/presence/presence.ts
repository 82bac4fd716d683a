import { calls } from '../common/calls.generated.ts'
import {
  checkEvent,
  Emitter,
  type ListenerOptions,
  listen,
  type Stop,
  stopOf,
} from '../common/emitter.ts'
import type { Share } from '../node/load/memory.ts'
import type { TaskQueue } from '../node/load/slices.ts'
import type { CancelTimer, Clock } from '../runtime/runtime.ts'
import { type Online, OnlineKeys } from './online-keys.ts'

export type { Online }

export interface PresenceChange {
  /** Keys that came online. */
  readonly joined: readonly string[]
  /** Keys that went offline. */
  readonly left: readonly string[]
}

export interface PresenceUpdate {
  /** Keys that stay online, and whose `metas` in `list` have changed. */
  readonly updated: readonly string[]
}

/** The handle that `track` returns. Call it, or declare it with `using`, to stop tracking. */
export type Tracking<Meta = unknown> = Stop & {
  /**
   * Replaces the metadata that was passed to `track`. It does nothing after the tracking has ended.
   * If it throws, nothing has changed.
   * @throws HearsayError ERR_DATA, ERR_TOO_LARGE, ERR_OVERLOAD, ERR_CLOSED
   */
  update(meta: Meta): void
}

export interface PresenceOptions {
  /**
   * How long a key stays online after its last tracking has ended. Default 5,000. In each process,
   * the first `presence` call with a given name sets this option.
   */
  readonly graceMs?: number | undefined
  /**
   * Sends the keys that this process tracks only to the processes that have opened the presence.
   * Those processes must await `ready` before their first `list`. The first `presence` call with a
   * given name sets this option. Default: false.
   */
  readonly onDemand?: boolean | undefined
}

/** The handle for one `track` call, which ends it or updates its metadata across the cluster. */
export interface Announcement<Meta = unknown> {
  readonly end: () => void
  readonly update: (meta: Meta) => void
}

/** The cluster services that a presence uses. */
export interface PresenceHost<Meta> {
  readonly clock: Clock
  readonly share: Share
  /** The queue in which listeners are called. */
  readonly events: Pick<TaskQueue, 'run'>
  /** Announces a tracked key to the other processes. */
  announce(key: string, meta: Meta): Announcement<Meta>
  ready(): Promise<void>
  /** Called when the presence gets a listener or an online key. */
  used(): void
  failed(error: unknown): void
}

/**
 * Lists the keys, such as user ids, that any process tracks as online. A key goes online
 * immediately, but goes offline only after a grace period, so that a page reload or a process
 * restart goes unnoticed.
 */
export class Presence<Meta = unknown> {
  readonly name: string
  private readonly graceMs: number
  private readonly host: PresenceHost<Meta>
  private keys: OnlineKeys<Meta>
  private readonly changes: Emitter<[change: PresenceChange]>
  private readonly updates: Emitter<[update: PresenceUpdate]>
  private joined = new Set<string>()
  private updated: Set<string> | undefined
  /**
   * The keys in their grace period, each with the time at which it goes offline, earliest first.
   */
  private readonly leaving = new Map<string, number>()
  private timer: CancelTimer | undefined
  private isEmitting = false

  static {
    calls.guard('Presence', Presence.prototype)
  }

  constructor(name: string, { graceMs = 5_000 }: PresenceOptions, host: PresenceHost<Meta>) {
    this.name = name
    this.graceMs = graceMs
    this.host = host
    this.keys = new OnlineKeys(host.share)
    const failed = (error: unknown): void => host.failed(error)
    this.changes = new Emitter(failed)
    this.updates = new Emitter(failed)
  }

  /**
   * Keeps this key online until the returned function is called. A key may be tracked many times.
   * Any process that receives a later message or request from this process already finds the key in
   * `list`. With `onDemand` there is an exception: if this is the first key that this process
   * tracks in the presence, the receiver must await `ready` before it calls `list`.
   * @throws HearsayError ERR_CONFIG, ERR_DATA, ERR_TOO_LARGE, ERR_OVERLOAD, ERR_CLOSED
   */
  track(key: string, meta: Meta): Tracking<Meta> {
    const { end, update } = this.host.announce(key, meta)
    return Object.assign(stopOf(end), { update })
  }

  /**
   * Resolves when the keys that other processes track with `onDemand` have arrived. It waits at
   * most 2 s for a process that does not answer, and then logs a warning.
   */
  ready(): Promise<void> {
    return this.host.ready()
  }

  list(): Online<Meta>[] {
    const all = this.keys.list()
    const [firstLeavesAt = Number.POSITIVE_INFINITY] = this.leaving.values()
    const now = this.host.clock.now()
    if (firstLeavesAt > now) return all
    // Hide keys whose grace period has ended but whose timer has not fired yet. That happens, for
    // example, when `graceMs` is 0.
    return all.filter(({ key }) => (this.leaving.get(key) ?? Number.POSITIVE_INFINITY) > now)
  }

  /** The `update` event reports keys that have stayed online, but whose metadata has changed. */
  on(
    event: 'update',
    listener: (update: PresenceUpdate) => unknown,
    options?: ListenerOptions,
  ): Stop
  /** The `change` event reports keys that have gone online or offline. */
  on(
    event: 'change',
    listener: (change: PresenceChange) => unknown,
    options?: ListenerOptions,
  ): Stop
  on(
    event: 'change' | 'update',
    listener: (event: never) => unknown,
    options?: ListenerOptions,
  ): Stop {
    checkEvent(event, 'change', 'update')
    const emitter = event === 'change' ? this.changes : this.updates
    const stop = listen(() => emitter.add(listener as (event: object) => unknown), options)
    this.host.used()
    return stop
  }

  /** @internal The estimated memory use of this presence's keys. */
  get bytes(): number {
    return this.keys.bytes
  }

  /** @internal Whether the presence has online keys or listeners. */
  get isInUse(): boolean {
    return this.keys.size + this.changes.size + this.updates.size > 0
  }

  /** @internal Takes over the keys that came online before this presence was opened. */
  adopt(keys: OnlineKeys<Meta>): void {
    this.keys = keys
    this.joined = new Set(keys.keys())
    this.emitSoon()
  }

  /**
   * @internal Records that a `track` call, identified by `by`, has started or changed its metadata.
   */
  trackingUpdated(key: string, by: string, meta: Meta): void {
    const [leavesAt, now] = [this.leaving.get(key), this.host.clock.now()]
    const wasListed = leavesAt === undefined || leavesAt > now
    const isSame = this.updates.size > 0 && wasListed && this.keys.shows(key, by, meta)
    this.leaving.delete(key)
    if (this.keys.track(key, by, meta)) {
      this.host.used()
      this.joined.add(key)
      this.emitSoon()
    } else if (!isSame) this.noteUpdate(key)
  }

  /** @internal */
  trackingEnded(key: string, by: string): void {
    if (!this.keys.untrack(key, by)) {
      this.noteUpdate(key)
      return
    }
    this.leaving.set(key, this.host.clock.now() + this.graceMs)
    this.timer ??= this.scheduleExpiry()
  }

  private noteUpdate(key: string): void {
    if (this.updates.size === 0 || this.joined.has(key)) return
    this.updated ??= new Set()
    this.updated.add(key)
    this.emitSoon()
  }

  /**
   * Schedules the events for the end of the turn, so that one turn's changes are reported together.
   */
  private emitSoon(): void {
    if (this.isEmitting) return
    this.isEmitting = true
    this.host.clock.defer(() => this.host.events.run(() => this.emit()))
  }

  private emit(): void {
    this.isEmitting = false
    const joined = [...this.joined]
    const updated = [...(this.updated ?? [])]
    this.joined = new Set()
    this.updated = undefined
    if (joined.length > 0) this.changes.emit({ joined, left: [] })
    if (updated.length > 0) this.updates.emit({ updated })
  }

  private scheduleExpiry(): CancelTimer | undefined {
    const [next] = this.leaving.values()
    if (next === undefined) return undefined
    const { clock, events } = this.host
    return clock.after(next - clock.now(), () => events.run(() => this.expire()))
  }

  private expire(): void {
    const left: string[] = []
    for (const [key, at] of this.leaving) {
      // Allow 2 ms of tolerance, because a timer may fire slightly early.
      if (at > this.host.clock.now() + 2) break
      this.leaving.delete(key)
      this.keys.delete(key)
      this.updated?.delete(key)
      // Do not report a key as offline if the listeners have not yet been told that it came online.
      if (!this.joined.delete(key)) left.push(key)
    }
    this.timer = this.scheduleExpiry()
    if (left.length > 0) this.changes.emit({ joined: [], left })
  }
}
