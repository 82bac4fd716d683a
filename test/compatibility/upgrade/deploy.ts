// A rolling deploy of three processes, with a key and under work.
import { expect } from 'vitest'
import { root, temporaryFolder, untilNone } from '../../support/index.ts'
import { AgentReplica } from './agent-replica.ts'
import { type ApplicationOptions, ApplicationReplica } from './application-replica.ts'
import {
  doubledClaims,
  type Event,
  lostJobs,
  only,
  overlaps,
  silentHoles,
  staleTokens,
  wrongCalls,
  wrongKeys,
} from './history.ts'
import { buildLastRelease } from './release.ts'
import type { Replica } from './replica.ts'

type Version = 'last' | 'head'
type Create = (slot: string, label: string, ...rest: [Event[], string, string[]]) => Replica

interface Rollout {
  readonly to: Version
  readonly slots: string
  /** A new process is ready before the one that it replaces is stopped. */
  readonly surge?: boolean
}

export function applications(options: ApplicationOptions = {}): Create {
  return (slot, label, ...rest) => new ApplicationReplica(`${slot}-${label}`, ...rest, options)
}

export function agents({ hasDisks }: { hasDisks: boolean }): Create {
  const data = hasDisks ? temporaryFolder() : undefined
  return (slot, label, ...rest) => new AgentReplica(`${slot}/${label}`, ...rest, data)
}

export const thereAndBack: Rollout[] = [
  { to: 'head', slots: 'abc' },
  { to: 'last', slots: 'cba' },
]

/** The oldest processes decide claims, so each direction runs oldest first and newest first. */
export const inEveryOrder: Rollout[] = [
  ...thereAndBack,
  { to: 'head', slots: 'abc', surge: true },
  { to: 'last', slots: 'abc', surge: true },
]

/** Starts the slots a, b and c on the last release, rolls them, and checks every promise. */
export async function deploy(create: Create, rollouts: Rollout[]) {
  const checkouts = { head: root, last: await buildLastRelease() }
  const history: Event[] = []
  const running = new Set<Replica>()
  const start = async (slot: string, version: Version) => {
    const join = [...running].map(({ gossip }) => gossip)
    const label = `${version}-${only(history, 'started').length}`
    const replica = create(slot, label, history, checkouts[version], join)
    await replica.start()
    running.add(replica)
  }
  for (const slot of 'abc') await start(slot, 'last')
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
  // The winner of the latest job may not have reported yet.
  await untilNone(() => lostJobs(history))
  await untilNone(() => wrongCalls(history))
  expect([
    ...doubledClaims(history),
    ...overlaps(history, 'singleton'),
    ...overlaps(history, 'locked'),
    ...overlaps(history, 'hosted'),
    ...staleTokens(history, 'locked'),
    ...staleTokens(history, 'hosted'),
  ]).toEqual([])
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
