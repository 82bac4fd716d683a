// Plays the scenes in namespaces of its own: see main.mjs, which starts it.
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import type { VerdictJson, ViewJson } from '../../packages/agent/src/diagnosis/schemas.ts'
import { settle } from '../chaos/settle.ts'
import { World } from '../chaos/world/world.ts'
import { Alerts } from './alerts.ts'
import { Operator } from './operator.ts'
import { differences, writePage } from './page.ts'
import { type Line, names, operator, type Scene, scenesIn } from './scenes.ts'

const patienceMs = 75_000
const settledMs = 5_000

const { values } = parseArgs({
  options: { check: { type: 'boolean', default: false }, only: { type: 'string' } },
})

// Whoever started us is gone, and all that we made goes with us: we are the first process here.
process.stdin.once('end', () => process.exit(1)).resume()
process.once('SIGINT', () => process.exit(130))
process.once('SIGTERM', () => process.exit(143))
execFileSync('mount', ['-t', 'tmpfs', 'runbook', '/run'])

const logs = fileURLToPath(new URL('../../.cache/runbook', import.meta.url))
const world = new World({ names, logs, onEvent: () => {}, onCrash: crashed })
await Promise.all(world.members.map((member) => member.start()))
const unsettled = await settle(world)
if (unsettled.length > 0) throw new Error(unsettled.join('\n'))
const shell = new Operator(world, logs)
const { api } = world.member(operator)
const alerts = new Alerts(
  world.members.map(({ host }) => `${host}:4001`),
  api.token,
)

const scenes = scenesIn(world, (at, command) => shell.run(at, command))
const wanted = values.only?.split(',') ?? Object.keys(scenes)
const outputs = new Map<string, string>()
const failures: string[] = []
let skipped = 0
for (const name of wanted) {
  const scene = scenes[name]
  if (scene === undefined) throw new Error(`There is no scene ${name}.`)
  const startedAt = Date.now()
  try {
    outputs.set(name, await play(scene))
    console.log(`${name}: ${Math.round((Date.now() - startedAt) / 1_000)} s`)
  } catch (error) {
    // What it broke is still broken, and so is this machine's patience: the others wait for another day.
    skipped = wanted.length - outputs.size
    if (await isOverloaded(scene))
      console.log('This machine is too slow: members suspect each other.')
    else {
      failures.push(`${name}: ${String(error)}`)
      skipped--
    }
    break
  }
}
if (values.check) failures.push(...differences(outputs))
else writePage(outputs)
for (const failure of failures) console.log(failure)
const passed = Math.max(0, outputs.size - (values.check ? failures.length : 0))
console.log(`${passed} passed, ${failures.length} failed, ${skipped} skipped`)
process.exit(failures.length === 0 ? 0 : 1)

function crashed(name: string, how: string): void {
  console.log(`${name} ended by itself: ${how}. See ${join(logs, name)}.log`)
}

/** Breaks something, waits until it is known, and types what the runbook says. */
async function play(scene: Scene): Promise<string> {
  const over = new AbortController()
  const struck = scene.strike(over.signal)
  const verdict = await until(`the doctor finds ${scene.code}`, async () => {
    const verdicts = await look()
    const [only] = verdicts ?? []
    return verdicts?.length === 1 && only?.code === scene.code ? only : undefined
  })
  const alert = await until(`an alert for ${scene.code}`, () => alerts.firing(scene.code))
  console.log(`  ${verdict.text} ${alert} fires.`)
  over.abort()
  await struck
  // One that has lost the others may still be asked for some seconds, and blames them all.
  await sleep(settledMs)
  const told: string[] = []
  for (const line of scene.lines) {
    // The operator's second look is after the repair.
    if (line === 'hearsay doctor' && told.length > 0) await calm()
    told.push(await type(line, verdict))
    if (process.env['SHOW']) console.log(told.at(-1))
  }
  if (scene.lasts === undefined) {
    await calm()
  }
  return told.join('\n')
}

/** Then members are late, or come and go by themselves, which is none of the scene's doing. */
async function isOverloaded(scene: Scene): Promise<boolean> {
  const signs = ['overloaded', 'flaps'].filter((code) => code !== scene.code)
  return ((await look()) ?? []).some(({ code }) => signs.includes(code))
}

async function look(): Promise<VerdictJson[] | undefined> {
  return (await api.json<ViewJson>('/v1/view'))?.verdicts
}

async function type(line: Line, verdict: VerdictJson): Promise<string> {
  if (typeof line === 'object' && 'act' in line) {
    await line.act()
    return `\n# ${line.note}\n`
  }
  const at = typeof line === 'object' ? line.at : operator
  const command =
    typeof line === 'object' ? line.type : typeof line === 'string' ? line : line(verdict)
  const output = await shell.run(at, command)
  return `${at === operator ? '' : at}$ ${command}\n${output}`.trimEnd()
}

function calm(): Promise<true> {
  return until('all is well again', async () => ((await look())?.length === 0 ? true : undefined))
}

async function until<Found>(what: string, find: () => Promise<Found | undefined>): Promise<Found> {
  const deadline = Date.now() + patienceMs
  for (;;) {
    const found = await find().catch(() => undefined)
    if (found !== undefined) return found
    if (Date.now() > deadline)
      throw new Error(`It lasted too long until ${what}: ${JSON.stringify(await look())}`)
    await sleep(500)
  }
}
