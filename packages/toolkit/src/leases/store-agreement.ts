import { every, oncePerTurn, sleep } from '../common/timing.ts'
import { type HealthReason, listNames } from '../node/health.ts'
import type { ClusterNode } from '../node/node.ts'
import type { CancelTimer } from '../runtime/runtime.ts'
import { attempt } from './attempt.ts'
import type { StoreRecord, StoreRegistry } from './coordinator.ts'

/** The entry of the member state that holds an `Announcement`. It is part of the wire. */
const IDENTITY = 'store-identity'
const TICK_MS = 1_000
/** The record is read again, because tables can be emptied or restored under a running process. */
const REFRESH_MS = 60_000
const REFRESH_IN_CONFLICT_MS = 5_000
/** Processes that learn their store at the same moment get this long to hear of each other's. */
const ANNOUNCE_MS = 250

interface Announcement {
  readonly id: string
  readonly location: string
  /** The process wins nothing, because others were there first with another store. */
  readonly yields: boolean
}

interface Announcer extends Announcement {
  readonly name: string
  readonly rank: number
}

/** A process with another store may have run the job, so asking again later is not safe. */
export class OtherStoreError extends Error {}

/**
 * Keeps the coordinator's record of this application, and compares it with those of the other
 * processes. If the stores differ, only the one that was in use first decides.
 */
export class StoreAgreement {
  record: StoreRecord | undefined
  readonly stop: CancelTimer
  private readonly node: ClusterNode
  private readonly registry: StoreRegistry
  private own: Announcement | undefined
  private strangers: readonly Announcer[] = []
  private yieldedAt = Number.NEGATIVE_INFINITY
  private readAt = Number.NEGATIVE_INFINITY
  private reading: Promise<void> | undefined
  private writing: Promise<void> | undefined
  private isAnnounced = false

  constructor(node: ClusterNode, registry: StoreRegistry) {
    this.node = node
    this.registry = registry
    const compare = oncePerTurn(node.clock, () => this.compare())
    node.state.watch(IDENTITY, compare)
    node.view.changes.add(() => this.compare())
    this.stop = every(node.clock, TICK_MS, () => this.refresh())
  }

  /** Reads the record if that is due. */
  refresh(): void {
    const { clock, phase, isStarted } = this.node
    // Another process may establish the store while this one waits for its peers.
    const isAwaited = !this.isAnnounced || (phase === 'joining' && !this.record?.isEstablished)
    const intervalMs = this.strangers.length > 0 ? REFRESH_IN_CONFLICT_MS : REFRESH_MS
    if (!isStarted || (!isAwaited && clock.now() < this.readAt + intervalMs)) return
    this.read().catch(() => undefined)
  }

  /** Resolves when the store is known and announced, and rejects if it does not answer. */
  async identify(): Promise<void> {
    if (!this.isAnnounced) await this.read()
  }

  /** @throws OtherStoreError if another store was deciding at any moment of this past period */
  check(periodMs: number): void {
    if (this.own?.yields) throw new OtherStoreError(this.describe(this.own))
    if (this.node.clock.now() - periodMs > this.yieldedAt) return
    throw new OtherStoreError('Processes with another store were deciding a moment ago.')
  }

  /** It never rejects. A write that fails is repeated by the next call. */
  async setEstablished(isEstablished: boolean): Promise<void> {
    const { record, registry, node } = this
    if (record === undefined || record.isEstablished === isEstablished) return
    const write = async (): Promise<void> => {
      await attempt(node.clock, (signal) => registry.setEstablished(isEstablished, signal))
      this.record &&= { ...this.record, isEstablished }
    }
    this.writing ??= write()
      .catch(() => undefined)
      .finally(() => (this.writing = undefined))
    await this.writing
  }

  reasons(): HealthReason[] {
    if (this.own === undefined || this.strangers.length === 0) return []
    return [{ code: 'coordinator-differs', message: this.describe(this.own) }]
  }

  private read(): Promise<void> {
    const { node } = this
    const read = async (): Promise<void> => {
      this.readAt = node.clock.now()
      this.record = await attempt(node.clock, (signal) => this.registry.read(signal))
      this.compare()
      node.changed.notify()
      if (!this.isAnnounced && node.phase !== 'joining' && node.membership.peers.length > 0) {
        await sleep(node.clock, ANNOUNCE_MS)
      }
      this.isAnnounced = true
    }
    this.reading ??= read().finally(() => (this.reading = undefined))
    return this.reading
  }

  private compare(): void {
    const { node, record, own: former } = this
    if (record === undefined) return
    const { id, location } = record
    const others = node.membership.peers.flatMap(({ name }) => {
      const announced = node.state.get(name, IDENTITY)
      return isAnnouncement(announced) ? this.announcer(name, announced) : []
    })
    const self = this.announcer(node.self.name, { id, location, yields: former?.yields ?? true })
    const yields = [self, ...others].sort(byPrecedence)[0].id !== id
    const own = { id, location, yields }
    const hadStrangers = this.strangers.length > 0
    this.strangers = others.filter((each) => each.id !== id)
    if (former?.yields) this.yieldedAt = node.clock.now()
    if (former?.id !== id || former.yields !== yields) {
      this.own = own
      node.state.set(IDENTITY, own)
    }
    if (hadStrangers || this.strangers.length === 0) return
    node.logger.warn(this.describe(own))
    // It may be our own record that is out of date.
    this.read().catch(() => undefined)
  }

  private announcer(name: string, announcement: Announcement): Announcer {
    const rank = this.node.view.standingOf(name)?.rank ?? Number.MAX_SAFE_INTEGER
    return { ...announcement, name, rank }
  }

  private describe(own: Announcement): string {
    const [first] = this.strangers
    const names = this.strangers.filter(({ id }) => id === first.id).map(({ name }) => name)
    const text = ({ location, id }: Announcement): string => `${location} (store ${id})`
    const outcome = own.yields ? 'this process wins' : 'they win'
    return `This process uses ${text(own)}, unlike ${listNames(names)} with ${text(first)}, so ${outcome} no claim, singleton or lock. Give all processes the same database and schema, or the same namespace.`
  }
}

/** A store that is deciding keeps doing so through a deploy, however old the other processes are. */
function byPrecedence(one: Announcer, other: Announcer): number {
  const byYielding = Number(one.yields) - Number(other.yields)
  return byYielding || one.rank - other.rank || (one.id < other.id ? -1 : 1)
}

function isAnnouncement(value: unknown): value is Announcement {
  const { id, location, yields } = (value ?? {}) as Partial<Announcement>
  return typeof id === 'string' && typeof location === 'string' && typeof yields === 'boolean'
}
