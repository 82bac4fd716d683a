import { detached, shown } from '@hearsay/memberlist/internal'
import { RESERVED } from '../common/checks.ts'
import { type Stop, stopOf } from '../common/emitter.ts'
import { labelOf } from '../common/ids.ts'
import type { Holding } from '../leases/holder/holding.ts'
import { watchedSignal } from '../leases/holder/signal.ts'
import type { Lease } from '../leases/store/lease-store.ts'
import type { ClusterNode } from '../node/node.ts'
import type { CancelTimer } from '../runtime/runtime.ts'
import { Activity } from './activity.ts'
import { CallQueue, CUT_OFF, LEASE_LOST } from './call-queue.ts'
import type { CloseQueue } from './close-queue.ts'
import type { ObjectLeases } from './object-leases.ts'
import type { OpenFailures } from './open-failures.ts'
import { FINISHING, OBJECT, OPENING, type OpenResult, type Origin } from './protocol.ts'
import type { ListedObject, ObjectCounts } from './stats.ts'
import type { Task, Tasks } from './tasks.ts'
import { explainWaits, WAITS, waitFor } from './waits.ts'

/** Lets an object control its own life cycle. It is the third argument of `open`. */
export interface ObjectLife {
  /**
   * Aborts when the object begins to close, or loses its lease. Use it to end timers and long
   * polls.
   */
  readonly signal: AbortSignal
  /**
   * Keeps the object from closing when idle, until the returned function is called or disposed of.
   * A deploy still closes it.
   */
  keepOpen(): Stop
  /** Closes the object once its running calls have ended. The next call opens it again. */
  close(): void
}

export interface Definition {
  readonly name: string
  readonly idleMs: number
  readonly timeoutMs: number
  readonly stuckMs: number
  readonly isConcurrent: boolean
  open(id: string, lease: Lease, life: ObjectLife): unknown
  close(object: object, lease: Lease): unknown
}

/** The services that all objects of one process share. */
export interface HostParts {
  readonly leases: ObjectLeases
  readonly failures: OpenFailures
  readonly counts: ObjectCounts
  readonly tasks: Tasks
}

export interface InstanceEvents {
  /**
   * Called when the instance has ended and is removed from the member state. This process may then
   * open the object again.
   */
  removed(): void
  lost(reason: string): void
  stuck(): void
}

/**
 * However short `idleMs` is, a newly opened object waits this long for the call that caused it to
 * open.
 */
const FIRST_CALL_MS = 1_000
const SHORTEST_CHECK_MS = 10
const LONGEST_CHECK_MS = 3_600_000
const TAKEN: OpenResult = { outcome: 'taken' }

/**
 * The life cycle of one object in this process: it acquires the lease, runs `open`, serves calls,
 * runs `close`, and releases the lease.
 */
export class Instance {
  /**
   * Resolves with the result of opening the object, or rejects with the error that `open` threw.
   */
  readonly opened: Promise<OpenResult>
  /** The name of the request handler for calls. Only set while the instance accepts calls. */
  handler: string | undefined
  object: object | undefined
  /** Set when all objects of this type close together, during a shutdown. */
  closeQueue: CloseQueue | undefined
  private readonly node: ClusterNode
  private readonly parts: HostParts
  private readonly definition: Definition
  private readonly id: string
  private readonly key: string
  private readonly events: InstanceEvents
  private readonly activity: Activity
  private holding: Holding | undefined
  private calls: CallQueue | undefined
  /**
   * Aborts when the instance stops accepting calls. Created on first use, because many objects
   * never read the signal.
   */
  private controller: AbortController | undefined
  private isClosing = false
  /**
   * True if `life.close()` was called during `open`. The object then serves one call before it
   * closes. Otherwise the waiting call would reopen the object forever.
   */
  private closesAfterCall = false
  /**
   * True once the last ordinary call has ended, so that the `close` function can run. From then on,
   * the object accepts only calls that its own `close` function has caused.
   */
  private isDrained = false
  private isRemoved = false
  private pins = 0
  private idleAt = Number.NEGATIVE_INFINITY
  private cancelTimer: CancelTimer | undefined

  constructor(
    node: ClusterNode,
    parts: HostParts,
    definition: Definition,
    { id, key }: { readonly id: string; readonly key: string },
    events: InstanceEvents,
  ) {
    this.node = node
    this.parts = parts
    this.definition = definition
    this.id = id
    this.key = key
    this.events = events
    this.activity = new Activity(node, parts.tasks, {
      timeoutMs: definition.timeoutMs,
      stuckMs: definition.stuckMs,
      slow: (task) => this.listWait(task),
      stuck: (task) => this.reportStuck(task),
      giveUp: (task) => this.giveUp(task),
    })
    this.opened = this.open()
  }

