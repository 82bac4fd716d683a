import {
  ByteReader,
  ByteWriter,
  type Connection,
  type Dialling,
  isGone,
  type LinkEffects,
  Links,
  type Pipe,
  type Run,
} from '@hearsay/memberlist/internal'
import type { TopicMeasure } from '../run.ts'
import { type ConnectionEnd, dial } from '../virtual/connection.ts'
import { Generator } from '../virtual/generator.ts'
import type { Host, NetworkWorld } from '../virtual/host.ts'
import type { StoreBase } from './key-value.ts'
import { TopicRecord } from './topic-record.ts'

const TOPIC = 'news'
/** A connection that is to break does so within this time. */
const BREAKS_WITHIN_MS = 30_000

export interface TopicWorld extends NetworkWorld {
  readonly seed: number
  readonly measuring: { readonly topic: TopicMeasure }
  /** Of all processes that ever ran. */
  readonly topicRecords: TopicRecord[]
  /** The last process of each member. */
  readonly topicMembers: Map<string, TopicMember>
  streamBytes(from: Host, to: Host, bytes: number): void
  /** Called before the subscriber's record has it. */
  delivered(to: TopicMember, from: TopicRecord, number: number): void
  gapTold(to: TopicMember, from: string, reason: string): void
}

/**
 * The links of one process, which subscribes to the one topic of the run. It does for them what
 * `LinkNode` does in reality, and hears from the member's gossip who is there.
 */
export class TopicMember implements Host, LinkEffects {
  readonly index: number
  readonly record: TopicRecord
  private readonly world: TopicWorld
  private readonly member: StoreBase & Host
  private readonly id: number
  private readonly links: Links
  private readonly draws: Generator
  private ends: ConnectionEnd[] = []
  private isRunning = true
  private wakes = 0

  constructor(world: TopicWorld, member: StoreBase & Host) {
    const { name, index } = member
    this.world = world
    this.member = member
    this.index = index
    this.record = new TopicRecord(name, world.now, world.measuring.topic)
    this.id = world.topicRecords.push(this.record) - 1
    this.draws = new Generator(world.seed, 'links', this.id)
    const life = this.id.toString(16).padStart(16, '0')
    this.links = new Links({ name, life, random: () => this.draws.share() }, this)
    this.links.subscribe(member.now, TOPIC)
    member.after(0, () => {
      for (const { record, state } of member.running.members()) {
        if (!isGone(state)) this.memberChanged(record.name.text, true)
      }
    })
  }

  whenAwake(run: () => void): void {
    if (this.isRunning) this.member.whenAwake(run)
  }

  memberChanged(name: string, isUp: boolean): void {
    if (name === this.member.name) return
    if (isUp) this.links.present(this.member.now, name)
    // Whether it left or failed matters only to questions.
    else this.links.absent(this.member.now, name, false)
  }

  /** The message says which process sent it, and its number there. */
  publish(bytes: number): void {
    const writer = new ByteWriter().uint(this.id).uint(this.record.publishedAt.push(this.world.now))
    const data = writer.raw(new Uint8Array(Math.max(0, bytes - writer.length))).take()
    this.links.publish(this.member.now, TOPIC, { count: 1, form: 0, data }, ignore)
  }

  leave(): void {
    this.links.leave(this.member.now)
  }

  /** Every other time its machine goes with it, so that nobody closes its connections. */
  end(): void {
    this.isRunning = false
    const withHost = this.draws.chance(0.5)
    for (const end of this.ends) if (end.isOpen) end.abandon(withHost)
  }

  // What the links ask for.

  dial(dialling: Dialling): void {
    const { world, links, member } = this
    const { name } = dialling.peer
    const place = world.topicMembers.get(name)?.index
    const fate = world.network.streamFate()
    // The links give such an attempt up by themselves.
    if (place === undefined || fate === 'hangs') return
    dial(world, this, place, {
      find: () => {
        const peer = world.topicMembers.get(name)
        return peer?.isRunning ? peer : undefined
      },
      connected: (ours, theirs, peer) => {
        this.hold(ours, peer, (pipe) => links.dialled(member.now, dialling, pipe))
        peer.whenAwake(() => {
          peer.hold(theirs, this, (pipe) => peer.links.accepted(peer.member.now, pipe))
        })
        if (fate === 'breaks') this.breakLater(ours, theirs)
      },
      failed: () => links.dialFailed(member.now, dialling),
    })
  }

  /** A process that stood still reads its sockets first. */
  wakeAfter(delayMs: number): void {
    const { member } = this
    const wake = ++this.wakes
    member.after(delayMs, () => {
      if (wake === this.wakes) member.after(0, () => this.links.tick(member.now))
    })
  }

  deliver(_topic: string, _from: string, { data }: Run): void {
    const { world } = this
    const reader = new ByteReader(data)
    const from = world.topicRecords[reader.uint()]
    const number = reader.uint()
    world.delivered(this, from, number)
    this.record.heard(world.now, from, number)
  }

  gap(_topic: string, from: string, reason: string): void {
    this.world.gapTold(this, from, reason)
    this.record.missed(this.world.now, from)
  }

  readonly asked = ignore
  readonly unreachable = ignore
  readonly crowded = ignore

  private hold(end: ConnectionEnd, peer: Host, open: (pipe: Pipe) => Connection): void {
    const { links, member } = this
    this.ends = [...this.ends.filter(({ isOpen }) => isOpen), end]
    const connection = open({
      get waitingBytes() {
        return end.waitingBytes
      },
      write: (frame) => {
        this.world.streamBytes(this, peer, frame.length)
        end.write(frame)
      },
      close: () => end.close(),
    })
    end.handler = {
      received: (frame) => links.received(member.now, connection, frame.subarray(4)),
      drained: () => links.drained(member.now, connection),
      closed: () => links.closed(member.now, connection),
    }
  }

  private breakLater(...ends: readonly ConnectionEnd[]): void {
    const { world } = this
    world.after(this.draws.between(0, BREAKS_WITHIN_MS), () => {
      if (world.network.conditions.streamBreak > 0) for (const end of ends) end.reset()
    })
  }
}

function ignore(): void {
  // Nobody here asks questions, reads warnings or waits for a publication.
}
