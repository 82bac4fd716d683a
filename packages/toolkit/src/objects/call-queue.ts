import { detached } from '@hearsay/memberlist/internal'
import type { OutgoingResponse } from '@hearsay/memberlist/links'
import { decodeOne } from '../codec/values.ts'
import { channels, decodeHeaders, trace } from '../common/tracing.ts'
import type { ClusterNode } from '../node/node.ts'
import type { Asking, Responder } from '../node/requests.ts'
import { isThenable, returned, threw } from '../node/responses.ts'
import type { CancelTimer } from '../runtime/runtime.ts'
import type { Activity } from './activity.ts'
import { type CallRequest, failure, objectLimits, REFUSED } from './protocol.ts'
import { ObjectCounts } from './stats.ts'
import type { Task } from './tasks.ts'

export interface Callee {
  readonly name: string
  readonly object: object
  readonly isConcurrent: boolean
  readonly activity: Activity
  hasLease(): boolean
  /** A call has ended. */
  used(): void
  /** The running calls may be waiting for nested ones, so callers should bring those to `hold`. */
  finishing(): void
}

interface Queued {
  readonly call: CallRequest
  readonly asking: Asking
  resolve(answer: OutgoingResponse | Promise<OutgoingResponse>): void
}

type Method = (...given: unknown[]) => unknown

export const LEASE_LOST = failure('ERR_LEASE_LOST', 'its lease was lost during the call', true)
const CUT_OFF = failure('ERR_ABORTED', 'the object closed before the call had ended', true)

/** How long a running call must have waited for another object before nested calls are let in. */
const FIRST_PAUSE_MS = 25
const LONGEST_PAUSE_MS = 400

/** Runs the calls of one open object. */
export class CallQueue {
  /** Resolves after `close`, when no call runs any more. */
  readonly ended: Promise<void>
  private readonly node: ClusterNode
  private readonly counts: ObjectCounts
  private readonly callee: Callee
  private readonly queue: Queued[] = []
  /** The methods whose promise has not settled, with the functions that answer their callers. */
  private readonly pending = new Map<Task, (answer: OutgoingResponse) => void>()
  private state: 'open' | 'closing' | 'ended' = 'open'
  private cutAt = Number.POSITIVE_INFINITY
  private cancelTimer: CancelTimer | undefined
  private resolveEnded: (() => void) | undefined

  constructor(node: ClusterNode, callee: Callee) {
    this.node = node
    this.counts = node.use(ObjectCounts)
    this.callee = callee
    this.ended = new Promise((resolve) => (this.resolveEnded = resolve))
  }

  get queued(): number {
    return this.queue.length
  }

  get isIdle(): boolean {
    return this.callee.activity.running.size === 0
  }

  readonly respond: Responder = (request, asking) => {
    const { callee } = this
    if (this.state !== 'open' || !callee.hasLease()) return REFUSED
    const call = decodeOne(request)
    if (!isCall(call)) return this.malformed()
    if (call.length === 0) {
      callee.used()
      return returned(undefined)
    }
    return this.isIdle || callee.isConcurrent ? this.run(call, asking) : this.enqueue(call, asking)
  }

  /** Takes a nested call while the object closes. It runs only if closing would hang otherwise. */
  readonly hold: Responder = (request, asking) => {
    if (this.state !== 'closing') return REFUSED
    const call = decodeOne(request)
    if (!isCall(call)) return this.malformed()
    return call.length === 0 ? REFUSED : this.enqueue(call, asking)
  }

  /**
   * Refuses every call that has not begun. Its caller takes it to the next instance.
   * @param cutAt when a concurrent object stops waiting for those that have
   */
  close(cutAt: number): void {
    this.cutAt = Math.min(this.cutAt, cutAt)
    if (this.state !== 'open') return
    this.state = 'closing'
    this.refuseQueued()
    if (this.isIdle) this.end()
    else if (this.callee.isConcurrent) this.unblockAfter(FIRST_PAUSE_MS)
  }

  /** Answers the running calls without waiting for them, so that no later result is confirmed. */
  cut(answer: OutgoingResponse): void {
    for (const [task, resolve] of this.pending) {
      this.callee.activity.end(task)
      resolve(answer)
    }
    this.pending.clear()
    this.end()
  }

  private end(): void {
    this.state = 'ended'
    this.cancelTimer?.()
    this.refuseQueued()
    this.resolveEnded?.()
  }

  private refuseQueued(): void {
    for (const each of this.queue.splice(0)) each.resolve(REFUSED)
  }

