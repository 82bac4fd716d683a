import { checkers } from './checkers/all.ts'
import { DEFAULT_LEASE_MS, type Plan } from './plan.ts'

/** Three calm processes on a LAN. A test overrides only the fields that its situation needs. */
export const plainPlan: Plan = {
  size: 3,
  most: 3,
  minimum: 1,
  store: 'default',
  leasesMs: [DEFAULT_LEASE_MS],
  roundTripMs: 0,
  dnsLagMs: 0,
  dnsOutageMs: 0,
  hasKey: false,
  hasWrongClocks: false,
  keeps: 'nothing',
  checkers: Object.keys(checkers),
  episodes: [{ faults: [] }],
}
