import { EventEmitter } from 'node:events'
import { realTimers } from '../../clock.ts'
import { detached } from '../../context.ts'
import { channels } from '../../diagnostics.ts'
import { EventIterator } from './event-iterator.ts'
import type { MemberlistEvent } from './events.ts'

export type EventName = MemberlistEvent['type'] | 'event'

/** A listener for the events of one type, or for all events if the name is `event`. */
export type EventListener<Name extends EventName> = (
  event: Name extends MemberlistEvent['type']
    ? Extract<MemberlistEvent, { readonly type: Name }>
    : MemberlistEvent,
) => unknown

type AnyListener = (event: MemberlistEvent) => unknown

/**
 * Delivers events to listeners and iterators, in order, after the engine's call has returned. An
 * error thrown by a listener becomes a warning, and affects neither the engine nor other listeners.
 *
 * An iterator buffers up to `limits.bufferedEvents` events. Beyond that, it loses the oldest events
 * and receives a warning instead.
 */
export class Events {
  // The type is explicit, because the inferred type does not compile with later @types/node
  // releases.
  readonly emitter: EventEmitter = new EventEmitter()
  private readonly iterators = new Set<EventIterator>()
  private readonly member: string
  private readonly failed: (event: MemberlistEvent, error: unknown) => void
  private queued: MemberlistEvent[] = []
  private closed = false

  /** @param failed called when a listener throws or rejects */
  constructor(member: string, failed: (event: MemberlistEvent, error: unknown) => void) {
    this.member = member
    this.failed = failed
    this.emitter.setMaxListeners(0)
  }

  /**
   * Whether events of this type have any listener. If not, the caller need not create the event.
   */
  wants(type: MemberlistEvent['type']): boolean {
    return (
      this.iterators.size > 0 ||
      this.emitter.listenerCount(type) > 0 ||
      this.emitter.listenerCount('event') > 0 ||
      channels.event.hasSubscribers
    )
  }

  /**
   * Whether the application listens for warnings. Listeners for all events do not count, because
   * stores and links register such listeners and ignore most warnings.
   */
  get hasWarningListener(): boolean {
    return !this.closed && this.emitter.listenerCount('warning') > 0
  }

  emit(event: MemberlistEvent): void {
    if (this.closed) return
    if (this.queued.length === 0) realTimers.queueMicrotask(this.flush)
    this.queued.push(event)
  }

  iterate(signal: AbortSignal | undefined): AsyncIterableIterator<MemberlistEvent, undefined> {
    const queue = new EventIterator((ended) => this.iterators.delete(ended), signal)
    if (this.closed) queue.close()
    if (!queue.isClosed) this.iterators.add(queue)
    return queue
  }

  /** Delivers the remaining events and ends the iterators. Later events are ignored. */
  close(): void {
    this.closed = true
    this.flush()
    for (const queue of this.iterators) queue.close()
  }

  private readonly flush = (): void => {
    const events = this.queued
    this.queued = []
    for (const event of events) {
      if (channels.event.hasSubscribers) channels.event.publish({ member: this.member, event })
      for (const listener of this.emitter.rawListeners(event.type)) this.call(listener, event)
      for (const listener of this.emitter.rawListeners('event')) this.call(listener, event)
      for (const queue of this.iterators) queue.push(event)
    }
  }

  private call(listener: unknown, event: MemberlistEvent): void {
    try {
      const result = detached(() => (listener as AnyListener)(event))
      if (result instanceof Promise) result.catch((error: unknown) => this.failed(event, error))
    } catch (error) {
      this.failed(event, error)
    }
  }
}
