import { kvLimits } from '../../../packages/kv/src/limits.ts'
import type { Builds, Version } from './builds.ts'
import type { Excuse, Violation } from './checker.ts'
import { Cluster } from './cluster.ts'
import { contend } from './conditional/contention.ts'
import { Deploys } from './conditional/deploys.ts'
import { NAMES, named } from './member.ts'
import { DAY_MS, FEW_ORIGINS, type Plan, type Start, type Step } from './plan.ts'
import { type Tracing, World } from './world.ts'

/** Long enough for two rounds of statuses, and for a comparison after each. */
const CALM_MS = 12_000
/** How long members may take to agree. They pause for up to 30 s between two comparisons. */
const SETTLING_MS = 150_000
/** Long enough for the longest pause to end, and for all members to list each other again. */
const RETURN_MS = 15_000
const SMALL_PARTS = {
  messageBytes: 1_000,
  pushBytes: 300,
  questionDigests: 4,
  origins: FEW_ORIGINS,
}

export interface Outcome {
  readonly violations: readonly Violation[]
  readonly excuses: readonly Excuse[]
  readonly trace: readonly string[]
  readonly steps: number
}

export async function runPlan(
  plan: Plan,
  builds: Builds,
  tracing: Tracing = 'off',
): Promise<Outcome> {
  for (const build of Object.values(builds)) {
    for (const [name, small] of Object.entries(SMALL_PARTS)) {
      const usual = kvLimits[name as keyof typeof SMALL_PARTS]
      Object.assign(build.kvLimits, { [name]: plan.isInSmallParts ? small : usual })
    }
    Object.assign(build.kvLimits, {
      pushValueBytes: plan.hasLargeValues ? 50 : kvLimits.pushValueBytes,
    })
  }
  const cluster = new Cluster(new World(plan, builds, tracing))
  const { checker, world } = cluster
  const { scheduler, trace } = world
  await (plan.isDeploying === true ? new Deploys(cluster).run() : playSteps(cluster))
  return {
    violations: checker.violations,
    excuses: [...checker.excuses],
    trace,
    steps: scheduler.steps,
  }
}

async function playSteps(cluster: Cluster): Promise<void> {
  const { checker, world } = cluster
  await storeFirstData(cluster)
  for (const step of world.plan.steps) {
    if (checker.violations.length === 0) await play(cluster, step)
  }
  if (checker.violations.length === 0) await settle(cluster)
}

function plainStart(version: Version): Start {
  return { disk: 'own', version, isNoticed: true, diesAt: [] }
}

async function storeFirstData(cluster: Cluster): Promise<void> {
  const { members, world } = cluster
  const { plan } = world
  for (const member of members)
    cluster.start(member, plainStart(plan.storedBy === 'today' ? 'today' : 'release'))
  await cluster.run(1_200)
  for (const step of plan.firstWrites) await play(cluster, step)
  await cluster.run(1_500)
  if (plan.kbitPerPeer !== undefined)
    await runWhile(cluster, () => cluster.checker.unequalKeys.length > 0)
  for (const member of members)
    member.hasFormat1 = plan.storedBy === 'format 1' && member.kind === 'agent'
}

async function play(cluster: Cluster, step: Step): Promise<void> {
  const { members, network, world } = cluster
  const { scheduler } = world
  if (world.isTraced && step.do !== 'write') world.log(`> ${describe(step)}`)
  switch (step.do) {
    case 'wait':
      return cluster.run(step.ms)
    case 'calm':
      return calm(cluster)
    case 'skip':
      // A disk operation that is under way does not take days.
      await cluster.run(40)
      network.lines?.reset()
      scheduler.skip(step.ms)
      break
    case 'back up':
      for (const member of members) member.backUp()
      break
    case 'write':
      for (const write of step.writes) cluster.write(members[step.member], write)
      break
    case 'attempt':
      cluster.conditions.attempt(members[step.member], step)
      break
    case 'pause':
      network.pause(members[step.member], step.ms)
      break
    case 'start':
      cluster.start(members[step.member], step)
      break
    case 'stop':
      cluster.stop(members[step.member], step)
      break
    case 'cut':
      for (const other of step.from) network.cut(members[step.member], members[other])
      break
    case 'heal':
      network.heal()
      break
    case 'lose':
      network.lossShare = step.share
      world.during(step.ms, () => {
        network.lossShare = 0
        network.changedAt = scheduler.workedMs
      })
      break
    case 'clock':
      members[step.member].clockAheadMs = step.aheadMs
      cluster.checker.clockChanged(members[step.member])
      break
    case 'fail':
      cluster.failDisk(members[step.member], step.how, step.after, step.ms)
      break
    case 'limit':
      Object.assign(members[step.member].memory, { tombstones: step.tombstones, bytes: step.bytes })
      break
  }
  return cluster.run(0)
}

export function describe(step: Step): string {
  const fields = Object.entries(step).map(([name, value]) => {
    if (name === 'do') return String(value)
    return name === 'member'
      ? NAMES[Number(value)]
      : `${name}=${JSON.stringify(value ?? 'default').replaceAll('"', '')}`
  })
  return fields.join(' ')
}

