import type { Socket } from 'node:net'
import type { Client } from 'pg'
import { withDeadline } from '../deadline.ts'

const TIMEOUT_MS = 1_000
/**
 * The maximum number of unanswered cancel requests. A server that ignores this many would ignore
 * another one too.
 */
const MAX_UNANSWERED = 8
const KEEP_ALIVE_MS = 10_000

/**
 * A pg client, with the internals needed to send a cancel request. We avoid pg's own `cancel`,
 * because it does not report when it is done, and leaves connection errors unhandled.
 */
export interface CancellableClient extends Omit<Client, 'connection'> {
  readonly processID: number
  readonly secretKey: number
  /** The client's protocol connection. Undefined with pg's native binding. */
  readonly connection?: Wire
}

/**
 * With pg's option `stream`, the connection may use a stream that lacks some methods of a socket.
 */
type Stream = Omit<Socket, 'setKeepAlive'> & Partial<Pick<Socket, 'setKeepAlive'>>

interface Wire extends NodeJS.EventEmitter {
  readonly stream: Stream
  connect(portOrPath: number | string, host?: string): void
  cancel(processID: number, secretKey: number): void
}

interface Request {
  readonly socket: Stream
  /**
   * Resolves with whether the server answered the request, which it does by closing the connection.
   */
  readonly isAnswered: Promise<boolean>
}

/**
 * Sends requests to cancel a statement, each on its own connection. Once a request is sent, its
 * connection stays open until the server closes it, because pgbouncer 1.18 and 1.19.0 crash if the
 * sender closes first.
 */
export class CancelRequests {
  private readonly createClient: () => Client
  private readonly unanswered = new Map<CancellableClient, Request>()

  constructor(createClient: () => Client) {
    this.createClient = createClient
  }

  /**
   * Sends a cancel request. Resolves with true if the server confirmed it in time. Never rejects.
   */
  async send(client: CancellableClient, signal: AbortSignal): Promise<boolean> {
    const { unanswered } = this
    const answer = async (): Promise<boolean> =>
      (await (unanswered.get(client) ?? this.open(client))?.isAnswered) ?? false
    const isDelivered = await withDeadline(signal, answer, TIMEOUT_MS).catch(() => false)
    const socket = unanswered.get(client)?.socket
    socket?.unref()
    if (socket?.connecting === true) socket.destroy()
    else socket?.setKeepAlive?.(true, KEEP_ALIVE_MS)
    return isDelivered
  }

  private open(client: CancellableClient): Request | undefined {
    if (this.unanswered.size >= MAX_UNANSWERED) return undefined
    const wire = (this.createClient() as unknown as CancellableClient).connection
    if (wire === undefined) return undefined
    const { host, port, processID, secretKey } = client
    const isAnswered = new Promise<boolean>((resolve) => {
      wire.on('error', () => resolve(false))
      wire.on('end', () => {
        this.unanswered.delete(client)
        resolve(true)
      })
    })
    wire.on('connect', () => wire.cancel(processID, secretKey))
    if (host.startsWith('/')) wire.connect(`${host}/.s.PGSQL.${port}`)
    // Connect to the same IP address. The host name may resolve to several poolers, and only ours
    // knows the cancel key.
    else wire.connect(port, client.connection?.stream.remoteAddress ?? host)
    const request = { socket: wire.stream, isAnswered }
    this.unanswered.set(client, request)
    return request
  }
}
