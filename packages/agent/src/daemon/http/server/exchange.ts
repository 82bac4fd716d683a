import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { HttpProblem } from '../../../contract/problem.ts'
import type { Pipeline } from './pipeline.ts'

export interface RequestHead {
  readonly method: string
  readonly path: string
  readonly header: (name: string) => string | undefined
}

export type TokenKind = 'full' | 'read' | 'metrics'

const closedSignals = new WeakMap<Socket, AbortSignal>()

export class HttpExchange implements RequestHead {
  readonly incoming: IncomingMessage
  readonly outgoing: ServerResponse
  readonly method: string
  /** The path exactly as it was sent: nothing is decoded, and no `..` is resolved. */
  readonly path: string
  readonly search: string
  /**
   * The connection's request queue. It is set until this request has taken effect, and later
   * requests on the connection wait until then.
   */
  pipeline: Pipeline | undefined
  /** Which of the agent's tokens the request has. The guard sets this. */
  token: TokenKind | undefined
  readonly arrivedAt = performance.now()
  private aborter: AbortController | undefined

  constructor(incoming: IncomingMessage, outgoing: ServerResponse) {
    this.incoming = incoming
    this.outgoing = outgoing
    const { method = '', url = '' } = incoming
    this.method = method
    const end = url.indexOf('?')
    this.path = end === -1 ? url : url.slice(0, end)
    this.search = end === -1 ? '' : url.slice(end + 1)
  }

  /** The IP address of the client, or of its proxy. */
  get address(): string {
    return this.incoming.socket.remoteAddress ?? 'an unknown address'
  }

  get isEncrypted(): boolean {
    return (this.incoming.socket as { readonly encrypted?: boolean }).encrypted === true
  }

  header(name: string): string | undefined {
    const value = this.incoming.headers[name]
    return Array.isArray(value) ? value.join(', ') : value
  }

  /**
   * Lets the connection's next request start. A handler that writes a key calls this before it
   * waits for the disk, so that pipelined writes can share one fsync.
   */
  tookEffect(): void {
    this.pipeline?.next()
    this.pipeline = undefined
  }

  /** Like `tookEffect`, but the next request waits if too many responses are still unsent. */
  respondsWith(bytes: number): void {
    this.pipeline?.nextAfter(this.outgoing, bytes)
    this.pipeline = undefined
  }

  /**
   * Aborts if the client disconnects before the response is sent. It is created on demand, because
   * most requests never wait.
   */
  get gone(): AbortSignal {
    if (this.aborter === undefined) {
      const gone = new AbortController()
      this.aborter = gone
      if (this.outgoing.destroyed) gone.abort(brokenOff())
      this.outgoing.once('close', () => {
        if (!this.outgoing.writableFinished) gone.abort(brokenOff())
      })
    }
    return this.aborter.signal
  }

  /**
   * Aborts when the connection closes. All requests on a connection share this signal, so it is
   * much cheaper than the per-request signal `gone`. Pass it only to calls that remove their
   * listener when they finish, or listeners would pile up on a long-lived connection.
   */
  get connectionClosed(): AbortSignal {
    const { socket } = this.incoming
    return closedSignals.get(socket) ?? watchClose(socket)
  }
}

function watchClose(socket: Socket): AbortSignal {
  const closed = new AbortController()
  if (socket.destroyed) closed.abort()
  else socket.once('close', () => closed.abort())
  closedSignals.set(socket, closed.signal)
  return closed.signal
}

/** The error for a client that has disconnected. No client sees it, and it is not logged. */
export function brokenOff(): HttpProblem {
  return new HttpProblem('ERR_BODY', 'The body ended before it was complete.')
}