/** Lets the members work undisturbed. Those that agree throughout have told each other all they know. */
async function calm(cluster: Cluster): Promise<void> {
  const { checker, members, network, world } = cluster
  const { scheduler } = world
  const agreeing = (): string[] =>
    members.flatMap((one) =>
      members.flatMap((other) => {
        const [ours, theirs] = [one, other].map(
          ({ process }) => process?.driver?.replica.state.entries.total,
        )
        return one !== other && network.isConnected(one, other) && ours === theirs
          ? [one.name + other.name]
          : []
      }),
    )
  await cluster.run(2_000)
  const [since, before] = [scheduler.workedMs, agreeing()]
  await cluster.run(CALM_MS)
  if (network.changedAt > since || network.lossShare > 0) return
  for (const pair of agreeing()) {
    if (before.includes(pair)) checker.share(named(members, pair[0]), named(members, pair[1]))
  }
}

/** Ends all faults. The members must agree then, and again when all tombstones are gone. */
async function settle(cluster: Cluster): Promise<void> {
  const { members, network, world } = cluster
  const { plan, scheduler } = world
  const version = plan.versions === 'release' ? 'release' : 'today'
  world.log('> the faults end')
  world.hasFaults = false
  network.lossShare = 0
  network.heal()
  for (const member of members) {
    if (member.clockAheadMs !== 0) cluster.checker.clockChanged(member)
    member.endFaults()
  }
  await cluster.run(200)
  for (const member of members) {
    if (member.process?.version !== version) cluster.stop(member, { how: 'kill' })
    cluster.start(member, plainStart(version))
  }
  if (plan.isConditional === true) {
    await cluster.run(RETURN_MS)
    return contend(cluster)
  }
  if (version === 'today' && members.some(({ memory }) => memory.bytes < Infinity)) {
    await runWhile(cluster, () => cluster.checker.lags.length > 0)
    cluster.checker.checkCaughtUp()
  }
  world.log('> the limits end')
  for (const { memory } of members) Object.assign(memory, { tombstones: Infinity, bytes: Infinity })
  if (!(await agree(cluster))) return
  world.log('> two days pass')
  network.lines?.reset()
  scheduler.skip(2 * DAY_MS)
  if ((await agree(cluster)) && plan.faults.includes('lost-entries')) await loseEntries(cluster)
}

/** One member loses values and keeps its history, as after a fault that nobody has thought of. */
async function loseEntries(cluster: Cluster): Promise<void> {
  const { checker, members, world } = cluster
  const member = members[0].random.pick(members)
  const busy = { key: 'k0', bytes: 8 }
  cluster.write(member, busy)
  await cluster.run(CALM_MS)
  world.log(`> ${member.name} loses entries`)
  checker.losesEntries(member)
  member.loseEntries(['k1', 'k2'])
  // The others never get the writes that are overwritten at once, and must not take them for deletions.
  for (let count = member.random.pick([0, 6]); count > 0; count--) cluster.write(member, busy)
  await agree(cluster)
}

async function agree(cluster: Cluster): Promise<boolean> {
  const { checker } = cluster
  await runWhile(cluster, () => checker.unequalKeys.length > 0)
  checker.checkEqual()
  return checker.violations.length === 0
}

async function runWhile(cluster: Cluster, isUnsettled: () => boolean): Promise<void> {
  const limitMs = SETTLING_MS + crossingMs(cluster.world.plan)
  await cluster.run(3_000)
  for (let waitedMs = 0; waitedMs < limitMs && isUnsettled(); waitedMs += 3_000) {
    await cluster.run(3_000)
  }
}

/** How long all values that the plan ever writes take to cross its slow line once. */
function crossingMs({ firstWrites, steps, kbitPerPeer = Infinity }: Plan): number {
  const writes = [...firstWrites, ...steps].flatMap((step) =>
    step.do === 'write' ? step.writes : [],
  )
  return writes.reduce((sum, { bytes = 0 }) => sum + (8 * bytes) / kbitPerPeer, 0)
}

/** Leaves out every step and write without which the plan still fails in the same way. */
export async function shrink(plan: Plan, builds: Builds): Promise<Plan> {
  const kindOf = async (each: Plan): Promise<string | undefined> =>
    (await runPlan(each, builds)).violations.at(0)?.kind
  const kind = await kindOf(plan)
  if (kind === undefined) return plan
  for (const smaller of smallerPlans(plan)) {
    if ((await kindOf(smaller)) === kind) return shrink(smaller, builds)
  }
  return plan
}

function* smallerPlans(plan: Plan): Generator<Plan> {
  for (const list of ['steps', 'firstWrites'] as const) {
    const steps = plan[list]
    const replaced = (from: number, count: number, ...others: Step[]): Plan => ({
      ...plan,
      [list]: [...steps.slice(0, from), ...others, ...steps.slice(from + count)],
    })
    for (const count of [8, 1]) {
      for (let from = steps.length - count; from >= 0; from -= count) yield replaced(from, count)
    }
    for (const [index, step] of steps.entries()) {
      if (step.do !== 'write' || step.writes.length < 2) continue
      const half = step.writes.length >> 1
      yield replaced(index, 1, { ...step, writes: step.writes.slice(0, half) })
      yield replaced(index, 1, { ...step, writes: step.writes.slice(half) })
    }
  }
}
