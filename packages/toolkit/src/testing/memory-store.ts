import type { ClaimRequest, Grant, HeldLease, LeaseRequest } from '../leases/store/lease-store.ts'

interface Row {
  holder: string | undefined
  readonly token: bigint
  expiresAt: number
}

/** How long a process stays listed after its last lookup, as in PostgreSQL. */
const LISTED_MS = 20_000
/** The database's clock when the virtual world begins. */
const EPOCH_MS = Date.UTC(2030, 0, 1)

/** The claims, leases and addresses of one application, as a database would keep them. */
export class MemoryStore {
  private readonly clock: { readonly now: number }
  private readonly rows = new Map<string, Row>()
  private readonly addresses = new Map<object, { address: string; expiresAt: number }>()

  constructor(clock: { readonly now: number }) {
    this.clock = clock
  }

  claim({ name, holder, ttlMs, ageMs }: ClaimRequest): boolean {
    const { now } = this.clock
    const row = this.rows.get(name)
    if (row !== undefined && row.expiresAt > now - ageMs && row.holder !== holder) return false
    const expiresAt = Math.max(now + ttlMs, row?.expiresAt ?? 0)
    this.rows.set(name, { holder, token: 0n, expiresAt })
    return true
  }

  /**
   * Grants a lease if it is free, or if the requester already holds it. A holder that asks again
   * keeps its fencing token. A new token is the time in microseconds, or one more than the previous
   * token if that is larger.
   */
  acquire({ name, holder }: LeaseRequest, leaseMs: number): Grant | undefined {
    const { now } = this.clock
    const row = this.rows.get(name) ?? { holder: undefined, token: 0n, expiresAt: now }
    const isOwn = row.holder === holder
    if (!isOwn && row.expiresAt > now) return undefined
    const byClock = BigInt(Math.floor((EPOCH_MS + now) * 1_000))
    const next = byClock > row.token ? byClock : row.token + 1n
    const token = isOwn ? row.token : next
    this.rows.set(name, { holder, token, expiresAt: now + leaseMs })
    return { token }
  }

  /** Renews a lease, even an expired one, unless another holder has taken it. */
  renew(lease: HeldLease, leaseMs: number): boolean {
    const row = this.rowOf(lease)
    if (row !== undefined) row.expiresAt = this.clock.now + leaseMs
    return row !== undefined
  }

  release(lease: HeldLease): void {
    const row = this.rowOf(lease)
    if (row === undefined) return
    row.holder = undefined
    row.expiresAt = this.clock.now
  }

  isHeld(token: bigint): boolean {
    const { now } = this.clock
    return this.rows.values().some((row) => row.token === token && row.expiresAt > now)
  }

  leasesOf(instanceId: string): string[] {
    const { now } = this.clock
    // The row of a claim has no token.
    return [...this.rows].flatMap(([name, { holder, token, expiresAt }]) =>
      token > 0n && expiresAt > now && holder?.startsWith(instanceId) === true ? name : [],
    )
  }

  /** Registers the process's address, and returns all registered addresses. */
  register(process: object, address: string): string[] {
    const { now } = this.clock
    this.addresses.set(process, { address, expiresAt: now + LISTED_MS })
    const listed = [...this.addresses.values()].filter(({ expiresAt }) => expiresAt > now)
    return [...new Set(listed.map((each) => each.address))]
  }

  withdraw(process: object): void {
    this.addresses.delete(process)
  }

  private rowOf({ name, holder, token }: HeldLease): Row | undefined {
    const row = this.rows.get(name)
    return row?.holder === holder && row.token === token ? row : undefined
  }
}
