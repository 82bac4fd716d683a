import { isGone } from '@hearsay/memberlist/engine'
import type { Clock } from '@hearsay/memberlist/internal'
import { LinkNode, type Run } from '@hearsay/memberlist/links'
import { ByteReader, ByteWriter, type PacketSecurity } from '@hearsay/memberlist/wire'
import { Generator, type Host, type MachineWorld, VirtualMachine } from '@hearsay/virtual'
import { VirtualLinkSockets } from '@hearsay/virtual/links'
import type { TopicMeasure } from '../run.ts'
import type { StoreBase } from './key-value.ts'
import { TopicRecord } from './topic-record.ts'

const TOPIC = 'news'
const LINK_PORT = 8946

export interface TopicWorld extends MachineWorld {
  readonly security: PacketSecurity
  readonly seed: number
  readonly measuring: { readonly topic: TopicMeasure }
  /**
   * The topic messages that each process has published and received, for all processes that ever
   * ran.
   */
  readonly topicRecords: TopicRecord[]
  /** The most recent process of each member, by name. */
  readonly topicMembers: Map<string, TopicMember>
  /** Reports a delivery to the checkers, before it is added to the subscriber's record. */
  delivered(to: TopicMember, from: TopicRecord, number: number): void
  gapReported(to: TopicMember, from: string, reason: string): void
}

/**
 * One process that subscribes to the run's topic. It uses a real `LinkNode` with simulated sockets.
 */
export class TopicMember {
  readonly index: number
  readonly record: TopicRecord
  private readonly world: TopicWorld
  private readonly id: number
  private readonly machine: VirtualMachine
  private readonly links: LinkNode
  private readonly draws: Generator

  constructor(world: TopicWorld, member: StoreBase & Host) {
    const { name, index } = member
    this.world = world
    this.index = index
    this.record = new TopicRecord(name, world.now, world.measuring.topic)
    this.id = world.topicRecords.push(this.record) - 1
    this.draws = new Generator(world.seed, 'links', this.id)
    // The member's name doubles as the network address of its virtual machine.
    this.machine = new VirtualMachine(world, index, name)
    this.links = this.openLinks(name, threadOf(member))
    this.links.subscribe(TOPIC)
    member.after(0, () => {
      for (const { record, state } of member.running.members()) {
        if (!isGone(state)) this.memberChanged(record.name.text, true)
      }
    })
  }

  memberChanged(name: string, isUp: boolean): void {
    if (name === this.record.name) return
    if (isUp) this.links.present(name, name, LINK_PORT)
    // The second argument says whether the member left or failed. That affects only requests, and
    // this process sends none, so any value will do.
    else this.links.absent(name, false)
  }

  /** Publishes a message that contains the id of this process and a sequence number. */
  publish(bytes: number): void {
    const writer = new ByteWriter().uint(this.id).uint(this.record.publishedAt.push(this.world.now))
    const data = writer.raw(new Uint8Array(Math.max(0, bytes - writer.length))).take()
    this.links.publish([{ topic: TOPIC, count: 1, form: 0, data, settle: ignore }])
  }

  leave(): void {
    this.links.leaveNow()
  }

  /**
   * Kills the process. In half of the cases its machine dies too, so that its connections are never
   * closed.
   */
  end(): void {
    if (this.draws.chance(0.5)) this.machine.powerOff()
    else this.machine.endProcess()
  }

  deliver(_topic: string, _from: string, { data }: Run): void {
    const { world } = this
    const reader = new ByteReader(data)
    const from = world.topicRecords[reader.uint()]
    const number = reader.uint()
    world.delivered(this, from, number)
    this.record.received(world.now, from, number)
  }

  gap(_topic: string, from: string, reason: string): void {
    this.world.gapReported(this, from, reason)
    this.record.missed(this.world.now, from)
  }

  /**
   * Creates the `LinkNode` directly. `LinkNode.open` is asynchronous, and a simulation cannot wait
   * for a promise.
   */
  private openLinks(name: string, thread: Clock & Host): LinkNode {
    return new LinkNode(
      {
        name,
        host: name,
        hosts: [],
        ports: [],
        security: this.world.security,
        deliver: (...given) => this.deliver(...given),
        gap: (...given) => this.gap(...given),
        requested: ignore,
        warn: ignore,
      },
      {
        clock: thread,
        random: () => this.draws.share(),
        sockets: (secrets) => {
          const sockets = new VirtualLinkSockets(this.machine, thread, secrets)
          void sockets.listen(name, LINK_PORT, (pipe) => this.links.accept(pipe))
          return sockets
        },
      },
    )
  }
}

/** The event loop of the member's current process. */
function threadOf(member: StoreBase & Host): Clock & Host {
  const { index, processNumber } = member
  return {
    index,
    now: () => member.now,
    wallNow: () => member.wallClockMs,
    defer: (task) => member.after(0, task),
    after: (delayMs, task) => {
      let pending: (() => void) | undefined = task
      member.after(delayMs, () => pending?.())
      return () => {
        pending = undefined
      }
    },
    whenAwake: (task) => {
      if (member.processNumber === processNumber) member.whenAwake(task)
    },
  }
}

function ignore(): void {
  // The simulation does not need the `requested`, `warn` and `settle` callbacks: it sends no
  // requests, ignores warnings, and does not wait for a publish to finish.
}
