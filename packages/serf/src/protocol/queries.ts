import { MemberlistError, textFromBytes } from '@hearsay/memberlist'
import { asBuffer } from '@hearsay/memberlist/wire'
import { serfLimits } from '../limits.ts'
import {
  encodeMessage,
  type QueryMessage,
  type RelayMessage,
  type ReplyMessage,
} from '../wire/messages.ts'
import { encodeConflictResponse } from '../wire/payloads.ts'
import { type Effects, encodeWithin } from './effects.ts'
import { compileFilters } from './filters.ts'
import { History } from './lamport.ts'
import type { SerfMember, SerfMembership } from './membership.ts'

export type QueryRequest = Omit<QueryMessage, 'type' | 'time' | 'id' | 'source' | 'broadcast'>

export interface QueryReply {
  /** An `ack` only confirms that the query has arrived, and has an empty payload. */
  readonly type: 'ack' | 'response'
  readonly from: string
  readonly payload: Buffer
}

interface OpenQuery {
  readonly id: number
  readonly seen: Set<string>
  readonly replied: (reply: QueryReply) => void
  unknownResponders: number
}

/**
 * Sends and answers queries. A query spreads by gossip. Each reply goes straight to the query's
 * sender, and also through other members if the query has a relay factor.
 */
export class Queries {
  readonly history = new History<undefined>((count) => this.effects.dropped('missed-query', count))
  /** Our queries that still accept replies, by Lamport time. */
  private readonly open = new Map<number, OpenQuery>()
  private readonly self: () => SerfMember
  private readonly members: SerfMembership
  private readonly effects: Effects

  constructor(self: () => SerfMember, members: SerfMembership, effects: Effects) {
    this.self = self
    this.members = members
    this.effects = effects
  }

  /** Sends a query, and calls `replied` for each reply. Returns a function that ends the query. */
  start(request: QueryRequest, packetBytes: number, replied: OpenQuery['replied']): () => void {
    if (this.open.size >= serfLimits.openQueries) {
      throw new MemberlistError(
        'ERR_OVERLOAD',
        `${this.open.size} queries are open; wait until some have ended.`,
      )
    }
    const { time } = this.history.clock
    const id = Math.floor(this.effects.random() * 2 ** 32)
    const query: QueryMessage = {
      ...request,
      type: 'query',
      time,
      id,
      source: this.self(),
      broadcast: true,
    }
    const bytes = encodeWithin(query, Math.min(serfLimits.queryBytes, packetBytes))
    const problem = compileFilters(query.filters)
    if (typeof problem === 'string') {
      throw new MemberlistError('ERR_CONFIG', `The tag expressions cannot be used: ${problem}.`)
    }
    this.open.set(time, { id, seen: new Set(), replied, unknownResponders: 0 })
    this.receive(query, bytes)
    return () => this.open.delete(time)
  }

  receive(query: QueryMessage, bytes: Uint8Array): void {
    if (!this.history.add(query.time, String(query.id), undefined)) return
    // Gossip the query even if its filters exclude us, or it might not reach the members that
    // match.
    if (query.broadcast) this.effects.broadcast(bytes)
    const matches = compileFilters(query.filters)
    if (typeof matches === 'string') this.effects.dropped('filter')
    else if (matches(this.self())) {
      if (query.ack) this.respond(query, new Uint8Array(), true)
      if (query.name === '_serf_conflict') this.vote(query)
      else this.effects.query(query)
    }
  }

  /**
   * Sends an ack or a response to the query's sender, directly and through the relays.
   * @throws MemberlistError ERR_TOO_LARGE
   */
  respond({ time, id, source, relayFactor }: QueryMessage, payload: Uint8Array, ack = false): void {
    const { name } = this.self()
    const message: ReplyMessage = { type: 'reply', time, id, from: name, ack, payload }
    const reply = encodeWithin(message, serfLimits.responseBytes)
    if (source.name === name && this.open.get(time)?.id === id) {
      this.receiveReply(message)
      return
    }
    this.effects.send(source, reply)
    if (relayFactor === 0) return
    const relays = this.members.all.filter(
      (each) => each.status === 'alive' && each.name !== name && each.name !== source.name,
    )
    const wrapped = encodeMessage({ type: 'relay', to: source, reply })
    for (let left = Math.min(relayFactor, relays.length); left > 0; left--) {
      const [relay] = relays.splice(Math.floor(this.effects.random() * relays.length), 1)
      this.effects.send(relay, wrapped)
    }
  }

  receiveReply({ time, id, from, ack, payload }: ReplyMessage): void {
    const query = this.open.get(time)
    const type = ack ? 'ack' : 'response'
    const key = `${type} ${from}`
    if (query?.id !== id || query.seen.has(key)) return
    const isUnknown = this.members.get(from) === undefined
    if (isUnknown && ++query.unknownResponders > serfLimits.unknownResponders) {
      this.effects.dropped('unknown-member')
      return
    }
    query.seen.add(key)
    query.replied({ type, from, payload: asBuffer(payload) })
  }

  /**
   * Forwards another member's reply. The destination must be a member, so that an attacker cannot
   * make us send data to an address outside the cluster.
   */
  relay({ to, reply }: RelayMessage): void {
    const member = this.members.all.find(({ host, port }) => host === to.host && port === to.port)
    if (member === undefined) this.effects.dropped('unknown-member')
    else this.effects.send(member, reply)
  }

  /**
   * Answers a query about a name conflict with the address that we know for that name. A Serf agent
   * whose name is disputed shuts down unless most members answer with its address.
   */
  private vote(query: QueryMessage): void {
    const name = textFromBytes(query.payload)
    if (name !== this.self().name)
      this.respond(query, encodeConflictResponse(this.members.get(name)))
  }
}
