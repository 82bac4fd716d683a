import { fork } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { createInterface } from 'node:readline'
import { untilNone } from '../until-none.ts'
import type { Event, Report } from './history.ts'

const key = randomBytes(32).toString('base64')

/** One process of a deploy, under work from `start` until `stop`. */
export abstract class Replica {
  readonly id: string
  gossip = ''
  log = ''
  protected readonly child
  private readonly history: Event[]
  private isClosed = false

  constructor(id: string, history: Event[], program: string | URL, args: string[]) {
    this.id = id
    this.history = history
    this.record({ type: 'started' })
    const env = { PATH: process.env.PATH, HEARSAY_KEY: key }
    this.child = fork(program, args, { env, execArgv: [], silent: true })
    createInterface({ input: this.child.stdout }).on('line', (line) => this.read(JSON.parse(line)))
    this.child.stderr.on('data', (text) => {
      this.log += text
    })
    this.child.on('close', () => {
      this.isClosed = true
    })
  }

  abstract contents(): Promise<Record<string, string>>
  /** Returns the work that this process has not done with its peers in `recent`. */
  abstract missingWork(recent: Event[], peers: string[]): string[]
  protected abstract read(line: unknown): void

  async start(): Promise<void> {
    await untilNone(() => (this.gossip || this.isClosed ? [] : [`${this.id} does not start`]))
    if (this.isClosed) throw new Error(`${this.id} ended at its start`)
  }

  async stop(): Promise<void> {
    this.record({ type: 'stopping' })
    this.child.kill('SIGTERM')
    await untilNone(() => (this.isClosed ? [] : [`${this.id} does not end`]))
    if (this.child.exitCode !== 0) throw new Error(`${this.id} exited with ${this.child.exitCode}`)
    this.record({ type: 'stopped' })
  }

  kill(): void {
    this.child.kill('SIGKILL')
  }

  protected record(report: Report): void {
    this.history.push({ ...report, by: this.id })
  }

  protected lacks(recent: Event[], type: Event['type'], peers = ['']): string[] {
    const own = recent.filter((event) => event.by === this.id && event.type === type)
    return peers
      .filter((peer) => !own.some((event) => !('from' in event) || event.from === peer))
      .map((peer) => `${this.id} reports no "${type}" ${peer}`)
  }
}
