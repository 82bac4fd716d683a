import { createHash } from 'node:crypto'
import type { OutgoingResponse } from '@hearsay/memberlist/links'
import { BYTES } from '../codec/values.ts'
import type { ClusterNode } from '../node/node.ts'
import { RoundTrips } from './round-trips.ts'

/**
 * The id in the member state. Its value is the digest of the view in which the process has only its
 * own keys, or one of the two below. Release 0.1 does not set it.
 */
const PROGRESS = 'limiter'
export const EMPTY = 'empty'
export const MOVING = 'moving'

/** The limiters of the other processes: what they have announced, and requests to them. */
export class Peers {
  readonly roundTrips: RoundTrips
  private readonly node: ClusterNode
  private owners: readonly string[] | undefined
  private digest = ''
  private holders: readonly string[] | undefined

  constructor(node: ClusterNode) {
    this.node = node
    this.roundTrips = new RoundTrips(node)
    node.state.watch(PROGRESS, () => {
      this.holders = undefined
    })
  }

  /** Processes with the same digest agree on the owner of every key. */
  get view(): string {
    const { view } = this.node
    const owners = view.candidates()
    if (owners !== this.owners) {
      this.owners = owners
      this.holders = undefined
      const names = JSON.stringify(view.hasMinimum ? owners.toSorted() : [])
      this.digest = createHash('sha256').update(names).digest('base64').slice(0, 8)
    }
    return this.digest
  }

  /** The processes that may still have windows of keys that they do not own. */
  get unsettled(): readonly string[] {
    const { node, view } = this
    this.holders ??= node.view.active.flatMap(({ name }) => {
      const progress = node.state.get(name, PROGRESS) ?? EMPTY
      return name === node.self.name || progress === EMPTY || progress === view ? [] : name
    })
    return this.holders
  }

  /** Returns undefined if this process counts the key: as its owner, or because it has none. */
  otherOwner(key: string): string | undefined {
    const owner = this.node.view.owner(key)
    return owner === this.node.self.name ? undefined : owner
  }

  isLegacy(member: string): boolean {
    return this.node.state.get(member, PROGRESS) === undefined
  }

  announce(progress: string): void {
    this.node.state.set(PROGRESS, progress)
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
    this.node.requests.respond(handler, ({ data }) => {
      const request = decode(data)
      if (request === undefined) {
        this.node.countMalformed()
        return { outcome: 'no-handler', form: BYTES, data: new Uint8Array(0) }
      }
      const result = answer(request)
      return result instanceof Promise ? result.then(given) : given(result)
    })
  }
}
