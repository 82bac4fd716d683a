import assert from 'node:assert/strict'
import { type Environment, type Host, type Network, until } from '../../support/index.ts'
import { History } from './history.ts'
import { Replica } from './replica.ts'

export type Scenario = (world: World) => Promise<void>
type Condition = () => boolean | Promise<boolean>

/** Below `bootstrapTimeoutMs`, so that a process cannot pass by giving up on the others. */
const PATIENCE_MS = 50_000

/** The processes of one application on a network. Their hosts share the file that decides claims. */
export class World {
  readonly history = new History()
  readonly network: Network
  private readonly replicas: Replica[] = []
  private readonly slack: number

  /** @param slack multiplies the time limits of `within` */
  constructor(network: Network, slack: number) {
    this.network = network
    this.slack = slack
  }

  get running(): Replica[] {
    return this.replicas.filter(({ isWanted }) => isWanted)
  }

  hosts(count: number): Host[] {
    return this.network.hosts(count)
  }

  publish(hosts: readonly Pick<Host, 'address'>[]): void {
    this.network.publish(hosts)
  }

  /** Returns a function that heals the cut. */
  cut(one: Host, others: readonly Host[]): () => void {
    return this.network.cut([one], others)
  }

  start(
    host: Host,
    variables: Environment = {},
    wrapper: readonly string[] = [],
  ): Promise<Replica> {
    const name = `app${this.replicas.length + 1}`
    const env = { ...this.network.sharedDefaultFile, ...variables }
    const replica = new Replica(name, host, this.history, env, wrapper)
    this.replicas.push(replica)
    return replica.loaded()
  }

  /** Publishes the hosts, starts a process on each, and waits until all work together. */
  async deploy(hosts: readonly Host[], variables: Environment = {}): Promise<Replica[]> {
    this.publish(hosts)
    const started = await Promise.all(hosts.map((host) => this.start(host, variables)))
    await this.settle()
    return started
  }

  async isConnected(): Promise<boolean> {
    const { running } = this
    const counts = await Promise.all(running.map((replica) => replica.call('reachable')))
    return counts.every((count) => count === running.length)
  }

  async settle(): Promise<void> {
    await this.until('all reach each other', () => this.isConnected())
    for (const replica of this.running) {
      await this.until(`${replica.name} is ready`, async () => (await replica.call('health')).ready)
    }
    await this.leader()
  }

  /** Waits until the singleton runs, and returns its process and all the others. */
  async leader(): Promise<Replica[]> {
    const leads = ({ name }: Replica): boolean => name === this.history.leader
    await this.until('the singleton runs', () => this.running.some(leads))
    return this.running.sort((one, other) => Number(leads(other)) - Number(leads(one)))
  }

  /** Waits until so many more jobs have run. */
  async jobs(count: number): Promise<void> {
    const goal = this.history.of('won').length + count
    await this.until(`${count} more jobs run`, () => this.history.of('won').length >= goal)
  }

  async until(what: string, holds: Condition, limitMs = PATIENCE_MS): Promise<void> {
    await until(what, holds, limitMs)
  }

  /** Checks a promised time limit, and prints the time taken. */
  async within(limitMs: number, what: string, holds: Condition): Promise<void> {
    const startedAt = performance.now()
    await this.until(what, holds, limitMs * this.slack)
    console.log(`${what}: ${Math.round(performance.now() - startedAt)} ms of ${limitMs}`)
  }

  async checkNoJobLost(): Promise<void> {
    await this.jobs(2)
    const now = Date.now()
    await this.until('every job has run', () => this.history.openJobs(now).length === 0)
  }

  /** What must hold at the end of every scenario. */
  async checkOnce(): Promise<void> {
    await this.jobs(3)
    await this.leader()
    assert.deepEqual(this.history.doubledJobs, [], 'Jobs ran twice')
    assert.deepEqual(this.history.secondLeaders, [], 'Two singletons ran at once')
  }
}
