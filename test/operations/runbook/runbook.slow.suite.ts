// Breaks a real cluster in eight ways. Each alert of deploy/prometheus must fire, and
// the transcripts must say what one sees. `npm run runbook` records them anew.
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { beforeAll, expect, it } from 'vitest'
import type {
  VerdictJson,
  ViewJson,
} from '../../../packages/agent/src/contract/diagnosis-schemas.ts'
import { warningLastsMs } from '../../../packages/agent/src/daemon/diagnosis/report.ts'
import { createNetwork, installDebian, root, until as waitFor } from '../../support/index.ts'
import { settle } from '../chaos/settle.ts'
import { SUBNET, World } from '../chaos/world/world.ts'
import { Alerts } from './alerts.ts'
import { Operator } from './operator.ts'
import { differences, writePage } from './page.ts'
import { type Line, names, operator, type Scene, scenesIn } from './scenes.ts'

const patienceMs = 75_000
const settledMs = 5_000
/** The default of `tcpTimeoutMs`, and a second for the ping that follows a failed push/pull. */
const dialMs = 11_000

const logs = join(root, '.cache/runbook')
const network = await createNetwork(SUBNET)
const world = new World({ network, names, logs, onEvent: () => {}, onCrash: crashed })
const shell = new Operator(world, logs)
const { api } = world.member(operator)
const scenes = scenesIn(world, (at, command) => shell.run(at, command))
let alerts: Alerts

beforeAll(async () => {
  for (const program of ['prometheus', 'ping']) await installDebian(program)
  await Promise.all(world.members.map((member) => member.start()))
  expect(await settle(world)).toEqual([])
  const targets = world.members.map(({ host }) => `${host}:4001`)
  alerts = new Alerts(targets, api.token)
})

// One test, since each scene starts from the cluster that the last one has repaired.
it("each incident fires its alert, and the commands print what the runbook's transcripts show", {
  timeout: 1_200_000,
}, async ({ skip }) => {
  const outputs = new Map<string, string>()
  let stopped: string | undefined
  for (const name of process.env['SCENES']?.split(',') ?? Object.keys(scenes)) {
    if (!(name in scenes)) throw new Error(`There is no scene ${name}.`)
    try {
      outputs.set(name, await play(scenes[name]))
    } catch (error) {
      if (!(await isOverloaded(scenes[name]))) throw error
      stopped = name
      break
    }
  }
  if (process.env['RECORD'] === '1') writePage(outputs)
  else expect(differences(outputs)).toEqual([])
  skip(stopped !== undefined, `This machine is too slow from "${stopped}" on: members are late.`)
})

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
    const isFound = verdicts?.length === 1 && only?.code === scene.code
    return isFound && only.agree >= (scene.witnesses ?? 0) ? only : undefined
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
  if (scene.lasts === undefined) await recover()
  return told.join('\n')
}

/**
 * A connection that was dialled during a fault can time out after the repair. The doctor then shows
 * that warning as a notice, which must not appear in the next scene's transcript.
 */
async function recover(): Promise<void> {
  await calm()
  await sleep(dialMs)
  const hasNoNotice = async (): Promise<true | undefined> =>
    (await api.json<ViewJson>('/v1/view'))?.notices?.length === 0 ? true : undefined
  await until('the notices have expired', hasNoNotice, warningLastsMs + patienceMs)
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

async function until<Found>(
  what: string,
  find: () => Promise<Found | undefined>,
  timeoutMs = patienceMs,
): Promise<Found> {
  try {
    return await waitFor(what, () => find().catch(() => undefined), timeoutMs)
  } catch (cause) {
    throw new Error(`The doctor says ${JSON.stringify(await look())}`, { cause })
  }
}
