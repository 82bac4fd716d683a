// Rolling deploys from the last release to this checkout and back, with a key and under work.
//   npm run upgrade -- [--release BUILT_CHECKOUT] [toolkit] [agents] [diskless]
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { untilNone } from '../until-none.ts'
import { AgentReplica } from './agent-replica.ts'
import { ApplicationReplica } from './application-replica.ts'
import {
  doubledClaims,
  doubledSingletons,
  type Event,
  only,
  silentHoles,
  wrongKeys,
} from './history.ts'
import { buildRelease, LAST_RELEASE } from './release.ts'
import type { Replica } from './replica.ts'

interface Deployment {
  create(slot: string, label: string, ...rest: [Event[], string, string[]]): Replica
  /** With `surge`, a new process is ready before the one that it replaces is stopped. */
  rollouts: { to: 'old' | 'new'; slots: string; surge?: boolean }[]
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { release: { type: 'string' } },
})
const root = resolve(import.meta.dirname, '../..')
const checkouts = { new: root, old: resolve(values.release ?? buildRelease(root, LAST_RELEASE)) }
const data = mkdtempSync(resolve(tmpdir(), 'hearsay-upgrade-'))
process.on('exit', () => rmSync(data, { recursive: true, force: true, maxRetries: 5 }))

const thereAndBack: Deployment['rollouts'] = [
  { to: 'new', slots: 'abc' },
  { to: 'old', slots: 'cba' },
]
const deployments: Record<string, Deployment> = {
  toolkit: {
    create: (slot, label, ...rest) => new ApplicationReplica(`${slot}-${label}`, ...rest),
    // The oldest processes decide claims, so each direction runs oldest first and newest first.
    rollouts: [
      ...thereAndBack,
      { to: 'new', slots: 'abc', surge: true },
      { to: 'old', slots: 'abc', surge: true },
    ],
  },
  agents: {
    create: (slot, label, ...rest) => new AgentReplica(`${slot}/${label}`, ...rest, data),
    rollouts: thereAndBack,
  },
  diskless: {
    create: (slot, label, ...rest) => new AgentReplica(`${slot}/${label}`, ...rest),
    rollouts: thereAndBack,
  },
}

async function deploy({ create, rollouts }: Deployment, history: Event[], all: Replica[]) {
  const running = new Set<Replica>()
  const start = async (slot: string, release: 'old' | 'new') => {
    const join = [...running].map(({ gossip }) => gossip)
    const replica = create(slot, `${release}${all.length}`, history, checkouts[release], join)
    all.push(replica)
    await replica.start()
    running.add(replica)
  }
  for (const slot of 'abc') await start(slot, 'old')
  await allWork([...running], history)
  for (const { to, slots, surge } of rollouts) {
    for (const slot of slots) {
      const replaced = [...running].find(({ id }) => id.startsWith(slot))
      if (surge) await start(slot, to)
      running.delete(replaced)
      await replaced.stop()
      if (!surge) await start(slot, to)
      await allWork([...running], history)
    }
    await allHaveTheKeys([...running], history)
  }
}

/** A cluster that does nothing breaks no promise, so every step must show new work. */
async function allWork(replicas: Replica[], history: Event[]) {
  const since = history.length
  const ids = replicas.map(({ id }) => id)
  await untilNone(() => replicas.flatMap((each) => each.missingWork(history.slice(since), ids)))
  await untilNone(() => silentHoles(history))
}

async function allHaveTheKeys(replicas: Replica[], history: Event[]) {
  const confirmed = [...history]
  for (const replica of replicas) {
    await untilNone(async () => {
      const map = await replica.contents()
      const wrong = wrongKeys([...confirmed, ...only(history, 'deleting')], map)
      return wrong.map((text) => `${text} at ${replica.id}`)
    })
  }
}

for (const name of positionals.length > 0 ? positionals : Object.keys(deployments)) {
  if (!(name in deployments)) throw new Error(`There is no deployment "${name}".`)
  const history: Event[] = []
  const all: Replica[] = []
  const problems: string[] = []
  await deploy(deployments[name], history, all).catch((error) => problems.push(error.message))
  problems.push(...doubledClaims(history).slice(0, 10), ...doubledSingletons(history))
  for (const replica of all) replica.kill()
  const counts = (['started', 'claimed', 'stored', 'heard', 'gap'] as const).map(
    (type) => `${only(history, type).length} ${type}`,
  )
  if (problems.length > 0) {
    for (const { id, log } of all) console.log(`--- ${id}\n${log}`)
    console.log(problems.join('\n'))
    process.exitCode = 1
  }
  console.log(`${problems.length > 0 ? 'failed' : 'passed'}: ${name} (${counts.join(', ')})`)
}
