import { EventEmitter } from 'node:events'
import { Generator } from '@hearsay/virtual'
import type { Cluster } from '../../packages/toolkit/src/index.ts'
import { Deployment } from '../../packages/toolkit/src/testing/deployment.ts'
import type { VirtualProcess } from '../../packages/toolkit/src/testing/virtual-process.ts'
import type { Episode, Plan } from './plan.ts'

const KEY = Buffer.alloc(32, 7).toString('base64')

/** One process of the application, as the orchestrator sees it. */
export interface Replica {
  /** Unique, even where names repeat. */
  readonly id: string
  readonly process: VirtualProcess
  readonly cluster: Cluster
  readonly startedAt: number
  /** It is `running` once `joinCluster` has resolved. */
  state: 'starting' | 'running' | 'leaving' | 'left' | 'crashed'
  /** The end of its last pause or block. */
  frozenUntil: number
}

interface Events {
  running: [replica: Replica]
  /** The singleton has started there. */
  singleton: [replica: Replica, signal: AbortSignal]
  /** These have just crashed or left together. */
  ended: [replicas: readonly Replica[]]
  /** One process answers nothing on its links for this long, although no route is cut. */
  silent: [durationMs: number]
  /** These are out of service, and their singletons have to move within the time. */
  failover: [replicas: readonly Replica[], withinMs: number]
}

/** Starts and stops the replicas of one run, and keeps its trace. */
export class Fleet extends EventEmitter<Events> {
  readonly plan: Plan
  readonly world: Deployment
  readonly draws: Generator
  readonly replicas: Replica[] = []
  readonly trace: string[] = []
  episode: Episode = {}
  /** The application makes no calls while the cluster is expected to converge. */
  isUnderLoad = true

  constructor(seed: number, plan: Plan) {
    super()
    this.setMaxListeners(0)
    this.plan = plan
    this.world = new Deployment(seed)
    this.draws = new Generator(seed, 'fleet')
  }

  get now(): number {
    return this.world.now
  }

  get alive(): Replica[] {
    return this.replicas.filter(isAlive)
  }

  get running(): Replica[] {
    return this.replicas.filter(({ state }) => state === 'running')
  }

  log(who: string, text: string): void {
    this.trace.push(`${(this.now / 1_000).toFixed(3).padStart(8)}  ${who.padEnd(4)} ${text}`)
  }

  start(replaces?: Replica): Replica {
    const { plan, draws } = this
    const id = `p${this.replicas.length + 1}`
    const former = plan.keeps === 'nothing' ? undefined : replaces?.process
    const logger = { info: () => undefined, warn: (text: string) => this.log(id, `warns: ${text}`) }
    const clocks = plan.hasWrongClocks && {
      clockRate: draws.between(0.986, 1.015),
      wallOffsetMs: draws.pick([0, 0, -2_000, 2_000, -600_000, 600_000]),
    }
    const process = this.world.start(
      { name: former?.name ?? id, minimum: plan.minimum, logger, ...(plan.hasKey && { key: KEY }) },
      {
        dnsLagMs: plan.dnsLagMs,
        ...(former && plan.keeps === 'name and address' && { host: former.machine.host }),
        ...clocks,
      },
    )
    // Fixed addresses stay in DNS. A stale answer that lists only a predecessor at the same address
    // would count as evidence of being first, which is a limit of discovery.
    if (plan.keeps === 'name and address') process.runtime.onStopped = undefined
    const { cluster, name, machine } = process
    const startedAt = this.now
    const replica: Replica = { id, process, cluster, startedAt, state: 'starting', frozenUntil: 0 }
    this.replicas.push(replica)
    this.log(id, `STARTS as ${name} at ${machine.host} ${clocks ? JSON.stringify(clocks) : ''}`)
    for (const event of ['join', 'leave', 'fail'] as const) {
      cluster.on(event, ({ member }) => this.log(id, `sees ${member.name} ${event}`))
    }
    process.started.then(
      () => {
        if (replica.state !== 'starting') return
        replica.state = 'running'
        this.emit('running', replica)
      },
      (error: unknown) => this.log(id, `cannot start: ${String(error)}`),
    )
    return replica
  }

  /** Waits as a readiness probe does. The health checker reports a replica that never gets ready. */
  async untilReady(replicas: readonly Replica[]): Promise<void> {
    const deadline = this.now + 90_000
    while (!replicas.every(isReady) && this.now < deadline) await this.world.advance(250)
  }

  async stop(replica: Replica): Promise<void> {
    const { process } = replica
    await new Promise<void>((resolve) => process.runtime.clock.post(resolve))
    this.log(replica.id, 'BEGINS TO LEAVE')
    replica.state = 'leaving'
    await process.stop()
    replica.state = 'left'
    this.log(replica.id, 'HAS LEFT')
    this.emit('ended', [replica])
    // The address of a deleted pod stops answering.
    if (this.plan.keeps !== 'name and address') {
      this.world.after(500, () => process.machine.powerOff())
    }
  }

  kill(replicas: readonly Replica[], how: 'crash' | 'powerOff'): void {
    for (const replica of replicas) {
      this.log(replica.id, how === 'crash' ? 'CRASHES' : 'LOSES POWER')
      replica.state = 'crashed'
      replica.process[how]()
    }
    this.emit('ended', replicas)
  }

  /** Runs the task on the replica's main thread about this often, while there is load. */
  repeat(replica: Replica, intervalMs: number, task: () => unknown): void {
    replica.process.runtime.clock.after(intervalMs * this.draws.between(0.5, 1.5), () => {
      if (replica.state !== 'running') return
      this.repeat(replica, intervalMs, task)
      if (this.isUnderLoad) task()
    })
  }
}

export function isAlive({ state }: Replica): boolean {
  return state !== 'left' && state !== 'crashed'
}

export function isReady({ state, cluster }: Replica): boolean {
  return state === 'running' && cluster.health().ready
}

export function ids(replicas: readonly Replica[]): string {
  return replicas.map(({ id }) => id).join(', ')
}
