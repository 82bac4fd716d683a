import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdirSync, realpathSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { startNameServer } from '../../packages/memberlist/test/transport/dns-server.ts'
import { Network } from '../chaos/world/network.ts'
import { History } from './history.ts'
import { Host } from './host.ts'
import { type Environment, Replica } from './replica.ts'

export type Scenario = (world: World) => Promise<void>
type Condition = () => boolean | Promise<boolean>

const NAME_SERVER = '10.77.0.254'
const SERVICE = 'shop.internal'
/** Below `bootstrapTimeoutMs`, so that a process cannot pass by giving up on the others. */
const PATIENCE_MS = 50_000
const POLL_MS = 100

/** Hosts on one bridge, a name server, and the processes of one application. */
export class World {
  readonly history = new History()
  readonly zone = {
    hosts: {} as Record<string, string[]>,
    services: {} as Record<
      string,
      [priority: number, weight: number, port: number, target: string][]
    >,
  }
  private readonly network = new Network()
  private readonly key = randomBytes(32).toString('base64')
  private readonly replicas: Replica[] = []
  private readonly slack: number
  private hostCount = 0

  private constructor(slack: number) {
    this.slack = slack
  }

  /** @param slack multiplies the time limits of `within` */
  static async create(slack: number): Promise<World> {
    // With systemd-resolved the file is in /run, which the first mount hides.
    const resolvConf = realpathSync('/etc/resolv.conf')
    const ours = resolvConf.startsWith('/run/') ? resolvConf : '/run/resolv.conf'
    execFileSync('mount', ['-t', 'tmpfs', 'hosts', '/run'])
    mkdirSync(dirname(ours), { recursive: true })
    writeFileSync(ours, `nameserver ${NAME_SERVER}\nsearch svc.test\n`)
    execFileSync('mount', ['--bind', ours, resolvConf])
    const world = new World(slack)
    await startNameServer(world.zone, NAME_SERVER, 53)
    return world
  }

  get running(): Replica[] {
    return this.replicas.filter(({ isRunning }) => isRunning)
  }

  hosts(count: number): Host[] {
    return Array.from({ length: count }, () => {
      const host = new Host(`host${++this.hostCount}`, `10.77.0.${this.hostCount}`)
      this.network.addHost(host.name, host.address)
      return host
    })
  }

  /** Adds addresses to the service's name. They stay there, as they do in a slow DNS. */
  publish(hosts: readonly Pick<Host, 'address'>[]): void {
    this.zone.hosts[SERVICE] = [
      ...(this.zone.hosts[SERVICE] ?? []),
      ...hosts.map(({ address }) => address),
    ]
  }

  /** Returns a function that heals the cut. */
  cut(one: Host, others: readonly Host[]): () => void {
    return this.network.add(
      others.flatMap(({ name }) => [
        { from: one.name, to: name, loss: 1 },
        { from: name, to: one.name, loss: 1 },
      ]),
    )
  }

  async start(
    host: Host,
    variables: Environment = {},
    wrapper: readonly string[] = [],
  ): Promise<Replica> {
    const all = {
      HEARSAY_LABEL: 'shop',
      HEARSAY_KEY: this.key,
      HEARSAY_JOIN: SERVICE,
      ...variables,
    }
    const replica = new Replica(`app${this.replicas.length + 1}`, host, this.history, all, wrapper)
    this.replicas.push(replica)
    await replica.call('join')
    return replica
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
    const deadline = performance.now() + limitMs
    while (!(await holds())) {
      assert.ok(performance.now() < deadline, `Not within ${limitMs} ms: ${what}`)
      await wait(POLL_MS)
    }
  }

  /** Checks a promised time limit, and prints the time taken. */
  async within(limitMs: number, what: string, holds: Condition): Promise<void> {
    const startedAt = performance.now()
    await this.until(what, holds, limitMs * this.slack)
    console.log(`       ${what}: ${Math.round(performance.now() - startedAt)} ms of ${limitMs}`)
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
