import { MemberlistError } from '../../errors.ts'
import { endpointText } from '../../transport/address.ts'
import type { MemoryNetwork } from '../../transport/memory.ts'
import { MemorySocket } from '../../transport/memory-socket.ts'
import type { Endpoint } from '../../transport/transport.ts'
import { linkLimits } from '../limits.ts'
import type { LinkPipe, LinkSockets } from './environment.ts'
import { FrameSplitter } from './frame-splitter.ts'
import type { LinkSecrets } from './secrets.ts'

const FIRST_FREE_PORT = 32_768

/** The sockets that listen on each network, by address. */
const listeners = new WeakMap<MemoryNetwork, Map<string, MemorySockets>>()

/**
 * The sockets of a member's links on a `MemoryNetwork`. A partition treats them as the member's
 * transport. A connection needs a key that the listener has, but nothing is encrypted.
 */
export class MemorySockets implements LinkSockets {
  private readonly network: MemoryNetwork
  private readonly member: Endpoint
  private readonly secrets: LinkSecrets
  private readonly listeners: Map<string, MemorySockets>
  private readonly open = new Set<MemorySocket>()
  private address = ''
  private accepted: ((pipe: LinkPipe) => void) | undefined

  /** @param member the address of the member's transport */
  constructor(network: MemoryNetwork, member: Endpoint, secrets: LinkSecrets) {
    this.network = network
    this.member = member
    this.secrets = secrets
    this.listeners = listeners.get(network) ?? new Map<string, MemorySockets>()
    listeners.set(network, this.listeners)
  }

  listen(host: string, wanted: number, accepted: (pipe: LinkPipe) => void): Promise<number> {
    let port = wanted || FIRST_FREE_PORT
    while (wanted === 0 && this.listeners.has(endpointText(host, port))) port++
    const address = endpointText(host, port)
    if (this.listeners.has(address)) {
      const text = `${address} is taken on this network.`
      return Promise.reject(
        new MemberlistError('ERR_ADDRESS_IN_USE', text, { data: { host, port } }),
      )
    }
    this.listeners.set(address, this)
    this.address = address
    this.accepted = accepted
    return Promise.resolve(port)
  }

  dial(host: string, port: number, attempt: number, done: (pipe?: LinkPipe) => void): void {
    const { network, member } = this
    const { offered } = this.secrets
    const { keyId } = offered[attempt % offered.length]
    network.later(() => {
      if (this.accepted === undefined) return done()
      const peer = this.listeners.get(endpointText(host, port))
      if (!peer?.secrets.accepted.some((each) => each.keyId.equals(keyId))) return done()
      const isUp = (): boolean => network.reaches(member, peer.member)
      if (!isUp()) return done()
      const socket = new MemorySocket({ later: (task) => network.later(task), isUp })
      peer.accepted?.(peer.pipeOf(socket.connect(), keyId.toString('hex')))
      done(this.pipeOf(socket, keyId.toString('hex')))
    })
  }

  close(): Promise<void> {
    this.listeners.delete(this.address)
    this.accepted = undefined
    for (const socket of this.open) socket.destroy()
    return Promise.resolve()
  }

  private pipeOf(socket: MemorySocket, keyId: string): LinkPipe {
    const frames = new FrameSplitter(linkLimits.frameBytes)
    this.open.add(socket)
    socket.on('close', () => this.open.delete(socket)).on('error', () => undefined)
    return {
      keyId,
      isLocal: true,
      get waitingBytes() {
        return socket.writableLength
      },
      start(handler) {
        const take = (frame: Uint8Array): void => {
          if (socket.writable) handler.frame(frame)
        }
        socket.on('data', (chunk: Buffer) => frames.push(chunk, take) || socket.destroy())
        socket.on('end', () => socket.destroy())
        socket.on('drain', () => handler.drained())
        socket.on('close', () => handler.closed())
      },
      write(frame) {
        if (socket.writable) socket.write(frame)
      },
      close: () => socket.end(),
    }
  }
}
