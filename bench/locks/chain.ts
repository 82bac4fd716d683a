// The floor for a queued lock: the same hops over bare TLS, without leases, epochs or time-outs.
import { Buffer } from 'node:buffer'
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { connect, createServer, type TLSSocket } from 'node:tls'
import { HOST } from '../support/keyed-cluster.ts'

/** Processes are named by their ports. A grant has the rest of its route, which ends at the waiter. */
type Message = { wants: number; releases: boolean } | { route: number[] }

const psk = Buffer.alloc(32, 7)
const tls = { minVersion: 'TLSv1.3', ciphers: 'TLS_AES_128_GCM_SHA256:PSK' } as const

export class Chain {
  port = 0
  /** The leader, and the two others that make a majority of five acceptors. */
  voters: readonly number[] = []
  private readonly sockets = new Map<number, TLSSocket>()
  private readonly queue: number[] = []
  private granted: (() => void) | undefined
  private mustRelease = false

  async listen(): Promise<void> {
    const server = createServer({ ...tls, pskCallback: () => psk }, (socket) => {
      socket.setEncoding('utf8').on('error', () => undefined)
      socket.on('data', (text: string) => {
        for (const line of text.trim().split('\n')) this.receive(JSON.parse(line) as Message)
      })
    })
    await once(server.listen(0, HOST), 'listening')
    this.port = (server.address() as AddressInfo).port
  }

  async lock(work: () => Promise<void>): Promise<void> {
    await new Promise<void>((resolve) => {
      this.granted = resolve
      this.tellLeader(this.port)
    })
    await work()
    this.mustRelease = true
    // The next request carries the release, if it comes in this turn.
    setImmediate(() => this.mustRelease && this.tellLeader(0))
  }

  private tellLeader(wants: number): void {
    const releases = this.mustRelease
    this.mustRelease = false
    this.send(this.voters[0], { wants, releases })
  }

  private receive(message: Message): void {
    const { queue } = this
    if ('route' in message) {
      const [next, ...route] = message.route
      if (message.route.length === 0) this.granted?.()
      else this.send(next, { route })
      return
    }
    const wasFree = queue.length === 0
    if (message.releases) queue.shift()
    if (message.wants !== 0) queue.push(message.wants)
    if (queue.length === 0 || !(wasFree || message.releases)) return
    const others = this.voters.slice(1).filter((port) => port !== queue[0])
    this.receive({ route: [...others, queue[0]] })
  }

  private send(port: number, message: Message): void {
    if (port === this.port) {
      this.receive(message)
      return
    }
    const client = {
      pskCallback: () => ({ psk, identity: 'bench' }),
      checkServerIdentity: () => undefined,
    }
    const socket = this.sockets.get(port) ?? connect(port, HOST, { ...tls, ...client }).setNoDelay()
    if (!this.sockets.has(port))
      this.sockets.set(
        port,
        socket.on('error', () => undefined),
      )
    socket.write(`${JSON.stringify(message)}\n`)
  }
}
