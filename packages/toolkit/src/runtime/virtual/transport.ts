import {
  abortedError,
  createCounters,
  type DialOptions,
  type Endpoint,
  type StreamConnection,
  type Transport,
  type TransportHandler,
  timeoutError,
  unreachableError,
} from '@hearsay/memberlist/transport'
import type { VirtualMachine, VirtualSocket, VirtualThread } from '@hearsay/virtual'
import { VirtualStream } from './stream.ts'

const REFUSED = Object.assign(new Error('Connection refused'), { code: 'ECONNREFUSED' })

/** The gossip port of a member on a virtual machine. */
export class VirtualTransport implements Transport {
  readonly local: Endpoint
  readonly maxPacketBytes = 65_507
  readonly reportsCrashes = true
  readonly counters = createCounters()
  private readonly machine: VirtualMachine
  private readonly thread: VirtualThread
  private readonly accepted = new WeakSet<VirtualSocket>()
  private handler: TransportHandler | undefined

  constructor(machine: VirtualMachine, thread: VirtualThread, port: number) {
    this.machine = machine
    this.thread = thread
    this.local = { host: machine.host, port }
  }

  start(handler: TransportHandler): void {
    this.handler = handler
    this.machine.listen(this.local.port, {
      reader: this.thread,
      packet: (bytes, host, port) => handler.packet(bytes, host, port),
      accepted: (socket) => {
        this.accepted.add(socket)
        const remote = { host: socket.peer.machine.host, port: 0 }
        handler.stream(new VirtualStream(socket, remote, this.thread))
      },
    })
  }

  /**
   * Simulates the failure of a proxy in front of this port, which resets its connections. Returns a
   * function that restarts the proxy.
   */
  stopProxy(): () => void {
    const { machine } = this
    if (!machine.listeners.delete(this.local.port)) return () => undefined
    for (const socket of [...machine.sockets].filter((each) => this.accepted.has(each))) {
      socket.reset()
      socket.peer.reset()
    }
    return () => {
      if (this.handler !== undefined) this.start(this.handler)
    }
  }

  sendPacket(bytes: Uint8Array, host: string, port: number): boolean {
    this.machine.sendPacket(this.local.port, bytes, host, port)
    return true
  }

  dial(to: Endpoint, { timeoutMs, signal }: DialOptions): Promise<StreamConnection> {
    const { host, port } = to
    return new Promise((resolve, reject) => {
      const abort = (): void => reject(abortedError(signal, `Dialling ${host}`))
      if (signal?.aborted) abort()
      signal?.addEventListener('abort', abort)
      this.machine.connect({ host, port, timeoutMs, reader: this.thread }, (outcome) => {
        signal?.removeEventListener('abort', abort)
        if (outcome === 'timeout') reject(timeoutError(to, timeoutMs))
        else if (typeof outcome === 'string') reject(unreachableError(to, REFUSED))
        else if (signal?.aborted) outcome.close()
        else resolve(new VirtualStream(outcome, { host, port }, this.thread))
      })
    })
  }

  drain(): Promise<void> {
    return new Promise((resolve) => this.thread.defer(resolve))
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.handler = undefined
    this.machine.listeners.delete(this.local.port)
    return Promise.resolve()
  }
}
