import { randomBytes } from 'node:crypto'
import type { Process } from '../../support/index.ts'
import type { Event, Report } from './history.ts'

/** Which processes get claims and leases, as one process sees it while two stores are in use. */
export type Granted = 'to all' | 'to others' | 'to none'

const keys = new WeakMap<Event[], string>()

/**
 * Gives each deploy its own key. Deploys run side by side, so a process can get the port of another
 * deploy's former member, and two clusters with one key would then merge.
 */
export function envOf(history: Event[]) {
  if (!keys.has(history)) keys.set(history, randomBytes(32).toString('base64'))
  return { HEARSAY_KEY: keys.get(history) }
}

/** One process of a deploy, under work from `start` until `stop`. */
export abstract class Replica {
  readonly id: string
  gossip = ''
  protected abstract readonly process: Process
  protected readonly history: Event[]

  constructor(id: string, history: Event[]) {
    this.id = id
    this.history = history
    this.record({ type: 'started' })
  }

  abstract start(): Promise<void>
  abstract contents(): Promise<Record<string, string>>
  /** Returns the work that this process has not done with its peers in `recent`. */
  abstract missingWork(recent: Event[], peers: string[], granted: Granted): string[]

  async stop(): Promise<void> {
    this.record({ type: 'stopping' })
    const code = await this.process.stop()
    if (code !== 0) throw new Error(`${this.id} exited with ${code}`)
    this.record({ type: 'stopped' })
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
