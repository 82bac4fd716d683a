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
import type { Granted, Replica } from './replica.ts'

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

/** Each direction runs with and without a surge, and the way back in both orders of age. */
export const inEveryOrder: Rollout[] = [
  ...thereAndBack,
  { to: 'head', slots: 'abc', surge: true },
  { to: 'last', slots: 'abc', surge: true },
]

/**
 * Starts the slots a, b and c on the last release, rolls them, and checks every promise.
 * @param changesStore true if the releases use different stores. A rollout's new processes then get
 * no claim or lock until the last old one has ended, and the old claims are lost. In a rollback,
 * the old processes get none either.
 */
export async function deploy(create: Create, rollouts: Rollout[], changesStore = false) {
  const checkouts = { head: root, last: await buildLastRelease() }
  const history: Event[] = []
  const running = new Set<Replica>()
  /** The ids of each store's processes, in the order in which the stores were in use. */
  let stores: string[][] = [[]]
  /** A rollback between stores can run a job twice, so its claims are checked apart from earlier ones. */
  const eras = [stores]
  /** The refusals of claims that the move between the stores explains. */
  const excused = new Set<Event>()
  const start = async (slot: string, version: Version) => {
    const join = [...running].map(({ gossip }) => gossip)
    const label = `${version}-${only(history, 'started').length}`
    const replica = create(slot, label, history, checkouts[version], join)
    stores.at(-1).push(replica.id)
    await replica.start()
    running.add(replica)
  }
  for (const slot of 'abc') await start(slot, 'last')
  await allWork([...running], history, () => 'to all')
  for (const { to, slots, surge } of rollouts) {
    const since = history.length
    if (changesStore && to === 'last') {
      stores = []
      eras.push(stores)
    }
    if (changesStore) stores.push([])
    const whileMixed = (id: string): Granted => {
      if (!changesStore) return 'to all'
      if (to === 'last') return 'to none'
      return stores.at(-1).includes(id) ? 'to others' : 'to all'
    }
    for (const slot of slots) {
      const replaced = [...running].find(({ id }) => id.startsWith(slot))
      if (surge) await start(slot, to)
      running.delete(replaced)
      await replaced.stop()
      if (!surge) await start(slot, to)
      await allWork([...running], history, slot === slots.at(-1) ? () => 'to all' : whileMixed)
    }
    for (const refusal of only(history.slice(since), 'refused')) {
      if (whileMixed(refusal.by) !== 'to all') excused.add(refusal)
    }
    await allHaveTheKeys([...running], history)
  }
  // The winner of the latest job may not have reported yet.
  await untilNone(() => lostJobs(history.filter((event) => !excused.has(event))))
  await untilNone(() => wrongCalls(history))
  expect([
    ...eras.flatMap((era) => {
      const ids = era.flat()
      const events = history.filter(({ by }) => ids.includes(by))
      return doubledClaims(events, era)
    }),
    ...overlaps(history, 'singleton'),
    ...overlaps(history, 'locked'),
    ...overlaps(history, 'hosted'),
    ...staleTokens(history, 'locked'),
    ...staleTokens(history, 'hosted'),
  ]).toEqual([])
}

/** A cluster that does nothing breaks no promise, so every step must show new work. */
async function allWork(replicas: Replica[], history: Event[], grantedAt: (id: string) => Granted) {
  const since = history.length
  const ids = replicas.map(({ id }) => id)
  await untilNone(() =>
    replicas.flatMap((each) => each.missingWork(history.slice(since), ids, grantedAt(each.id))),
  )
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
