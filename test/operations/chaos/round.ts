import { spawnSync } from 'node:child_process'
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Generator } from '@hearsay/virtual'
import { expect } from 'vitest'
import { createNetwork, defer, root } from '../../support/index.ts'
import { checkers } from './checkers/all.ts'
import { useMember } from './client.ts'
import type { Disturbance, Evidence, Failure } from './evidence.ts'
import { faultNames, faults } from './faults/all.ts'
import { describeStep, drawPlan, type Step } from './plan.ts'
import { canHave } from './possible-faults.ts'
import { describeKeys, Timeline } from './report.ts'
import { readReplicas, settle, writeLast } from './settle.ts'
import { describeShape, namesOf, type Shape } from './shape.ts'
import { SUBNET, World } from './world/world.ts'

/** Complaints of one checker that are printed. */
const SHOWN = 5

const { SEED = seedOfCommit(), FAULTS = faultNames.join() } = process.env
export const firstSeed = Number(SEED)
const chosenFaults = faultNames.filter((name) => FAULTS.split(',').includes(name))

/** Plays one round, and fails if a checker complains. */
export async function runRound(seed: number, shape: Shape): Promise<void> {
  const logs = join(root, '.cache/chaos', `${seed}`)
  rmSync(logs, { recursive: true, force: true })
  const plan = drawPlan(
    seed,
    namesOf(shape),
    chosenFaults.filter((name) => canHave(shape, name)),
  )
  console.log([describeShape(shape), ...plan.map(describeStep)].join('\n'))
  const timeline = new Timeline()
  defer((hasFailed) => hasFailed && console.log(timeline.lines.join('\n')))
  const evidence = await play(seed, shape, plan, logs, timeline)
  const written = evidence.lines.filter(({ outcome }) => outcome === 'written')
  const excused = written.filter(({ holders }) => holders.size === 0)
  const megabytes = Math.round(Math.max(...evidence.peaks.values()) / 1_024 / 1_024)
  console.log(
    `${written.length} writes acknowledged, ${excused.length} of them excused; ` +
      `an agent took up to ${megabytes} MiB`,
  )
  const complaints = Object.entries(checkers).flatMap(([name, check]) =>
    check(evidence)
      .slice(0, SHOWN)
      .map((complaint) => `NOT ${name}: ${complaint}`),
  )
  if (complaints.length > 0) console.log(describeKeys(complaints, evidence, timeline).join('\n'))
  const again = `Repeat it with SEED=${seed} ROUNDS=1 npm run chaos. The logs are in ${logs}`
  expect(complaints, [again, ...complaints].join('\n')).toEqual([])
  rmSync(logs, { recursive: true, force: true })
}

/** Each commit gets other faults, and the same ones when it is checked again. */
function seedOfCommit(): number {
  const { stdout } = spawnSync('git', ['rev-parse', 'HEAD'], { cwd: root, encoding: 'utf8' })
  return Number.parseInt(stdout?.slice(0, 5), 16) || 1
}

async function play(
  seed: number,
  shape: Shape,
  plan: readonly Step[],
  logs: string,
  timeline: Timeline,
): Promise<Evidence> {
  const failures: Failure[] = []
  const disturbances: Disturbance[] = []
  const seen: string[] = []
  const world = new World({
    network: await createNetwork(SUBNET),
    names: namesOf(shape),
    shape,
    logs,
    onEvent: (observer, event) => {
      timeline.addEvent(observer, event)
      if (event.event !== 'fail') return
      failures.push({ at: Date.now(), observer, subject: event.member.name })
    },
    onCrash: (name, how) => seen.push(`${name} ended by itself: ${how}`),
  })
  const { members, ledger } = world
  await Promise.all(members.map((member) => member.start()))
  seen.push(...(await settle(world)))

  const stopped = new AbortController()
  const disprove = (text: string): void => {
    seen.push(text)
  }
  const clients = members.flatMap((member, index) =>
    [0, 1].map((second) => {
      const draws = new Generator(seed, 'client', index * 2 + second)
      return useMember(world, member, draws, disprove, stopped.signal)
    }),
  )
  const under: { readonly step: Step; readonly done: Promise<void> }[] = []
  const beganAt = Date.now()
  for (const step of plan) {
    await sleep(beganAt + step.at - Date.now())
    // On a slow machine a member may still be starting after the fault before.
    const before = under.filter(({ step: { at, forMs, who } }) => {
      const isShared = step.fault === 'rolling' || who.some((name) => step.who.includes(name))
      return at + forMs < step.at && isShared
    })
    const isFree = Promise.all(before.map(({ done }) => done))
    const done = isFree.then(async () => {
      timeline.add(`FAULT BEGINS ${describeStep(step)}`)
      await strike(world, step, disturbances, seen)
      timeline.add(`FAULT ENDS   ${describeStep(step)}`)
    })
    under.push({ step, done })
  }
  await Promise.all(under.map(({ done }) => done))
  await sleep(1_000)
  stopped.abort()
  await Promise.all(clients)
  timeline.add('The clients have stopped.')

  seen.push(...(await writeLast(world)), ...(await settle(world)))
  const from = Date.now()
  const replicas = await readReplicas(world)
  for (const member of members) member.measure()
  const kept = ledger.lines.map((line) => JSON.stringify({ ...line, holders: [...line.holders] }))
  writeFileSync(join(logs, 'ledger.ndjson'), kept.join('\n'))
  return {
    lines: ledger.lines,
    hasLies: ledger.hasLies,
    replicas,
    read: { from, to: Date.now() },
    failures,
    disturbances,
    peaks: new Map(members.map(({ name, peakBytes }) => [name, peakBytes])),
    seen,
  }
}

async function strike(
  world: World,
  step: Step,
  disturbances: Disturbance[],
  seen: string[],
): Promise<void> {
  const disturbance = { who: step.who, from: Date.now(), to: Number.POSITIVE_INFINITY }
  disturbances.push(disturbance)
  try {
    await faults[step.fault].strike(world, step, sleep(step.forMs))
  } catch (error) {
    seen.push(`${step.fault}: ${String(error)}`)
  }
  disturbance.to = Date.now()
}
