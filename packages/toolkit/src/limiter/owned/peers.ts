import { createHash } from 'node:crypto'
import type { Content, OutgoingResponse } from '@hearsay/memberlist/links'
import { BYTES } from '../../codec/values.ts'
import type { Capability } from '../../node/members/capabilities.ts'
import type { ClusterNode } from '../../node/node.ts'
import type { Scope } from './kind.ts'
import { Progress } from './progress.ts'
import type { RoundTrips } from './round-trips.ts'

/** The other processes that hold one kind of state: what they have announced, and requests to them. */
export class OwnerPeers {
  readonly progress: Progress
  readonly roundTrips: RoundTrips
  readonly handlers: Readonly<Record<'count' | 'fetch' | 'store', string>>
  private readonly node: ClusterNode
  private readonly scope: Scope
  private readonly batches: Capability
  private digested: readonly string[] | undefined
  private digest = ''

  constructor(node: ClusterNode, scope: Scope, roundTrips: RoundTrips) {
    const prefix = `hearsay:${scope.name}`
    this.handlers = { count: `${prefix}:count`, fetch: `${prefix}:fetch`, store: `${prefix}:store` }
    this.scope = scope
    this.batches = `${scope.name}Batches`
    this.node = node
    this.roundTrips = roundTrips
    this.progress = new Progress(node, scope, () => this.view)
  }

  get owners(): readonly string[] {
    return this.node.view.candidates(this.scope.handler)
  }

  /** Processes with the same digest agree on the owner of every key. */
  get view(): string {
    const { view } = this.node
    const { owners } = this
    if (owners !== this.digested) {
      this.digested = owners
      const names = JSON.stringify(view.hasMinimum ? owners.toSorted() : [])
      this.digest = createHash('sha256').update(names).digest('base64').slice(0, 8)
    }
    return this.digest
  }

  /** Returns undefined if this process counts the key: as its owner, or because it has none. */
  otherOwner(key: string): string | undefined {
    const owner = this.node.view.owner(key, this.scope.handler)
    return owner === this.node.self.name ? undefined : owner
  }

  isLegacy(member: string): boolean {
    return !this.node.capabilities.has(member, this.batches)
  }

  /** Resolves with undefined if no answer comes in time. */
  request(
    member: string,
    handler: string,
    data: Uint8Array,
    timeoutMs: number,
  ): Promise<Uint8Array | undefined> {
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
        // The link reuses its buffer once this callback has returned.
        resolve(answer.outcome === 'value' ? Buffer.from(answer.data) : undefined)
      })
    })
  }

  respond<Request>(
    handler: string,
    decode: (data: Uint8Array) => Request | undefined,
    answer: (request: Request) => Uint8Array | Promise<Uint8Array>,
  ): void {
    const given = (data: Uint8Array): OutgoingResponse => ({ outcome: 'value', form: BYTES, data })
    const decodeData = ({ form, data }: Content): Request | undefined =>
      form === BYTES ? decode(data) : undefined
    this.node.requests.respond(handler, decodeData, (request) => {
      const result = answer(request)
      return result instanceof Promise ? result.then(given) : given(result)
    })
  }
}
