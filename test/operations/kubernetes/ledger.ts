// Clients that write down every request and its answer, and never repeat one.
import { Agent, request } from 'node:http'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { repeat } from '../../applications/shutdown/pages.ts'
import { defer, until } from '../../support/index.ts'

/** This outlasts the 20 s for which a purchase waits for its lock. */
const TIMEOUT_MS = 30_000

export interface Request {
  readonly method: string
  readonly path: string
  readonly headers?: Record<string, string>
  readonly body?: string
}

export interface Answer {
  /** 0 if none came. */
  readonly status: number
  readonly body: string
}

export interface Entry extends Answer {
  readonly kind: string
  /** The URL of a Service or a pod. */
  readonly target: string
  readonly path: string
  readonly sentAt: number
  readonly isRight: boolean
}

/** One client, which sends a request when the last one has been answered. */
export interface Client {
  readonly kind: string
  readonly target: string
  readonly pauseMs: number
  /** kube-proxy chooses a pod for each connection, so one that is kept alive stays with its pod. */
  readonly keepAlive: boolean
  readonly rightStatus: number
  next(count: number): Request
}

export function send(
  target: string,
  { path, body, ...rest }: Request,
  agent: Agent | false = false,
) {
  return new Promise<Answer>((resolve) => {
    let isConnected = false
    const fail = ({ message }: Error) =>
      resolve({ status: 0, body: `${message} (${isConnected ? 'after' : 'before'} connecting)` })
    const signal = AbortSignal.timeout(TIMEOUT_MS)
    request(target + path, { ...rest, agent, signal }, (response) => {
      text(response).then((all) => resolve({ status: response.statusCode, body: all }), fail)
    })
      .on('finish', () => (isConnected = true))
      .on('error', fail)
      .end(body)
  })
}

export class Ledger {
  readonly entries: Entry[] = []
  private readonly stops: (() => Promise<unknown>)[] = []
  private readonly steps: { count: number }[] = []

  start({ kind, target, pauseMs, keepAlive, rightStatus, next }: Client): void {
    const agent = new Agent({ keepAlive })
    defer(() => agent.destroy())
    this.every(pauseMs, async (count) => {
      const [sent, sentAt] = [next(count), Date.now()]
      const answer = await send(target, sent, agent)
      const isRight = answer.status === rightStatus
      this.entries.push({ kind, target, path: sent.path, sentAt, isRight, ...answer })
    })
  }

  every(pauseMs: number, step: (count: number) => Promise<unknown>): void {
    const steps = { count: 0 }
    this.steps.push(steps)
    this.stops.push(
      repeat(async (count) => {
        await Promise.all([step(count), sleep(pauseMs)])
        steps.count++
      }),
    )
  }

  /** Waits until every client has made three more requests. */
  async goesOn(): Promise<void> {
    const before = this.steps.map(({ count }) => count)
    await until('more requests', () =>
      this.steps.every(({ count }, index) => count >= before[index] + 3),
    )
  }

  async stop(): Promise<void> {
    await Promise.all(this.stops.map((stop) => stop()))
  }
}
