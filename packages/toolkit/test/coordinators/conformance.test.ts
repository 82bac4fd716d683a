import { expect, it } from 'vitest'
import { leaseStoreChecks } from '../../src/coordinators/conformance.ts'
import type { LeaseRequest, LeaseStore } from '../../src/leases/store/lease-store.ts'

/** A store in memory, which is correct but for one flaw. */
function fixtureWith(flaw: string) {
  let now = 0
  let token = 0n
  const rows = new Map<string, { holder: string; until: number }>()
  const keyOf = (name: string) => (flaw === 'ignores case' ? name.toLowerCase() : name)
  const holds = ({ name, holder }: LeaseRequest) => rows.get(keyOf(name))?.holder === holder
  const take = (request: LeaseRequest, forMs = 8_000, at = now) => {
    const row = rows.get(keyOf(request.name))
    if (row !== undefined && row.until > at && !holds(request)) return false
    rows.set(keyOf(request.name), { holder: request.holder, until: now + forMs })
    return true
  }
  const grant = () => ({ token: flaw === 'repeats tokens' ? 1n : ++token })
  const store: LeaseStore = {
    leaseMs: 8_000,
    claim: async (claim) =>
      take(claim, claim.ttlMs, flaw === 'ignores age' ? now : now - claim.ageMs),
    acquire: async (requests) => requests.map((each) => (take(each) ? grant() : undefined)),
    renew: async (leases) =>
      leases.map((each) => holds(each) && (flaw === 'never extends' || take(each))),
    release: async (lease) => {
      if (holds(lease) || flaw === 'releases for anybody') rows.delete(keyOf(lease.name))
    },
  }
  const advance = async (ms: number) => {
    now += ms
  }
  return { stores: [store, store], advance, close: () => rows.clear() }
}

it.each([
  ['is correct', /^$/],
  ['ignores case', /any text names a claim.*any text names a lease/],
  ['ignores age', /a delayed claim/],
  ['repeats tokens', /a larger token/],
  ['never extends', /renewals keep a lease/],
  ['releases for anybody', /neither renew nor release/],
])(
  'the conformance checks give the expected result for a store that %s',
  async (flaw, expected) => {
    const failed: string[] = []
    for (const { name, run } of leaseStoreChecks(async () => fixtureWith(flaw))) {
      await run().catch(() => failed.push(name))
    }
    expect(failed.join()).toMatch(expected)
  },
)
