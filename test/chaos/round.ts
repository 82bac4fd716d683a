// One round, in namespaces of its own: see main.mjs, which starts it.
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { Generator } from '@hearsay/virtual'
import { checkers } from './checkers/all.ts'
import { useMember } from './client.ts'
import type { Disturbance, Evidence, Failure } from './evidence.ts'
import { faultNames, faults } from './faults/all.ts'
import { describeStep, drawPlan, type Step } from './plan.ts'
import { readReplicas, settle, writeLast } from './settle.ts'
import { World } from './world/world.ts'

const NAMES = ['n1', 'n2', 'n3', 'n4', 'n5']
/** Complaints of one checker that are printed. */
const SHOWN = 5

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: '1' },
    faults: { type: 'string', default: faultNames.join() },
    logs: { type: 'string', default: '' },
  },
})
const seed = Number(values.seed)

// Whoever started us is gone, and all that we made goes with us: we are the first process here.
process.stdin.once('end', () => process.exit(1)).resume()
process.once('SIGINT', () => process.exit(130))
process.once('SIGTERM', () => process.exit(143))

const startedAt = Date.now()
const wanted = values.faults.split(',')
const plan = drawPlan(
  seed,
  NAMES,
  faultNames.filter((name) => wanted.includes(name)),
)
for (const step of plan) console.log(`  ${describeStep(step)}`)

const evidence = await play()
let isGood = true
for (const [name, check] of Object.entries(checkers)) {
  const complaints = check(evidence)
  if (complaints.length === 0) continue
  isGood = false
  console.log(`  NOT ${name}: ${complaints.length} times`)
  for (const complaint of complaints.slice(0, SHOWN)) console.log(`    ${complaint}`)
}
const written = evidence.lines.filter(({ outcome }) => outcome === 'written')
const excused = written.filter(({ holders }) => holders.size === 0)
const seconds = Math.round((Date.now() - startedAt) / 1_000)
const megabytes = Math.round(Math.max(...evidence.peaks.values()) / 1_024 / 1_024)
console.log(
  `  ${written.length} writes acknowledged, ${excused.length} of them excused; ` +
    `an agent took up to ${megabytes} MiB; ${seconds} s`,
)
process.exit(isGood ? 0 : 1)

async function play(): Promise<Evidence> {
  execFileSync('mount', ['-t', 'tmpfs', 'chaos', '/run'])
  const failures: Failure[] = []
  const disturbances: Disturbance[] = []
  const seen: string[] = []
  const world = new World({
    names: NAMES,
    logs: values.logs,
    onEvent: (observer, event) => {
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
      return at + forMs < step.at && who.some((name) => step.who.includes(name))
    })
    const isFree = Promise.all(before.map(({ done }) => done))
    under.push({ step, done: isFree.then(() => strike(world, step, disturbances, seen)) })
  }
  await Promise.all(under.map(({ done }) => done))
  await sleep(1_000)
  stopped.abort()
  await Promise.all(clients)

  seen.push(...(await writeLast(world)), ...(await settle(world)))
  const from = Date.now()
  const replicas = await readReplicas(world)
  for (const member of members) member.measure()
  const kept = ledger.lines.map((line) => JSON.stringify({ ...line, holders: [...line.holders] }))
  writeFileSync(join(values.logs, 'ledger.ndjson'), kept.join('\n'))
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