  /** Aborts when the object begins to close, or loses its lease. */
  get signal(): AbortSignal {
    if (this.controller === undefined) {
      this.controller = new AbortController()
      watchedSignal(this.controller, () => this.hasLease())
      if (this.isClosing) this.controller.abort()
    }
    return this.controller.signal
  }

  get status(): ListedObject {
    const { oldest } = this.activity
    return {
      type: this.definition.name,
      id: this.id,
      queued: this.calls?.queued ?? 0,
      runningMs: oldest === undefined ? 0 : Math.round(this.node.clock.now() - oldest.startedAt),
      isStuck: oldest?.isStuck === true,
    }
  }

  /** Describes the oldest task if it has run longer than `timeoutMs`. */
  get stuckTask(): string | undefined {
    const { oldest } = this.activity
    return oldest?.isStuck === true ? this.labelOf(oldest) : undefined
  }

  /** Keeps the object from closing when idle, until the returned function is called. */
  pin(): () => void {
    let isPinned = true
    this.pins++
    return () => {
      if (isPinned) this.pins--
      isPinned = false
      this.idleAt = this.node.clock.now() + this.idleMs
    }
  }

  /**
   * Lets the running calls finish, and then closes the object and releases its lease.
   * @param cutAt the time at which a concurrent object stops waiting for its running calls
   */
  close(cutAt = this.node.clock.now() + this.definition.timeoutMs): void {
    if (!this.isDrained) this.calls?.close(cutAt)
    if (this.isClosing) return
    this.isClosing = true
    this.handler = undefined
    this.cancelTimer?.()
    detached(() => this.controller?.abort())
  }

  /** Drops the object and releases its lease, even if work is still running. */
  abandon(why: string): void {
    this.remove()
    this.holding?.lose(why)
    void this.release()
  }

  /**
   * The idle timeout. It is 0 while this process is leaving, so that an object that was opened for
   * the remaining work closes as soon as that work is done.
   */
  private get idleMs(): number {
    return this.node.phase === 'leaving' ? 0 : this.definition.idleMs
  }

  private async open(): Promise<OpenResult> {
    const { node, definition, id, key } = this
    const holding = await this.parts.leases.acquire(key)
    if (typeof holding !== 'object') {
      this.remove()
      return holding === undefined ? TAKEN : { outcome: 'unable', problem: holding }
    }
    this.holding = holding
    if (this.isClosing || !this.hasLease()) return await this.release()
    holding.onLost = ({ message }) => this.lose(holding, message)
    const lease = holding.toLease(`${definition.name}/${id}`)
    node.state.set(OBJECT + key, OPENING)
    try {
      const object = await this.run('open', () => definition.open(id, lease, this.life()))
      if (typeof object !== 'object' || object === null) {
        throw new TypeError(`\`open\` must return an object, not: ${shown(object, "'")}`)
      }
      this.parts.counts.opened++
      this.parts.failures.succeeded(definition.name, key)
      void this.serve(object, holding, lease)
      return { outcome: 'open' }
    } catch (error) {
      // If the lease was lost or the object is closing, `open` may have thrown only because its
      // signal aborted. Do not count that as a failure, because the next attempt may succeed.
      if (!this.hasLease() || this.isClosing) return await this.release()
      this.parts.failures.failed(definition.name, key)
      await this.release()
      throw error
    }
  }

  /** Runs `open` or `close`, unless the lease is lost while it waits for its time slice. */
  private run(name: string, work: () => unknown, origin?: Origin): Promise<unknown> {
    return this.activity.run(name, () => (this.hasLease() ? work() : undefined), origin)
  }

  private life(): ObjectLife {
    const signalOf = (): AbortSignal => this.signal
    return {
      get signal() {
        return signalOf()
      },
      keepOpen: () => stopOf(this.pin()),
      close: () => {
        if (this.calls === undefined) this.closesAfterCall = true
        else this.close()
      },
    }
  }

  private async serve(object: object, holding: Holding, lease: Lease): Promise<void> {
    const handler = RESERVED + holding.held.holder
    if (this.hasLease() && !this.isClosing) await this.takeCalls(object, handler)
    if (!this.hasLease()) return
    this.isDrained = true
    const { closeQueue, key } = this
    if (closeQueue !== undefined) await closeQueue.begin(key)
    if (this.hasLease()) await this.runClose(object, handler, lease)
    closeQueue?.end(key)
    await this.release()
  }

