import { Buffer } from 'node:buffer'
import type { Clock } from '@hearsay/memberlist/internal'
import {
  type LinkEnvironment,
  type LinkPipe,
  type LinkSockets,
  linkLimits,
  type PipeHandler,
} from '@hearsay/memberlist/links'
import type { VirtualMachine } from './machine.ts'
import type { SocketReader, VirtualSocket } from './socket.ts'

type Secrets = Parameters<LinkEnvironment['sockets']>[0]
type Thread = SocketReader & Pick<Clock, 'defer'>
/** A callback that is called with the size of each frame that is written. */
type Counter = (connection: object, bytes: number) => void

const LENGTH_BYTES = 4
const FIRST_FREE_PORT = 32_768

/**
 * The sockets of a `LinkNode` on a virtual machine. A connection is accepted only if the listener
 * has the key that the caller offers, but nothing is encrypted.
 */
export class VirtualLinkSockets implements LinkSockets {
  private readonly machine: VirtualMachine
  private readonly thread: Thread
  private readonly secrets: Secrets
  private readonly count: Counter | undefined
  private readonly pipes = new Set<LinkPipe>()
  private port = 0
  private isClosed = false

  constructor(machine: VirtualMachine, thread: Thread, secrets: Secrets, count?: Counter) {
    this.machine = machine
    this.thread = thread
    this.secrets = secrets
    this.count = count
  }

  listen(_host: string, wanted: number, accepted: (pipe: LinkPipe) => void): Promise<number> {
    return new Promise((resolve) => {
      const port = wanted === 0 ? this.machine.freePort(FIRST_FREE_PORT) : wanted
      this.machine.listen(port, {
        reader: this.thread,
        admits: (id) => this.secrets.accepted.some(({ keyId }) => keyId.toString('hex') === id),
        accepted: (socket) => (this.isClosed ? socket.close() : accepted(this.pipeOf(socket))),
      })
      this.port = port
      resolve(port)
    })
  }

  dial(host: string, port: number, attempt: number, done: (pipe?: LinkPipe) => void): void {
    const { offered } = this.secrets
    const credential = offered[attempt % offered.length].keyId.toString('hex')
    const timeoutMs = linkLimits.greetingMs
    this.machine.connect({ host, port, timeoutMs, reader: this.thread, credential }, (outcome) => {
      if (typeof outcome === 'string') done()
      else if (this.isClosed) outcome.close()
      else done(this.pipeOf(outcome))
    })
  }

  close(): Promise<void> {
    this.isClosed = true
    this.machine.listeners.delete(this.port)
    for (const pipe of this.pipes) pipe.close()
    return Promise.resolve()
  }

  private pipeOf(socket: VirtualSocket): LinkPipe {
    let handler: PipeHandler | undefined
    let arrivedBytes = 0
    const closed = (): void => {
      if (this.pipes.delete(pipe)) handler?.closed()
    }
    const pipe: LinkPipe = {
      get waitingBytes() {
        return socket.waitingBytes
      },
      get arrivedBytes() {
        return arrivedBytes
      },
      start: (given) => {
        const read = frameReader(given)
        handler = given
        socket.start({
          received: (piece) => {
            arrivedBytes += piece.length
            read(piece)
          },
          drained: () => given.drained(),
          closed,
        })
      },
      write: (frame) => {
        this.count?.(socket, frame.length)
        socket.write(frame)
      },
      close: () => {
        socket.close()
        this.thread.defer(closed)
      },
    }
    this.pipes.add(pipe)
    return pipe
  }
}

/** Joins the pieces in which a slow line delivers a frame. The first has the whole length prefix. */
function frameReader(handler: PipeHandler): (piece: Uint8Array) => void {
  const pieces: Uint8Array[] = []
  let leftBytes = 0
  return (piece) => {
    if (leftBytes === 0) {
      leftBytes = LENGTH_BYTES + new DataView(piece.buffer, piece.byteOffset).getUint32(0)
    }
    leftBytes -= piece.length
    pieces.push(piece)
    if (leftBytes > 0) return
    const frame = pieces.length === 1 ? piece : Buffer.concat(pieces)
    pieces.length = 0
    handler.frame(frame.subarray(LENGTH_BYTES))
  }
}
