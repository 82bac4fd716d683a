import { detached } from '@hearsay/memberlist/internal'
import type { OutgoingResponse } from '@hearsay/memberlist/links'
import { decodeOne } from '../codec/values.ts'
import { channels, decodeHeaders, trace } from '../common/tracing.ts'
import type { ClusterNode } from '../node/node.ts'
import type { Asking, Responder } from '../node/requests.ts'
import { isThenable, returned, threw } from '../node/responses.ts'
import { type CallRequest, failure, objectLimits, REFUSED } from './protocol.ts'
import { ObjectCounts } from './stats.ts'

export interface Callee {
  readonly name: string
  readonly object: object
  readonly isConcurrent: boolean
  hasLease(): boolean
  /** A call has ended. */
  used(): void
}

interface Queued {
  readonly call: CallRequest
  readonly asking: Asking
  resolve(answer: OutgoingResponse | Promise<OutgoingResponse>): void
}

type Method = (...given: unknown[]) => unknown

/** Runs the calls of one open object. */
export class CallQueue {
  /** The methods whose promise has not settled. */
  running = 0
  private readonly node: ClusterNode
  private readonly counts: ObjectCounts
  private readonly callee: Callee
  private readonly queue: Queued[] = []
  private isClosed = false

  constructor(node: ClusterNode, callee: Callee) {
    this.node = node
    this.counts = node.use(ObjectCounts)
    this.callee = callee
  }

  readonly respond: Responder = (request, asking) => {
    const { callee, queue } = this
    if (this.isClosed || !callee.hasLease()) return REFUSED
    const call = decodeOne(request)
    if (!isCall(call)) {
      this.node.countMalformed()
      return failure('ERR_DATA', 'the call is malformed', false)
    }
    if (call.length === 0) {
      callee.used()
      return returned(undefined)
    }
    if (this.running === 0 || callee.isConcurrent) return this.run(call, asking)
    // Behind a method that hangs, calls time out in their order.
    while (queue.at(0)?.asking.isGone) queue.shift()?.resolve(REFUSED)
    if (queue.length < objectLimits.queued) {
      return new Promise((resolve) => queue.push({ call, asking, resolve }))
    }
    return failure('ERR_OVERLOAD', `${objectLimits.queued} calls wait for it already`, false)
  }

  /** Refuses every call that has not begun. Its caller takes it to the next instance. */
  close(): void {
    this.isClosed = true
    for (const each of this.queue.splice(0)) each.resolve(REFUSED)
  }

  private run(call: CallRequest, asking: Asking): OutgoingResponse | Promise<OutgoingResponse> {
    const [name = '', given = [], omitted] = call
    const { object } = this.callee
    try {
      const method = methodOf(object, name)
      if (method === undefined) return failure('ERR_NO_HANDLER', 'it has no such method', false)
      for (const index of omitted ?? []) if (index in given) given[index] = undefined
      this.counts.handled++
      const result = channels.handle.hasSubscribers
        ? this.traced(name, asking, () => method.apply(object, given))
        : method.apply(object, given)
      if (!isThenable(result)) return this.confirmed(returned(result))
      this.running++
      return this.settle(result)
    } catch (error) {
      return this.confirmed(threw(error))
    }
  }

  private async settle(result: unknown): Promise<OutgoingResponse> {
    let answer: OutgoingResponse
    try {
      answer = returned(await result)
    } catch (error) {
      answer = threw(error)
    }
    this.running--
    this.runQueued()
    // Last, because a method that has just begun may have blocked the thread beyond the lease.
    return this.confirmed(answer)
  }

  private runQueued(): void {
    while (this.running === 0) {
      const next = this.queue.shift()
      if (next === undefined) return
      const isWanted = next.asking.isGone !== true && this.callee.hasLease()
      next.resolve(isWanted ? detached(() => this.run(next.call, next.asking)) : REFUSED)
    }
  }

  private confirmed(answer: OutgoingResponse): OutgoingResponse {
    this.callee.used()
    if (this.callee.hasLease()) return answer
    return failure('ERR_LEASE_LOST', 'its lease was lost during the call', true)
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
