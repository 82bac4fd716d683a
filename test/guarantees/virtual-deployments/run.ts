import { Generator } from '@hearsay/virtual'
import type { Counts } from './ceilings.ts'
import { changes, coldStart, hostChanges, storeChanges } from './changes.ts'
import { checkers } from './checkers/all.ts'
import { bulk } from './checkers/bulk.ts'
import type { Checker } from './checkers/checker.ts'
import { freeLocks } from './checkers/free-locks.ts'
import { presence } from './checkers/presence.ts'
import { worker } from './checkers/worker.ts'
import { drawPlan } from './draw-plan.ts'
import { Excuses } from './excuses.ts'
import { injectFault } from './faults.ts'
import { Fleet } from './fleet.ts'
import { changesOfHosts } from './host-changes.ts'
import { loadLastRelease, type Start } from './last-release.ts'
import { TICK_MS } from './outages.ts'
import type { Episode, Plan } from './plan.ts'
import { situations } from './situations.ts'
import { runsLastRelease } from './variants.ts'

/** The load goes on for this long after an episode, while the cluster recovers. */
const AFTERMATH_MS = 4_000
/** How long the cluster has to recover, with the shortest lease. */
const CONVERGE_MS = 100_000
const CALM_MS = 15_000
/** A run that takes longer waits for a call that never settles. */
const LONGEST_RUN_MS = 1_500_000

/** The further checkers run only in plans that are made for them. */
const allCheckers: typeof checkers = {
  ...checkers,
  bulk,
  worker,
  freeLocks,
  onDemandPresence: (context) => presence(context, true),
}

const allChanges = { ...changes, ...storeChanges, ...hostChanges, ...changesOfHosts }

export interface Outcome {
  /** The first violation that each checker found. */
  readonly violations: readonly string[]
  readonly excuses: Counts
  readonly trace: readonly string[]
}

/** Runs the deployment of one seed under load. The same seed gives the same trace. */
export async function runSeed(seed: number, plan: Plan = drawPlan(seed)): Promise<Outcome> {
  const startOld = runsLastRelease(plan) ? await loadLastRelease() : undefined
  return await new Run(seed, plan, startOld).finish()
}

class Run {
  private readonly fleet: Fleet
  private readonly excuses: Excuses
  private readonly checkers = new Map<string, Checker>()
  private readonly violations = new Map<string, string>()

  constructor(seed: number, plan: Plan, startOld: Start | undefined) {
    const fleet = new Fleet(seed, plan, startOld)
    const excuses = new Excuses(fleet)
    this.fleet = fleet
    this.excuses = excuses
    fleet.log('', `seed ${seed}: ${JSON.stringify(plan)}`)
    for (const name of plan.checkers) {
      const fail = (text: string): void => this.fail(name, text)
      const create = allCheckers[name]
      const checker = create({ fleet, excuses, fail, draws: new Generator(seed, name) })
      fleet.on('running', (replica) => checker.attach?.(replica))
      this.checkers.set(name, checker)
    }
  }

  async finish(): Promise<Outcome> {
    const { world, trace } = this.fleet
    const overdue = new Promise<never>((_resolve, reject) => {
      world.after(LONGEST_RUN_MS, () => reject(new Error('The run does not end.')))
    })
    this.tick()
    await world
      .during(Promise.race([this.playAll(), overdue]))
      .catch((error: unknown) => this.fail('run', String(error)))
    const outcome = {
      violations: [...this.violations.values()],
      excuses: [...this.excuses.used],
      trace: [...trace],
    }
    await world[Symbol.asyncDispose]()
    return outcome
  }

  private fail(name: string, text: string): void {
    if (this.violations.has(name)) return
    this.violations.set(name, `${name}: ${text} [${describe(this.fleet)}]`)
    this.fleet.log('', `VIOLATION ${name}: ${text}`)
  }

  private tick(): void {
    this.excuses.outages.tick()
    for (const checker of this.checkers.values()) checker.tick?.()
    this.fleet.world.after(TICK_MS, () => this.tick())
  }

  private async playAll(): Promise<void> {
    await coldStart(this.fleet)
    await this.recover()
    for (const episode of this.fleet.plan.episodes) {
      await this.play(episode)
      await this.recover()
    }
  }

  private async play(episode: Episode): Promise<void> {
    const { fleet } = this
    const { change, faults, situation, workerStops } = episode
    const { world, draws } = fleet
    fleet.episode = episode
    fleet.isUnderLoad = workerStops === undefined
    fleet.emit('workers', workerStops)
    await world.advance(draws.between(1_000, 3_000))
    fleet.log('', `EPISODE ${JSON.stringify(episode)}`)
    const parts = faults.map((fault) => () => injectFault(fleet, fault))
    if (change !== undefined) parts.push(() => allChanges[change](fleet))
    if (situation !== undefined) parts.push(() => situations[situation](fleet))
    if (parts.length === 0) parts.push(() => world.advance(CALM_MS))
    const playing: Promise<void>[] = []
    for (const part of draws.sample(parts, parts.length)) {
      if (playing.length > 0) await world.advance(draws.between(0, draws.pick([100, 3_000, 8_000])))
      playing.push(part())
    }
    await Promise.all(playing)
  }

  private async recover(): Promise<void> {
    const { fleet } = this
    for (const checker of this.checkers.values()) await checker.resume?.()
    await fleet.world.advance(AFTERMATH_MS)
    fleet.isUnderLoad = false
    fleet.emit('workers')
    await fleet.world.advance(Math.max(0, fleet.quietAt - fleet.now))
    const limitMs = CONVERGE_MS + 3 * fleet.extraLeaseMs
    const deadline = fleet.now + limitMs
    do await fleet.world.advance(1_000)
    while (this.unsettled().length > 0 && fleet.now < deadline)
    for (const [name, text] of this.unsettled())
      this.fail(name, `${limitMs / 1_000} s later, ${text}`)
    fleet.log('', 'CONVERGED')
    for (const checker of this.checkers.values()) await checker.probe?.()
    fleet.converged()
  }

  private unsettled(): [name: string, text: string][] {
    return [...this.checkers].flatMap(([name, checker]): [string, string][] => {
      const text = this.violations.has(name) ? undefined : checker.unsettled?.()
      return text === undefined ? [] : [[name, text]]
    })
  }
}

function describe({ plan, episode, convergedAt, store }: Fleet): string {
  const parts = [episode.change ?? [], episode.situation ?? [], episode.faults].flat()
  return [
    parts.join(' + ') || (convergedAt === 0 ? 'cold start' : 'calm'),
    `size ${plan.size}`,
    ...(plan.size > (plan.workers?.length ?? Infinity)
      ? [`workers ${plan.workers?.join('+')}`]
      : []),
    ...(plan.minimum > 1 ? [`minimum ${plan.minimum}`] : []),
    ...(plan.lastRelease === undefined ? [] : [`last release ${plan.lastRelease}`]),
    `store ${store}`,
    ...(plan.roundTripMs > 0 ? [`round trip ${plan.roundTripMs} ms`] : []),
    ...(plan.line === undefined ? [] : [`${plan.line.kbitPerPeer} kbit/s`]),
  ].join(', ')
}
