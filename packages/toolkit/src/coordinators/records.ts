import { shown } from '@hearsay/memberlist/internal'
import { HearsayError } from '../common/errors.ts'
import type { LeaseRequest, LeaseStore } from '../leases/store/lease-store.ts'

export type BatchingStore = LeaseStore & { releaseAll: NonNullable<LeaseStore['releaseAll']> }

/**
 * Longer claims are shortened to a thousand years, which the date types of all supported databases
 * can hold.
 */
export const LONGEST_CLAIM_MS = 1_000 * 365 * 86_400_000

/**
 * Escapes backslashes and everything that is not printable ASCII, and keeps different names
 * different. Databases reject or change NUL, lone surrogates, and characters that their encoding
 * lacks.
 */
export function storedName(name: string): string {
  return name.replace(/[^ -~]|\\/g, (unit) => {
    return `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`
  })
}

/** Wraps a database's store, which then gets only escaped names and claims of a limited length. */
export function storable(store: BatchingStore): LeaseStore {
  return {
    leaseMs: store.leaseMs,
    claim: (request, signal) =>
      store.claim({ ...stored(request), ttlMs: Math.min(request.ttlMs, LONGEST_CLAIM_MS) }, signal),
    acquire: (requests, signal) => store.acquire(requests.map(stored), signal),
    renew: (leases, signal) => store.renew(leases.map(stored), signal),
    release: (lease, signal) => store.release(stored(lease), signal),
    releaseAll: (leases, signal) => store.releaseAll(leases.map(stored), signal),
  }
}

function stored<Request extends LeaseRequest>(request: Request): Request {
  return { ...request, name: storedName(request.name), holder: storedName(request.holder) }
}

export function checkLeaseMs(leaseMs: number | undefined): void {
  if (leaseMs === undefined) return
  if (Number.isInteger(leaseMs) && leaseMs >= 1_000 && leaseMs <= 3_600_000) return
  throw new HearsayError(
    'ERR_CONFIG',
    `leaseMs must be a whole number from 1000 to 3600000, not: ${shown(leaseMs)}`,
  )
}