  private async runClose(object: object, handler: string, lease: Lease): Promise<void> {
    const { node, definition } = this
    const origin: Origin = [this.key, node.self.name, `${handler}:back`]
    const callsBack = definition.isConcurrent ? this.listen(object, origin[2]) : undefined
    try {
      await this.run('close', () => definition.close(object, lease), callsBack && origin)
    } catch (error) {
      const { name } = definition
      node.failed(`Closing ${labelOf(name, this.id)}`, error, { kind: 'object', name })
    }
    callsBack?.cut(CUT_OFF)
  }

  /**
   * Starts accepting calls. Resolves when the instance has stopped accepting them, and the last one
   * has ended or been cut off.
   */
  private takeCalls(object: object, handler: string): Promise<void> {
    const { node } = this
    const { ended } = this.listen(object, handler)
    this.object = object
    this.handler = handler
    node.state.set(OBJECT + this.key, handler)
    this.idleAt = node.clock.now() + Math.max(this.idleMs, FIRST_CALL_MS)
    this.checkIdle()
    return ended
  }

  private listen(object: object, handler: string): CallQueue {
    const { node, activity } = this
    const { name, isConcurrent } = this.definition
    this.calls = new CallQueue(node, this.parts.counts, {
      name,
      object,
      handler,
      isConcurrent,
      activity,
      hasLease: () => this.hasLease(),
      used: () => this.used(),
      finishing: () => node.state.set(OBJECT + this.key, handler + FINISHING),
    })
    return this.calls
  }

  /**
   * Releases the lease. The object's and the lease's signals abort first, so that the application
   * can stop this instance's timers before the next instance opens.
   */
  private async release(): Promise<OpenResult> {
    const { holding } = this
    this.close()
    if (holding !== undefined) {
      holding.onLost = undefined
      holding.abort()
      await this.parts.leases.release(holding)
    }
    this.remove()
    return TAKEN
  }

  /**
   * Drops the object after its lease was lost. If work is still running, the lease is left to
   * expire at the store, which gives that work time to notice its signal.
   */
  private lose(holding: Holding, reason: string): void {
    if (this.isRemoved) return
    const isBusy = this.activity.running.size > 0
    this.events.lost(reason)
    this.remove()
    if (isBusy) this.parts.leases.expire(holding)
    else void this.release()
  }

  /**
   * Announces which object a slow task is waiting for, to help diagnose cycles. Concurrent objects
   * skip this, because a waiting task does not block their other calls.
   */
  private listWait(task: Task | undefined): void {
    if (this.definition.isConcurrent) return
    const called = task?.calledObject(this.node.clock.now())
    const wait = task && called && waitFor(called, this.labelOf(task))
    this.node.state.set(WAITS + this.key, wait)
  }

  private reportStuck(task: Task): void {
    const { node, definition } = this
    const { name, timeoutMs, stuckMs } = definition
    const outlook = Number.isFinite(stuckMs)
      ? `The object is given up after ${stuckMs} ms.`
      : 'Add a timeout to the operation that it awaits, or set `stuckMs`.'
    const waits = explainWaits(node, this.key)
    node.logger.warn(
      `${this.labelOf(task)} has not ended within ${timeoutMs} ms.${waits} ${outlook}`,
    )
    if (this.calls === undefined) this.parts.failures.failed(name, this.key)
    this.events.stuck()
  }

  private giveUp(task: Task): void {
    const { node, definition } = this
    const why = `${this.labelOf(task)} has not ended within \`stuckMs\``
    node.logger.warn(`An object is given up, because ${why}. Its unsaved state is lost.`)
    this.parts.counts.lost++
    if (this.calls === undefined) this.parts.failures.failed(definition.name, this.key)
    this.abandon(why)
  }

  private labelOf({ name }: Task): string {
    return `${JSON.stringify(name)} of ${labelOf(this.definition.name, this.id)}`
  }

  private hasLease(): boolean {
    return this.holding?.lost === undefined && !this.isRemoved
  }

  private used(): void {
    this.idleAt = this.node.clock.now() + this.idleMs
    if (this.closesAfterCall) this.close()
  }

  private checkIdle(): void {
    const { node, idleMs } = this
    const isPinned = this.pins > 0 && node.phase !== 'leaving'
    const isBusy = isPinned || this.calls?.isIdle === false
    const leftMs = isBusy ? idleMs : this.idleAt - node.clock.now()
    const delayMs = Math.max(SHORTEST_CHECK_MS, Math.min(leftMs, idleMs, LONGEST_CHECK_MS))
    if (leftMs <= 0 && !isBusy) this.close()
    else this.cancelTimer = node.clock.after(delayMs, () => this.checkIdle())
  }

  private remove(): void {
    if (this.isRemoved) return
    this.isRemoved = true
    this.node.state.set(OBJECT + this.key, undefined)
    this.calls?.cut(LEASE_LOST)
    this.activity.clear()
    this.events.removed()
    this.close()
  }
}
