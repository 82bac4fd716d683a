import { EventEmitter } from 'node:events'
import { realTimers } from '../../clock.ts'
import { detached } from '../../context.ts'
import { channels } from '../../diagnostics.ts'
import { EventIterator } from './event-iterator.ts'
import type { MemberlistEvent } from './events.ts'

export type EventName = MemberlistEvent['type'] | 'event'

/** The argument of a listener: an event of its type, or with `event` any event. */
export type EventListener<Name extends EventName> = (
  event: Name extends MemberlistEvent['type']
    ? Extract<MemberlistEvent, { readonly type: Name }>
    : MemberlistEvent,
) => unknown

type Called = (event: MemberlistEvent) => unknown

/**
 * Delivers events to listeners and iterators, in order, after the engine's call has ended. If a
 * listener throws, this is reported as a warning; the engine and the other listeners are not
 * affected.
 *
 * Bound: an iterator keeps `limits.bufferedEvents` events. If it is slower, it loses the oldest and
 * is told so.
 */
export class Events {
  // The inferred type has an argument that later releases of @types/node refuse.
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

  /** Whether anybody listens to events of this type. If not, the caller need not create one. */
  wants(type: MemberlistEvent['type']): boolean {
    return (
      this.iterators.size > 0 ||
      this.emitter.listenerCount(type) > 0 ||
      this.emitter.listenerCount('event') > 0 ||
      channels.event.hasSubscribers
    )
  }

  /** Listeners for all events do not count: stores and links are among them, and skip warnings. */
  get hearsWarnings(): boolean {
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
      const result = detached(() => (listener as Called)(event))
      if (result instanceof Promise) result.catch((error: unknown) => this.failed(event, error))
    } catch (error) {
      this.failed(event, error)
    }
  }
}
