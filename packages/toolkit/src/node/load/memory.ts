import { WarningInterval } from '../../common/warning-interval.ts'
import type { Logger } from '../../config/settings.ts'
import type { Clock } from '../../runtime/runtime.ts'
import type { HealthReason } from '../health.ts'

/**
 * The fraction of the heap limit that hearsay may use in total. This budget is divided into shares,
 * one for each purpose.
 */
const TOTAL = 1 / 2
/**
 * The fraction of the heap limit that is guaranteed to each share (each part of the memory budget),
 * however full the other shares are.
 */
const GUARANTEED = 1 / 64
/**
 * We report memory pressure when a share of the memory budget is this full. We also report it when
 * a single topic or handler has used this fraction of its own limit.
 */
const PRESSURE = 0.8
/**
 * Memory pressure is reported for at least this long after a refusal, or after `admit` has seen a
 * topic or handler close to its limit. A short peak could otherwise go unnoticed.
 */
const PRESSURE_MS = 5_000

/**
 * The maximum size of each share of the memory budget, as a fraction of the heap limit. The
 * fractions add up to more than `TOTAL`, because few applications fill several shares at once.
 */
export const memoryShares = {
  /** Calls of this process that wait for their result, and the chunks that stream readers hold. */
  calls: 1 / 8,
  /** Requests that wait for a handler of this process, or are being handled. */
  requests: 1 / 8,
  /** Messages and changes that wait for listeners. */
  messages: 1 / 8,
  /** Messages that this process published recently, kept for peers that are behind. */
  log: 1 / 8,
  /** The topics that this process and the others subscribe to. */
  subscriptions: 5 / 16,
  /**
   * The state that members publish about themselves: presence, handlers and the locations of
   * objects.
   */
  members: 1 / 4,
  maps: 1 / 4,
  limiters: 1 / 4,
  /** Singletons, and the leases that this process holds. */
  leases: 1 / 8,
  /** Open objects. */
  objects: 1 / 16,
  streams: 1 / 8,
  adapters: 1 / 8,
  /** The internal maps that hearsay and its adapters keep, such as the history of job runs. */
  records: 1 / 4,
} as const

export type ShareName = keyof typeof memoryShares

export interface ShareStats {
  readonly bytes: number
  /** The maximum size of this share, if the total budget has room. */
  readonly maxBytes: number
  /** How often something was refused or dropped for lack of room. */
  readonly refused: number
}

/** Statistics on hearsay's memory use in this process. */
export interface MemoryStats {
  readonly bytes: number
  /** The most memory that hearsay may use in total, which is half of the heap limit. */
  readonly maxBytes: number
  readonly shares: Readonly<Record<ShareName, ShareStats>>
}

/** The memory pool that all shares of one node draw from. */
interface Pool {
  /** The free bytes, excluding the part that is guaranteed to each share. */
  bytes: number
  readonly guaranteedBytes: number
  readonly clock: Clock
  refused(share: Share): void
}

/**
 * One part of the memory budget. It counts the estimated size of its data, including buffers
 * outside the JavaScript heap.
 */
export class Share {
  readonly name: ShareName
  readonly maxBytes: number
  bytes = 0
  refused = 0
  /**
   * True once `admit` has been used, which gives each topic or handler its own limit within this
   * share. Warnings then mention that limit.
   */
  hasNames = false
  private readonly pool: Pool
  private readonly meters: { readonly read: () => number; bytes: number }[] = []
  private pressedAt = Number.NEGATIVE_INFINITY
  /**
   * Lets `isUnderPressure` notice that a topic or handler is still close to its own limit. When
   * `admit` sees such a topic, it stores here the size of everything else in the share. `bytes -
   * othersBytes` then estimates the topic's current size. The field is cleared once that estimate
   * is no longer close to the limit.
   */
  private othersBytes: number | undefined

  constructor(name: ShareName, maxBytes: number, pool: Pool) {
    this.name = name
    this.maxBytes = maxBytes
    this.pool = pool
  }

  /**
   * How many more bytes fit in this share now. The shares draw from one pool, so this can shrink
   * when another share grows.
   */
  get room(): number {
    const { pool } = this
    this.measure()
    const available = Math.max(0, pool.bytes) + Math.max(0, pool.guaranteedBytes - this.bytes)
    return Math.max(0, Math.min(this.maxBytes - this.bytes, available))
  }

  get isUnderPressure(): boolean {
    const { room, bytes, othersBytes = bytes } = this
    if (isNearAllowance(bytes - othersBytes, room)) return true
    this.othersBytes = undefined
    return (
      bytes >= PRESSURE * (bytes + room) || this.pool.clock.now() < this.pressedAt + PRESSURE_MS
    )
  }

