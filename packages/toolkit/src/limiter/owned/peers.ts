import { hash } from 'node:crypto'
import { isPromise } from '@hearsay/memberlist/internal'
import type { Content, OutgoingResponse } from '@hearsay/memberlist/links'
import { BYTES } from '../../codec/values.ts'
import { ownerOf } from '../../node/members/rendezvous.ts'
import type { ClusterNode } from '../../node/node.ts'
import type { Caller } from '../../node/requests/caller.ts'
import type { Scope } from './kind.ts'
import { Progress } from './progress.ts'
import type { RoundTrips } from './round-trips.ts'

const HANDLERS = ['count', 'fetch', 'store', 'restore', 'notice', 'late'] as const
type HandlerName = (typeof HANDLERS)[number]
const NOTHING = new Uint8Array(0)

/**
 * The other processes that own keys of one rate limit algorithm: which of them owns a key, and how
 * to send them requests.
 */
export class OwnerPeers {
  readonly progress: Progress
  readonly roundTrips: RoundTrips
  readonly handlers: Readonly<Record<HandlerName, string>>
  private readonly node: ClusterNode
  private readonly scope: Scope
  private digested: readonly string[] | undefined
  private digest = ''

  constructor(node: ClusterNode, scope: Scope, roundTrips: RoundTrips) {
    const entries = HANDLERS.map((name) => [name, `hearsay:${scope.name}:${name}`])
    this.handlers = Object.fromEntries(entries) as Record<HandlerName, string>
    this.scope = scope
    this.node = node
    this.roundTrips = roundTrips
    this.progress = new Progress(node, scope, this)
  }

  /**
   * The processes that own keys. Keys keep their owners even if the cluster has fewer processes
   * than `minimum`. Without owners, each process would count alone and allow the whole limit.
   */
  get owners(): readonly string[] {
    return this.node.view.candidates(this.scope.handler)
  }

  /** The number of processes among which a limit is divided when they count without the owner. */
  get processes(): number {
    return Math.max(1, this.owners.length)
  }

  /**
   * A digest of the set of owners. Processes with the same digest agree on the owner of every key.
   */
  get view(): string {
    const { owners } = this
    if (owners !== this.digested) {
      this.digested = owners
      const names = JSON.stringify(owners.toSorted())
      this.digest = hash('sha256', names, 'base64').slice(0, 8)
    }
    return this.digest
  }

  /**
   * Returns the key's owner, or undefined if this process counts the key, either as its owner or
   * because there is no owner.
   */
  otherOwner(key: string): string | undefined {
    const owner = ownerOf(key, this.owners)
    return owner === this.node.self.name ? undefined : owner
  }

  /**
   * The other processes that run this algorithm, as their handover progress shows. They remember
   * the last count that they saw for each key, and so are sent notices about keys.
   */
  get remembering(): string[] {
    const { view, self, state } = this.node
    return view.active.flatMap(({ name }) =>
      name !== self.name && state.get(name, this.scope.name) !== undefined ? name : [],
    )
  }

  /**
   * Returns the member's instance id, which distinguishes it from an earlier process with the same
   * name. Returns the name instead until the member's state has arrived.
   */
  instanceOf(member: string): string {
    return this.node.state.instanceOf(member) ?? member
  }

  /** Sends a one-way message to each member. */
  send(members: readonly string[], handler: string, data: Uint8Array): void {
    for (const member of members) this.node.requests.send(member, handler, data)
  }

  /**
   * Sends a request. Resolves with the reply, or with undefined if the request fails or times out.
   */
  request(
    member: string,
    handler: string,
    data: Uint8Array,
    timeoutMs: number,
  ): Promise<Uint8Array | undefined> {
    // Copy the reply, because the link reuses its buffer once the callback has returned.
    return this.requestAndRead(member, handler, data, timeoutMs, (answer) => Buffer.from(answer))
  }

  /**
   * Like `request`, but passes the reply to `read` before any later message from that member is
   * handled.
   */
  requestAndRead<Answer>(
    member: string,
    handler: string,
    data: Uint8Array,
    timeoutMs: number,
    read: (answer: Uint8Array) => Answer | undefined,
  ): Promise<Answer | undefined> {
    const { clock, requests } = this.node
    const sentAt = clock.now()
    return new Promise((resolve) => {
      const request = {
        handler,
        key: undefined,
        timeoutMs: Math.ceil(timeoutMs),
        form: BYTES,
        data,
      }
      requests.requestBytes(member, request, (answer) => {
        if (answer.outcome === 'value') this.roundTrips.record(member, clock.now() - sentAt)
        else if (answer.outcome === 'late') this.roundTrips.probe(member)
        resolve(answer.outcome === 'value' ? read(answer.data) : undefined)
      })
    })
  }

  /** Registers a handler like `respond`, for requests whose reply is empty. */
  listen<Request>(
    handler: string,
    decode: (data: Uint8Array) => Request | undefined,
    listener: (request: Request, from: string) => void,
  ): void {
    this.respond(handler, decode, (request, { from }) => {
      listener(request, from)
      return NOTHING
    })
  }

  respond<Request>(
    handler: string,
    decode: (data: Uint8Array) => Request | undefined,
    answer: (request: Request, caller: Caller) => Uint8Array | Promise<Uint8Array>,
  ): void {
    const given = (data: Uint8Array): OutgoingResponse => ({ outcome: 'value', form: BYTES, data })
    const decodeData = ({ form, data }: Content): Request | undefined =>
      form === BYTES ? decode(data) : undefined
    this.node.requests.respond(handler, decodeData, (request, caller) => {
      const result = answer(request, caller)
      return isPromise(result) ? result.then(given) : given(result)
    })
  }
}
