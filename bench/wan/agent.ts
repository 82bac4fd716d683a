import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { until } from '../../test/support/until.ts'
import { KEY, type Site, startAt } from './line.ts'

const program = join(import.meta.dirname, '../../packages/agent/bin/hearsay.js')
const PATIENCE_MS = 300_000

let agents = 0

/** An agent at one end of a line. Requests to its HTTP API do not cross the line. */
export class Agent {
  readonly gossip: string
  private readonly http: string
  private readonly child: ChildProcess

  constructor(site: Site, flags: readonly string[] = []) {
    const number = ++agents
    this.gossip = `${site.host}:${7_000 + number}`
    this.http = `${site.controlHost}:${4_100 + number}`
    this.child = startAt(site, [
      ...[process.execPath, program, 'agent', '--name', `node-${number}`, '--log-level', 'error'],
      ...['--bind', this.gossip, '--http', this.http, '--in-memory', ...flags],
    ])
  }

  async request(path: string, init?: RequestInit): Promise<string> {
    const headers = { authorization: `Bearer ${KEY}` }
    const response = await fetch(`http://${this.http}${path}`, { ...init, headers })
    const text = await response.text()
    if (!response.ok) throw new Error(`${path}: ${text}`)
    return text
  }

  /** Waits until the agent's store has exactly so many keys or peers. */
  async has(count: number, what: 'keys' | 'peers'): Promise<void> {
    const isReached = (text: string): boolean =>
      (JSON.parse(text) as { kv: Record<typeof what, number> }).kv[what] === count
    const check = (): Promise<boolean> => this.request('/v1/stats').then(isReached, () => false)
    await until(`${count} ${what} at ${this.gossip}`, check, PATIENCE_MS)
  }

  async stop(): Promise<void> {
    if (this.child.kill()) await once(this.child, 'exit')
  }
}
