// Rolling deploys from the last release to this checkout and back, with a key and under work.
import { expect, it } from 'vitest'
import { root, temporaryFolder, untilNone } from '../support/index.ts'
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

const checkouts = { new: root, old: await buildRelease(LAST_RELEASE) }
const data = temporaryFolder()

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

async function deploy({ create, rollouts }: Deployment, history: Event[]) {
  const running = new Set<Replica>()
  const start = async (slot: string, release: 'old' | 'new') => {
    const join = [...running].map(({ gossip }) => gossip)
    const label = release + only(history, 'started').length
    const replica = create(slot, label, history, checkouts[release], join)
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

it.concurrent.each(Object.keys(deployments))('deploys %s there and back', async (name) => {
  const history: Event[] = []
  await deploy(deployments[name], history)
  expect(doubledClaims(history)).toEqual([])
  expect(doubledSingletons(history)).toEqual([])
})
