import type { ClientRequest, IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { Agent, type RequestOptions, request } from 'node:https'
import type { Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { systemClock, throwIfAborted } from '@hearsay/memberlist/internal'
import { silentSince } from '../deadline.ts'
import { Turns } from './turns.ts'

const MAX_CONNECTIONS = 8
const AGENT = { keepAlive: true, timeout: 30_000 }
/**
 * The maximum number of abandoned reads that get extra time. Their connections may be dead, so some
 * of the pool must stay free for the next attempts.
 */
const MAX_LINGERING = MAX_CONNECTIONS - 2

export interface Reply {
  readonly status: number
  readonly headers: IncomingHttpHeaders
  readonly body: string
}

/** A pool of connections to the API server, which leaves dead connections behind after a timeout. */
export class Connections {
  private readonly agent = new Agent(AGENT)
  private readonly turns = new Turns(MAX_CONNECTIONS)
  private readonly answeredAt = new WeakMap<Socket, number>()
  private readonly lingering = new Set<ClientRequest>()
  private readonly patienceMs: number

  /** @param patienceMs how long a read gets for its reply, even if its caller gives up sooner */
  constructor(patienceMs: number) {
    this.patienceMs = patienceMs
  }

  /**
   * Sends a request, and reads the whole reply. `signal` must not have aborted yet.
   * @param needsNew true if the open connections may lead to a server that is shutting down
   */
  async exchange(
    url: string,
    options: RequestOptions,
    body: string,
    signal: AbortSignal,
    needsNew = false,
  ): Promise<Reply> {
    const calledAt = systemClock.now()
    if (!this.turns.tryEnter()) await this.turns.wait(options.method === 'GET', signal)
    try {
      throwIfAborted(signal)
      if (needsNew) this.closeIdle(Number.POSITIVE_INFINITY)
      return await this.send(url, options, body, signal, calledAt)
    } finally {
      this.turns.leave()
    }
  }

  close(): void {
    this.agent.destroy()
  }

  private async send(
    url: string,
    options: RequestOptions,
    body: string,
    signal: AbortSignal,
    calledAt: number,
  ): Promise<Reply> {
    const outgoing = request(url, { ...options, agent: this.agent })
    let sentAt = Number.NEGATIVE_INFINITY
    let cancelTimer = (): void => undefined
    const giveUp = (): void => {
      const now = systemClock.now()
      this.closeIdle(silentSince(calledAt, now))
      const { method, socket } = outgoing
      // A late write could win a claim for a caller that no longer runs the job.
      if (method !== 'GET') return void outgoing.destroy()
      // A socket that is still connecting keeps the process running, even after `unref`.
      const isConnected = socket?.connecting === false
      if (isConnected && this.lingering.size < MAX_LINGERING) this.lingering.add(outgoing)
      const patienceMs = this.lingering.has(outgoing) ? this.patienceMs : 0
      // Ending a request closes its connection. So the time in the queue does not count, or a
      // backlog of requests would close one healthy connection after another.
      const leftMs = sentAt + Math.max(now - calledAt, patienceMs) - now
      if (leftMs <= 0) outgoing.destroy()
      else cancelTimer = systemClock.after(leftMs, () => outgoing.destroy())
      socket?.unref()
    }
    outgoing.once('socket', () => (sentAt = systemClock.now()))
    signal.addEventListener('abort', giveUp)
    try {
      const response = await new Promise<IncomingMessage>((resolve, reject) => {
        outgoing.on('response', resolve).on('error', reject).end(body)
      })
      const { statusCode: status = 0, headers, socket } = response
      this.answeredAt.set(socket, systemClock.now())
      return { status, headers, body: await text(response) }
    } finally {
      signal.removeEventListener('abort', giveUp)
      cancelTimer()
      this.lingering.delete(outgoing)
    }
  }

  /**
   * Closes the idle connections that have not answered since `since`. If a firewall has forgotten
   * them, each would cost another attempt its whole timeout.
   */
  private closeIdle(since: number): void {
    for (const socket of Object.values(this.agent.freeSockets).flatMap((each) => each ?? [])) {
      if ((this.answeredAt.get(socket) ?? since) <= since) socket.destroy()
    }
  }
}