  /** Letting in every nested call at once could keep a busy object from ever closing. */
  private unblockAfter(pauseMs: number): void {
    const { clock } = this.node
    const { callee } = this
    this.cancelTimer = clock.after(Math.max(0, Math.min(pauseMs, this.cutAt - clock.now())), () => {
      const now = clock.now()
      if (now >= this.cutAt) return this.cut(CUT_OFF)
      const tasks = [...this.pending.keys()]
      const isBlocked = tasks.some((task) => task.hasWaitedSince(now - FIRST_PAUSE_MS))
      this.unblockAfter(isBlocked ? FIRST_PAUSE_MS : Math.min(2 * pauseMs, LONGEST_PAUSE_MS))
      if (!isBlocked) return
      callee.finishing()
      for (const each of this.queue.splice(0)) this.start(each)
    })
  }

  private enqueue(call: CallRequest, asking: Asking): OutgoingResponse | Promise<OutgoingResponse> {
    const { queue } = this
    // Behind a method that hangs, calls time out in their order.
    while (queue.at(0)?.asking.isGone) queue.shift()?.resolve(REFUSED)
    if (queue.length < objectLimits.queued) {
      return new Promise((resolve) => queue.push({ call, asking, resolve }))
    }
    return failure('ERR_OVERLOAD', `${objectLimits.queued} calls wait for it already`, false)
  }

  private start({ call, asking, resolve }: Queued): void {
    const isWanted = asking.isGone !== true && this.callee.hasLease()
    resolve(isWanted ? detached(() => this.run(call, asking)) : REFUSED)
  }

  private run(call: CallRequest, asking: Asking): OutgoingResponse | Promise<OutgoingResponse> {
    const [name = '', given = [], omitted] = call
    const { object, activity } = this.callee
    const task = activity.begin(name)
    try {
      const method = methodOf(object, name)
      if (method === undefined) {
        return this.finish(task, failure('ERR_NO_HANDLER', 'it has no such method', false))
      }
      for (const index of omitted ?? []) if (index in given) given[index] = undefined
      this.counts.handled++
      const invoke = (): unknown => task.run(() => method.apply(object, given))
      const result = channels.handle.hasSubscribers ? this.traced(name, asking, invoke) : invoke()
      if (!isThenable(result)) return this.confirmed(this.finish(task, returned(result)))
      return new Promise((resolve) => void this.settle(task, result, resolve))
    } catch (error) {
      return this.confirmed(this.finish(task, threw(error)))
    }
  }

  private async settle(
    task: Task,
    result: unknown,
    resolve: (answer: OutgoingResponse) => void,
  ): Promise<void> {
    const { pending } = this
    pending.set(task, resolve)
    let answer: OutgoingResponse
    try {
      answer = returned(await result)
    } catch (error) {
      answer = threw(error)
    }
    if (!pending.delete(task)) return
    this.finish(task, answer)
    this.runQueued()
    // Last, because a method that has just begun may have blocked the thread beyond the lease.
    resolve(this.confirmed(answer))
  }

  private runQueued(): void {
    while (this.isIdle) {
      const next = this.queue.shift()
      if (next === undefined) return
      this.start(next)
    }
  }

  private finish(task: Task, answer: OutgoingResponse): OutgoingResponse {
    this.callee.activity.end(task)
    this.callee.used()
    if (this.state === 'closing' && this.isIdle) this.end()
    return answer
  }

  private confirmed(answer: OutgoingResponse): OutgoingResponse {
    return this.callee.hasLease() ? answer : LEASE_LOST
  }

  private malformed(): OutgoingResponse {
    this.node.countMalformed()
    return failure('ERR_DATA', 'the call is malformed', false)
  }

  private traced(method: string, { from, headers }: Asking, work: () => unknown): unknown {
    const name = `${this.callee.name}.${method}`
    const context = { member: this.node.self.name, name, from, headers: decodeHeaders(headers) }
    return trace(channels.handle, context, work)
  }
}

function isCall(value: unknown): value is CallRequest {
  if (!Array.isArray(value)) return false
  const [method = '', given = [], omitted = []] = value as unknown[]
  return typeof method === 'string' && Array.isArray(given) && Array.isArray(omitted)
}

/** The name may come from a browser, so it reaches no getter, constructor or `Object.prototype`. */
function methodOf(object: object, name: string): Method | undefined {
  if (name in Object.prototype) return undefined
  for (let each: unknown = object; each !== null; each = Object.getPrototypeOf(each)) {
    const property = Object.getOwnPropertyDescriptor(each, name)
    if (property === undefined) continue
    return typeof property.value === 'function' ? (property.value as Method) : undefined
  }
  return undefined
}
