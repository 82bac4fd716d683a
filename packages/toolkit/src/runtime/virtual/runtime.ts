import { Memberlist } from '@hearsay/memberlist'
import { Registry } from '@hearsay/memberlist/engine'
import { LinkNode, type LinkNodeOptions } from '@hearsay/memberlist/links'
import { type ClockError, Generator, type VirtualMachine, VirtualThread } from '@hearsay/virtual'
import { VirtualLinkSockets } from '@hearsay/virtual/links'
import { type HostEnvironment, MemberHost } from '../member/host.ts'
import type { MemberThread } from '../member/member-thread.ts'
import type { FromMember, ToMember } from '../member/messages.ts'
import type { Activity, Runtime } from '../runtime.ts'
import { VirtualTransport } from './transport.ts'
import type { VirtualWorld } from './world.ts'

const GOSSIP_PORT = 7946

export interface VirtualRuntimeOptions {
  /** Identifies the process within its virtual world, and seeds its random numbers. */
  readonly id: number
  readonly machine: VirtualMachine
  readonly clockError: ClockError
  /** Whether the member has a thread of its own. */
  readonly thread: boolean
  readonly heapBytes: number
}

/** Counters of the data that a process has sent on its links. */
export interface Traffic {
  bytes: number
  frames: number
  /**
   * The number of socket writes. As on a real socket, frames sent to one peer during one event
   * share a write.
   */
  writes: number
}

/** The runtime of one process in a virtual world. */
export class VirtualRuntime implements Runtime {
  /** The main thread. */
  readonly clock: VirtualThread
  readonly heapBytes: number
  readonly traffic: Traffic = { bytes: 0, frames: 0, writes: 0 }
  activity: Activity = 'idle'
  /** Called once, when the node has left or the process has ended. */
  onStopped: (() => void) | undefined
  /**
   * Resolves when the gossip thread of an exiting process has said goodbye, or has run out of time
   * for that.
   */
  goodbye: Promise<void> = Promise.resolve()
  /** The gossip port, once the member has opened it. */
  transport: VirtualTransport | undefined
  private readonly memberThread: VirtualThread
  private readonly world: VirtualWorld
  private readonly machine: VirtualMachine
  private readonly draws: Generator
  private releaseTime: (() => void) | undefined

  constructor(
    world: VirtualWorld,
    { id, machine, clockError, thread, heapBytes }: VirtualRuntimeOptions,
  ) {
    this.world = world
    this.machine = machine
    this.heapBytes = heapBytes
    this.draws = new Generator(world.seed, 'process', id)
    this.clock = new VirtualThread(world, clockError)
    this.memberThread = thread ? new VirtualThread(world, clockError) : this.clock
  }

  /** Whether the process has ended, so that nothing it sends leaves its machine. */
  get isDisconnected(): boolean {
    return !this.machine.hasProcess
  }

  readonly random = (): number => this.draws.share()

  readonly afterPromises = (task: () => void): void => {
    const { clock, world } = this
    world.afterPromises(() => (clock.isAwake ? task() : clock.whenAwake(task)))
  }

  readonly afterEvenIfEnded = (delayMs: number, task: () => void): void => {
    this.world.after(delayMs, task)
  }

  startMember(receive: (message: FromMember) => void): MemberThread {
    const { clock, memberThread } = this
    const isWorker = memberThread !== clock
    const send = (message: ToMember): void => memberThread.post(() => void host.receive(message))
    let left: (() => void) | undefined
    const postToNode = (message: FromMember): void => {
      if (message.type === 'left') left?.()
      clock.post(() => receive(message))
    }
    const host = new MemberHost(postToNode, isWorker, undefined, this.hostEnvironment())
    return {
      send,
      leaveNow: (withinMs, { isExiting = false }) => {
        if (!isWorker) return
        send({ type: 'leave', isExiting })
        this.goodbye = new Promise((resolve) => {
          left = resolve
          this.world.after(withinMs, resolve)
        })
      },
      stop: () => {
        if (isWorker) memberThread.end()
        return Promise.resolve()
      },
    }
  }

  openLinks(options: LinkNodeOptions): Promise<LinkNode> {
    const { clock, random, machine, traffic, world } = this
    const lastEvents = new WeakMap<object, number>()
    const count = (connection: object, bytes: number): void => {
      traffic.bytes += bytes
      traffic.frames++
      if (lastEvents.get(connection) !== world.events) traffic.writes++
      lastEvents.set(connection, world.events)
    }
    return LinkNode.open(options, {
      clock,
      random,
      sockets: (secrets) => new VirtualLinkSockets(machine, clock, secrets, count),
    })
  }

  setActivity(activity: Activity): void {
    if (this.activity === 'stopped') return
    this.activity = activity
    this.releaseTime?.()
    this.releaseTime = activity === 'working' ? this.world.hold() : undefined
    if (activity === 'stopped') this.onStopped?.()
  }

  /** Stops both threads for this long, as SIGSTOP or a frozen virtual machine does. */
  pause(durationMs: number): void {
    this.clock.block(durationMs)
    this.memberThread.block(durationMs)
  }

  /** Like `pause`, but also stops the monotonic clock and its timers. */
  suspend(durationMs: number): void {
    for (const thread of new Set([this.clock, this.memberThread])) thread.suspend(durationMs)
  }

  /** Ends the process at once. Its pending calls never settle. */
  end(): void {
    this.setActivity('stopped')
    this.clock.end()
    this.memberThread.end()
    this.machine.endProcess()
  }

  private hostEnvironment(): HostEnvironment {
    const { memberThread: clock, machine, draws } = this
    const resolver = this.world.dns.resolver(clock)
    const randomInt = (below: number): number => draws.below(below)
    const environment = { clock, randomInt, registry: new Registry(draws.bits()) }
    return {
      clock,
      createMember: (options) => {
        const port = options.bind?.port || machine.freePort(GOSSIP_PORT)
        const transport = new VirtualTransport(machine, clock, port)
        this.transport = transport
        // With a transport, `bind.port` only sets the port of join addresses that name none.
        const bind = { ...options.bind, port: options.bind?.port || GOSSIP_PORT }
        return Memberlist.createIn(environment, { ...options, bind, transport, resolver })
      },
    }
  }
}