  /** Reserves the bytes if they fit, and returns whether they did. */
  reserve(bytes: number): boolean {
    if (bytes > this.room) return this.refuse()
    this.add(bytes)
    return true
  }

  /**
   * Reserves bytes for one user of this share, such as a topic or handler, without letting it
   * starve the others. A user may grow only while it holds less than is still free, whatever the
   * size of the reservation. A single busy user therefore stops at about half of the share. A small
   * user still finds room beside many busy ones.
   * @param heldBytes the memory that this user already holds
   */
  admit(bytes: number, heldBytes: number): boolean {
    const { room } = this
    this.hasNames = true
    if (isNearAllowance(heldBytes, room)) {
      this.pressedAt = this.pool.clock.now()
      this.othersBytes = this.bytes - heldBytes
    }
    if (heldBytes >= room) return this.refuse()
    this.add(bytes)
    return true
  }

  /** Adds bytes to this share without checking for room, for data that cannot be refused. */
  add(bytes: number): void {
    const { pool } = this
    const before = Math.max(this.bytes, pool.guaranteedBytes)
    this.bytes += bytes
    pool.bytes -= Math.max(this.bytes, pool.guaranteedBytes) - before
  }

  release(bytes: number): void {
    this.add(-bytes)
  }

  /**
   * Counts a data structure in this share, by calling `read` to get its size. Tracking refuses
   * nothing, so the structure must limit its own growth, for example by checking `room`.
   */
  track(read: () => number): void {
    this.meters.push({ read, bytes: 0 })
  }

  /** Records that something was refused or dropped for lack of room. */
  refuse(): false {
    this.refused++
    this.pressedAt = this.pool.clock.now()
    this.pool.refused(this)
    return false
  }

  /** Reads the sizes of the tracked structures. */
  measure(): void {
    for (const meter of this.meters) {
      const bytes = meter.read()
      this.add(bytes - meter.bytes)
      meter.bytes = bytes
    }
  }
}

/** The memory budget of a node. It is divided into the shares in `memoryShares`. */
export class Memory {
  readonly shares: Readonly<Record<ShareName, Share>>
  private readonly maxBytes: number
  private readonly clock: Clock
  private readonly logger: Logger
  private readonly warnings = new WarningInterval()

  constructor(heapBytes: number, clock: Clock, logger: Logger) {
    const names = Object.keys(memoryShares) as ShareName[]
    const guaranteedBytes = Math.floor(GUARANTEED * heapBytes)
    this.maxBytes = Math.floor(TOTAL * heapBytes)
    this.clock = clock
    this.logger = logger
    const bytes = this.maxBytes - names.length * guaranteedBytes
    const pool = { bytes, guaranteedBytes, clock, refused: (share: Share) => this.warn(share) }
    const create = (name: ShareName): Share =>
      new Share(name, Math.floor(memoryShares[name] * heapBytes), pool)
    this.shares = Object.fromEntries(names.map((name) => [name, create(name)])) as Memory['shares']
  }

  stats(): MemoryStats {
    const all = this.measured()
    const entries = all.map(({ name, bytes, maxBytes, refused }) => [
      name,
      { bytes, maxBytes, refused },
    ])
    return {
      bytes: all.reduce((sum, { bytes }) => sum + bytes, 0),
      maxBytes: this.maxBytes,
      shares: Object.fromEntries(entries) as MemoryStats['shares'],
    }
  }

  reasons(): HealthReason[] {
    const pressed = this.measured().filter((share) => share.isUnderPressure)
    if (pressed.length === 0) return []
    const message = `hearsay is running out of memory for ${pressed.map(describe).join(', ')}. ${ADVICE}`
    return [{ code: 'memory-pressure', message }]
  }

  private measured(): Share[] {
    const all = Object.values(this.shares)
    for (const share of all) share.measure()
    return all
  }

  private warn(share: Share): void {
    if (!this.warnings.admit(this.clock.now())) return
    this.logger.warn(
      `hearsay is out of memory for ${describe(share)}, so it refuses or drops some of that data. ${ADVICE}`,
    )
  }
}

function isNearAllowance(heldBytes: number, room: number): boolean {
  return 2 * heldBytes >= PRESSURE * (heldBytes + room)
}

const ADVICE = 'Reduce the load, add processes, or raise the heap limit with --max-old-space-size.'

function describe({ name, bytes, maxBytes, hasNames }: Share): string {
  const [used, max] = [bytes, maxBytes].map((each) => Math.ceil(each / 2 ** 20))
  return `${name} (${used} of ${max} MiB in use${hasNames ? '; one handler, topic or the like can use half' : ''})`
}
