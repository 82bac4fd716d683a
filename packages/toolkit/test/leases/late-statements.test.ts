import { expect, it } from 'vitest'
import type { Cluster, Coordinator, HeldLease, Lease, LeaseRequest } from '../../src/index.ts'
import type { Deployment } from '../../src/testing/deployment.ts'
import { deploy, untilAborted } from './support.ts'

/**
 * `late`: it fails now, and reaches the store later. `unanswered`: it fails after its effect.
 * `refused`: a request finds the name locked by another statement.
 */
type Fate = 'late' | 'unanswered' | 'refused' | undefined

/** A store as the manual allows it. A holder that asks again keeps its token, or gets a new one. */
function storeIn(world: Deployment, keepsToken: boolean) {
  const rows = new Map<string, { holder: string; token: bigint; until: number }>()
  const late: (() => unknown)[] = []
  let lastToken = 0n
  const take = ({ name, holder }: LeaseRequest) => {
    const row = rows.get(name)
    if (row !== undefined && row.holder !== holder && row.until > world.now) return undefined
    const token = keepsToken && row?.holder === holder ? row.token : ++lastToken
    rows.set(name, { holder, token, until: world.now + 8_000 })
    return { token }
  }
  const extend = ({ name, token }: HeldLease, ms: number) => {
    const row = rows.get(name)
    if (row?.token === token) row.until = world.now + ms
    return row?.token === token
  }
  const coordinator = (fateOf: (kind: string) => Fate = () => undefined): Coordinator => {
    const query = async <Result>(kind: string, run: () => Result) => {
      const fate = fateOf(kind)
      await world.advance(1)
      if (fate === 'refused') return [undefined] as Result
      if (fate === 'late') late.push(run)
      if (fate === 'unanswered') run()
      if (fate !== undefined) throw new Error('The connection broke.')
      return run()
    }
    const leases = {
      leaseMs: 8_000,
      claim: async () => true,
      acquire: (all: readonly LeaseRequest[]) => query('acquire', () => all.map(take)),
      renew: (all: readonly HeldLease[]) => query('renew', () => all.map((x) => extend(x, 8_000))),
      release: (lease: HeldLease) => query('release', () => void extend(lease, 0)),
    }
    const discovery = { description: 'the store', lookup: async () => [] }
    return {
      name: 'the store',
      connect: async () => ({ leases, discovery, close: async () => {} }),
    }
  }
  return { coordinator, late, rows }
}

const kinds: Record<string, (cluster: Cluster, work: (lease: Lease) => unknown) => unknown> = {
  lock: (cluster, work) => cluster.lock('x', work).catch(() => undefined),
  singleton: (cluster, work) => cluster.singleton('x', work),
  object: (cluster, work) => {
    const open = (_id: string, lease: Lease) => ({ running: work(lease) })
    return cluster.objects('x', { open }).locate('1')
  },
}

const cases = Object.keys(kinds).flatMap((kind) =>
  (['late', 'unanswered'] as const).flatMap((fate) =>
    [true, false].map((keepsToken) => ({ kind, fate, keepsToken })),
  ),
)

it.each(cases)(
  'a $kind starts promptly and keeps its lease even if an earlier request to the lease store was $fate (store keeps the token: $keepsToken)',
  { tags: 'slow' },
  async ({ kind, fate, keepsToken }) => {
    const { world } = await deploy(0)
    const store = storeIn(world, keepsToken)
    const fates: Fate[] = [fate]
    const { cluster } = await world.join({ coordinator: store.coordinator(() => fates.shift()) })
    const leases: Lease[] = []
    kinds[kind](cluster, (lease) => leases.push(lease) && untilAborted(lease))
    await world.advance(1_000)
    const before = structuredClone(store.rows)
    for (const run of store.late) run()
    expect(store.rows).toEqual(before)
    await world.advance(10_000)
    expect(leases.map(({ signal }) => signal.aborted)).toEqual([false])
  },
)

it('a release that reaches the store late does not free the lock after the same process has acquired it again', {
  tags: 'slow',
}, async () => {
  const { world } = await deploy(0)
  const store = storeIn(world, true)
  let isRefused = false
  const stalls = () => (isRefused ? 'refused' : undefined)
  const breaks = (kind: string) => (kind === 'release' ? 'late' : undefined)
  const holder = await world.join({ coordinator: store.coordinator() })
  const first = await world.join({ coordinator: store.coordinator(stalls) })
  const second = await world.join({ coordinator: store.coordinator(breaks) })
  const script = await world.join({ coordinator: store.coordinator(), join: [] })
  const started: string[] = []
  const wait = ({ cluster, name }: typeof holder) =>
    cluster.lock('x', (lease) => started.push(name) && untilAborted(lease)).catch(() => undefined)
  void holder.cluster.lock('x', () => world.advance(2_000))
  await world.advance(100)
  void wait(first)
  await world.advance(100)
  void wait(second)
  await world.advance(1_700)
  isRefused = true
  while (started.length === 0) await world.advance(10)
  expect([started, store.late.length > 0]).toEqual([[second.name], true])
  for (const run of store.late) run()
  void wait(script)
  await world.advance(10_000)
  expect(started).toEqual([second.name])
})
