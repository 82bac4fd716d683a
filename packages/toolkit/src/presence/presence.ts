import { calls } from '../common/calls.generated.ts'
import {
  checkEvent,
  Emitter,
  type ListenerOptions,
  listen,
  type Stop,
  stopOf,
} from '../common/emitter.ts'
import type { Logger } from '../config/settings.ts'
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

/** One call of `track`. Call it, or declare it with `using`, to end that. */
export type Tracking<Meta = unknown> = Stop & {
  /**
   * Replaces the metadata of this call. After the tracking has ended, it does nothing.
   * @throws HearsayError ERR_DATA, ERR_TOO_LARGE, ERR_OVERLOAD, ERR_CLOSED; nothing has changed then
   */
  update(meta: Meta): void
}

export interface PresenceOptions {
  /**
   * How long a key stays online after nobody tracks it any more. Default 5,000. The first call with a
   * name decides for this process.
   */
  readonly graceMs?: number | undefined
  /**
   * Sends the keys that this process tracks only to the processes that have opened the presence,
   * which then have to await `ready` before their first `list`. The first call with a name decides.
   * Default: false.
   */
  readonly onDemand?: boolean | undefined
}

/** A tracked key, as all processes know it. */
export interface Announcement<Meta = unknown> {
  readonly end: () => void
  readonly update: (meta: Meta) => void
}

/** What a presence needs of its cluster. */
export interface PresenceHost<Meta> {
  readonly logger: Logger
  readonly clock: Clock
  readonly share: Share
  /** Runs what calls the listeners. */
  readonly events: Pick<TaskQueue, 'run'>
  /** Tells all processes. */
  announce(key: string, meta: Meta): Announcement<Meta>
  ready(): Promise<void>
  /** Somebody listens, or is online, from now on. */
  used(): void
  failed(error: unknown): void
}

/**
 * Who is online: the keys that any process tracks. A key goes online at once, and offline only
 * after a grace period, so that a page reload or a restart of a process goes unnoticed.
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
  /** Keys that nobody tracks, in the order in which they go. */
  private readonly leaving = new Map<string, number>()
  private timer: CancelTimer | undefined
  private isEmitting = false

  static {
    calls.guard('Presence', Presence.prototype, ({ host }) => host.logger)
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
   * Whoever gets this process's next message or request finds the key in `list`.
   * @throws HearsayError ERR_TOO_LARGE, ERR_OVERLOAD, ERR_CLOSED
   */
  track(key: string, meta: Meta): Tracking<Meta> {
    const { end, update } = this.host.announce(key, meta)
    return Object.assign(stopOf(end), { update })
  }

  /**
   * Resolves when the keys that others track with `onDemand` have arrived. It waits for 2 s at most
   * for a process that does not answer.
   */
  ready(): Promise<void> {
    return this.host.ready()
  }

  list(): Online<Meta>[] {
    const all = this.keys.list()
    const [firstLeavesAt = Number.POSITIVE_INFINITY] = this.leaving.values()
    const now = this.host.clock.now()
    if (firstLeavesAt > now) return all
    // A grace period is over before its timer runs, and one of 0 ms at once.
    return all.filter(({ key }) => (this.leaving.get(key) ?? Number.POSITIVE_INFINITY) > now)
  }

  /** `update` means that the metadata of keys has changed, while they stay online. */
  on(
    event: 'update',
    listener: (update: PresenceUpdate) => unknown,
    options?: ListenerOptions,
  ): Stop
  /** `change` means that keys have gone online or offline. */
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

  /** @internal What its keys take in memory. */
  get bytes(): number {
    return this.keys.bytes
  }

  /** @internal Somebody is online or listens. */
  get isInUse(): boolean {
    return this.keys.size + this.changes.size + this.updates.size > 0
  }

  /** @internal Starts with those who came online before this presence was opened. */
  adopt(keys: OnlineKeys<Meta>): void {
    this.keys = keys
    this.joined = new Set(keys.keys())
    this.emitSoon()
  }

  /** @internal Somebody tracks the key. `by` identifies that call. */
  came(key: string, by: string, meta: Meta): void {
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
  went(key: string, by: string): void {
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

  /** Changes of one turn are reported together. */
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
      // Timers may be a millisecond early.
      if (at > this.host.clock.now() + 2) break
      this.leaving.delete(key)
      this.keys.delete(key)
      this.updated?.delete(key)
      // A key that came and went before listeners were called is not reported.
      if (!this.joined.delete(key)) left.push(key)
    }
    this.timer = this.scheduleExpiry()
    if (left.length > 0) this.changes.emit({ joined: [], left })
  }
}
