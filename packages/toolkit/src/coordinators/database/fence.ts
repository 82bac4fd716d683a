import { LONGEST_TIMEOUT_MS } from '@hearsay/memberlist/internal'
import { HearsayError } from '../../common/errors.ts'
import type { Grant } from '../../leases/store/lease-store.ts'

/**
 * Encodes and decodes a lease's `resource`, which holds the data that `fence` needs to find the
 * lease's row.
 */
export class Resources<Row> {
  private readonly prefix: string
  private readonly engine: string
  private readonly isValid: (row: Row) => boolean

  constructor(prefix: string, engine: string, isValid: (row: Row) => boolean) {
    this.prefix = prefix
    this.engine = engine
    this.isValid = isValid
  }

  of(row: Row): string {
    return this.prefix + JSON.stringify(row)
  }

  /** @throws HearsayError ERR_CONFIG */
  rowOf(lease: Grant | undefined): Row {
    if (lease?.resource?.startsWith(this.prefix)) {
      const row = JSON.parse(lease.resource.slice(this.prefix.length)) as Row
      if (this.isValid(row)) return row
    }
    throw fenceNeeds(
      `the lease of a lock or singleton, from a cluster whose coordinator is ${this.engine}`,
    )
  }
}

/**
 * Returns the map through which `fence` reaches the coordinator that granted a lease. Each open
 * database coordinator in this thread registers under an id, and puts that id in its leases'
 * `resource`. The map is global because a bundler may give `fence` and the coordinator separate
 * copies of this module.
 */
export function localWatchers<Watcher>(engine: string): Map<string, Watcher> {
  const shared = globalThis as Record<symbol, Map<string, Watcher> | undefined>
  const key = Symbol.for(`hearsay.fence-watchers.${engine}.1`)
  shared[key] ??= new Map()
  return shared[key]
}

export function fenceNeeds(what: string, cause?: unknown): HearsayError {
  return new HearsayError('ERR_CONFIG', `fence() needs ${what}.`, cause)
}

export function leaseLost(name: string): HearsayError {
  return new HearsayError(
    'ERR_LEASE_LOST',
    `The lease "${name}" is over, and another process may have it. Roll the transaction back.`,
  )
}

export function idleTimeoutOf(given: number | undefined, leaseMs: number): number {
  return Math.min(Math.ceil(given ?? leaseMs), LONGEST_TIMEOUT_MS)
}
