import { checkEvent, Emitter, type Stop, stopOf } from '../common/emitter.ts'
import { oncePerTurn } from '../common/timing.ts'
import type { CancelTimer, Clock } from '../runtime/runtime.ts'

export interface PresenceChange {
  /** Keys that came online. */
  readonly joined: readonly string[]
  /** Keys that went offline. */
  readonly left: readonly string[]
}

export interface Online<Meta> {
  readonly key: string
  /** One for each `track` of this key, at any process. */
  readonly metas: readonly Meta[]
}

export interface PresenceOptions {
  /**
   * How long a key stays online after nobody tracks it any more. Default 5,000. The first call with a
   * name decides for this process.
   */
  readonly graceMs?: number
}

interface Tracked<Meta> {
  /** By the process and call that track it. */
  readonly metas: Map<string, Meta>
  /** The metadata that is shown during the grace period, when nobody tracks the key. */
  last: Meta
}

/** What a presence needs of its cluster. */
export interface PresenceHost<Meta> {
  readonly clock: Clock
  /** Tells all processes, and returns a function that takes it back. */
  announce(key: string, meta: Meta): () => void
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
  private readonly keys = new Map<string, Tracked<Meta>>()
  private readonly changes: Emitter<[change: PresenceChange]>
  private joined = new Set<string>()
  /** Keys that nobody tracks, in the order in which they go. */
  private readonly leaving = new Map<string, number>()
  private timer: CancelTimer | undefined
  private readonly emitSoon: () => void

  constructor(name: string, { graceMs = 5_000 }: PresenceOptions, host: PresenceHost<Meta>) {
    this.name = name
    this.graceMs = graceMs
    this.host = host
    this.emitSoon = oncePerTurn(host.clock, () => this.emitJoined())
    this.changes = new Emitter((error) => {
      host.failed(error)
    })
  }

  /**
   * Keeps this key online until the returned function is called. A key may be tracked many times.
   */
  track(key: string, meta: Meta): Stop {
    return stopOf(this.host.announce(key, meta))
  }

  list(): Online<Meta>[] {
    return Array.from(this.keys, ([key, { metas, last }]) => ({
      key,
      metas: metas.size > 0 ? [...metas.values()] : [last],
    }))
  }

  on(event: 'change', listener: (change: PresenceChange) => unknown): Stop {
    checkEvent(event, 'change')
    const end = this.changes.add(listener)
    this.host.used()
    return stopOf(end)
  }

  /** @internal Somebody is online or listens. */
  get isInUse(): boolean {
    return this.keys.size + this.changes.size > 0
  }

  /** @internal Somebody tracks the key. `by` identifies that call. */
  came(key: string, by: string, meta: Meta): void {
    const known = this.keys.get(key)
    this.leaving.delete(key)
    if (known !== undefined) {
      known.metas.set(by, meta)
      known.last = meta
      return
    }
    this.keys.set(key, { metas: new Map([[by, meta]]), last: meta })
    this.host.used()
    this.joined.add(key)
    this.emitSoon()
  }

  /** @internal */
  went(key: string, by: string): void {
    const known = this.keys.get(key)
    if (known?.metas.delete(by) !== true || known.metas.size > 0) return
    this.leaving.set(key, this.host.clock.now() + this.graceMs)
    this.timer ??= this.scheduleExpiry()
  }

  /** Changes of one turn are reported together. */
  private emitJoined(): void {
    const joined = [...this.joined]
    this.joined = new Set()
    if (joined.length > 0) this.changes.emit({ joined, left: [] })
  }

  private scheduleExpiry(): CancelTimer | undefined {
    const [next] = this.leaving.values()
    if (next === undefined) return undefined
    return this.host.clock.after(next - this.host.clock.now(), () => this.expire())
  }

  private expire(): void {
    const left: string[] = []
    for (const [key, at] of this.leaving) {
      // Timers may be a millisecond early.
      if (at > this.host.clock.now() + 2) break
      this.leaving.delete(key)
      this.keys.delete(key)
      // A key that came and went before listeners were called is not reported.
      if (!this.joined.delete(key)) left.push(key)
    }
    this.timer = this.scheduleExpiry()
    if (left.length > 0) this.changes.emit({ joined: [], left })
  }
}
