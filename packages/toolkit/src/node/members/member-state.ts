import { Emitter } from '../../common/emitter.ts'
import type { Check } from '../../common/shapes.ts'
import { sizeOf } from '../../common/size.ts'
import { oncePerTurn, sleep } from '../../common/timing.ts'
import type { Clock } from '../../runtime/runtime.ts'
import type { Share } from '../load/memory.ts'

/** One entry of a member's state. An entry without a `value` means that it was removed. */
export interface Entry {
  readonly id: string
  readonly value?: unknown
}

/**
 * A message with the entries that a member has changed. `version` increases by one with each
 * message.
 */
export interface Change {
  /** The instance id. The field has this name on the wire. */
  readonly life: string
  readonly version: number
  readonly entries: readonly Entry[]
}

/** A page of a member's whole state. */
export interface Listing extends Change {
  /** The member's gossip address. */
  readonly address?: string | undefined
  /** The cursor for the next page. The last page has none. */
  readonly next?: string | undefined
}

export interface MemberEntry {
  readonly member: string
  readonly id: string
  readonly value: unknown
}

export interface MemberStateHost {
  readonly clock: Clock
  readonly share: Share
  readonly instanceId: string
  /** Sends the change to the other processes, in order. */
  publish(change: Change): void
  /** Requests a page of a member's state. Resolves with undefined if there is no answer. */
  fetch(member: string, after: string): Promise<Listing | undefined>
  /**
   * Called when a new process has taken the member's name. The host must then report that the old
   * process is gone and that a new one has joined.
   */
  restarted(member: string): void
  /** Called when a complete copy of this member's state has arrived. */
  synced(member: string): void
  addressOf(member: string): string | undefined
  failed(error: unknown): void
  countMalformed(): void
}

type EntryEvent<Value = unknown> = [
  member: string,
  id: string,
  value: Value | undefined,
  former: Value | undefined,
]

class PeerStateCopy {
  instanceId: string | undefined
  version = 0
  readonly entries = new Map<string, unknown>()
  /** The versions of the entries that arrived ahead of their change. */
  readonly ahead = new Map<string, number>()
  isFetching = false
  /** The changes that arrived during a fetch, up to `MAX_BUFFERED`. */
  buffered: Change[] = []
  /** Whether a change may have been missed since the last fetch began. */
  isOutdated = false
  /** True if an entry was dropped for lack of memory, and another fetch is scheduled. */
  isPartial = false
}

const RETRY_MS = 1_000
/** Entries that were dropped for lack of memory are fetched again after this long. */
const PARTIAL_MS = 10_000
/**
 * The memory overhead of an entry, excluding its id. A feature with large values accounts for them
 * itself.
 */
const ENTRY_BYTES = 200
const MAX_BUFFERED = 1_000
/**
 * An entry has at most a little over 8 KiB, so a page of this many entries stays within the 16 MiB
 * limit of a response.
 */
const ENTRIES_PER_PAGE = 1_000
const ENTRIES_PER_CHANGE = 100

/**
 * The state that each process publishes about itself, such as its handlers and its online users.
 * Peers fetch the whole state once, and then apply each change in order. A peer that misses a
 * change fetches the whole state again.
 */
export class MemberState {
  onPublished: ((change: Change) => void) | undefined
  private readonly host: MemberStateHost
  private readonly members = new Map<string, PeerStateCopy>()
  private readonly own = new PeerStateCopy()
  private readonly events: Emitter<EntryEvent>
  private readonly unpublished = new Map<string, Entry>()
  private readonly limits: [prefix: string, hasRoom: (value: unknown) => boolean][] = []
  private readonly publishSoon: () => void
  /**
   * The sorted ids of our own entries, used for paging. The list is rebuilt whenever a first page
   * is requested.
   */
  private sortedIds: string[] = []
  private self = ''
  private hasStopped = false

  constructor(host: MemberStateHost) {
    this.host = host
    this.own.instanceId = host.instanceId
    this.events = new Emitter((error) => host.failed(error))
    this.publishSoon = oncePerTurn(host.clock, () => this.flush())
  }

  start(self: string): void {
    this.self = self
    this.members.set(self, this.own)
  }

  stop(): void {
    this.hasStopped = true
  }

  /** Sets an entry of this process. Undefined removes it. */
  set(id: string, value: unknown): void {
    if (this.own.entries.get(id) === value) return
    this.unpublished.set(id, { id, value })
    this.publishSoon()
    this.store(this.self, this.own, { id, value })
  }

  get(member: string, id: string): unknown {
    return this.members.get(member)?.entries.get(id)
  }

  /** Returns the member's instance id, or undefined until its state has arrived. */
  instanceOf(member: string): string | undefined {
    return this.members.get(member)?.instanceId
  }

  /**
   * Calls the listener when any process, including this one, sets or removes an entry with this
   * prefix. An invalid value is counted as malformed and treated as undefined.
   */
  watch<Value>(
    prefix: string,
    accepts: Check<Value>,
    listener: (...event: EntryEvent<NoInfer<Value>>) => void,
  ): void {
    const accepted = (value: unknown) => (value !== undefined && accepts(value) ? value : undefined)
    this.events.add((member, id, given, givenBefore) => {
      if (!id.startsWith(prefix)) return
      const value = accepted(given)
      const former = accepted(givenBefore)
      if (value !== given) this.host.countMalformed()
      if (value !== former) listener(member, id, value, former)
    })
  }

  /**
   * Adds a memory check for peers' entries with this prefix. A new or larger entry is stored only
   * if `hasRoom` returns true.
   */
  limit(prefix: string, hasRoom: (value: unknown) => boolean): void {
    this.limits.push([prefix, hasRoom])
  }

  /**
   * Lists all members' entries with this prefix. It scans every entry, so call it rarely, for
   * example once when a feature starts to `watch` the prefix.
   */
  list(prefix: string): MemberEntry[] {
    const all: MemberEntry[] = []
    for (const [member, { entries }] of this.members) {
      for (const [id, value] of entries) if (id.startsWith(prefix)) all.push({ member, id, value })
    }
    return all
  }

  /**
   * Returns one page of our own state. Later pages may omit entries that we added after the first
   * page. That is harmless, because we also publish those entries as changes.
   */
  listing(after = ''): Listing {
    this.flush()
    const { version, entries: all } = this.own
    if (after === '') this.sortedIds = [...all.keys()].sort()
    const first = indexAfter(this.sortedIds, after)
    const ids = this.sortedIds.slice(first, first + ENTRIES_PER_PAGE)
    return {
      life: this.host.instanceId,
      version,
      entries: ids.map((id) => ({ id, value: all.get(id) })),
      next: first + ids.length < this.sortedIds.length ? ids.at(-1) : undefined,
      address: this.host.addressOf(this.self),
    }
  }

  present(member: string): void {
    if (this.members.has(member)) return
    this.members.set(member, new PeerStateCopy())
    this.missed(member)
  }

  absent(member: string): void {
    const replica = this.members.get(member)
    if (replica === undefined || replica === this.own) return
    this.members.delete(member)
    for (const id of replica.entries.keys()) this.store(member, replica, { id })
  }

  receive(member: string, change: Change): void {
    const replica = this.members.get(member)
    if (replica === undefined || replica === this.own) return
    if (replica.isFetching && replica.buffered.length < MAX_BUFFERED) {
      replica.buffered.push(change)
    } else if (change.life !== replica.instanceId || change.version > replica.version + 1) {
      this.missed(member)
    } else if (change.version > replica.version) {
      replica.version = change.version
      for (const entry of change.entries) {
        if (change.version < (replica.ahead.get(entry.id) ?? 0)) continue
        replica.ahead.delete(entry.id)
        this.store(member, replica, entry)
      }
    }
  }

  /**
   * Applies some entries of a change that is still on its way. Earlier changes then leave these
   * entries alone.
   */
  receiveAhead(member: string, { life, version, entries }: Change): void {
    const replica = this.members.get(member)
    if (replica?.instanceId !== life || replica.isFetching) return
    for (const entry of entries) {
      const known = replica.ahead.get(entry.id) ?? replica.version
      if (version <= known || replica.ahead.size >= MAX_BUFFERED) continue
      replica.ahead.set(entry.id, version)
      this.store(member, replica, entry)
    }
  }

  /** Fetches the member's state again, because we may have missed some of its changes. */
  missed(member: string): void {
    const replica = this.members.get(member)
    if (replica === undefined || replica === this.own || this.hasStopped) return
    if (replica.isFetching) replica.isOutdated = true
    else void this.refresh(member, replica)
  }

  /** Publishes the pending changes now, instead of at the end of this turn of the event loop. */
  flush(): void {
    const entries = [...this.unpublished.values()]
    this.unpublished.clear()
    if (this.hasStopped) return
    for (let first = 0; first < entries.length; first += ENTRIES_PER_CHANGE) {
      const some = entries.slice(first, first + ENTRIES_PER_CHANGE)
      const change = { life: this.host.instanceId, version: ++this.own.version, entries: some }
      this.host.publish(change)
      this.onPublished?.(change)
    }
  }

  private async refresh(member: string, replica: PeerStateCopy): Promise<void> {
    replica.isFetching = true
    replica.isOutdated = false
    const isComplete = await this.fetchAll(member, replica)
    replica.isFetching = false
    const buffered = replica.buffered.splice(0)
    if (!isComplete) await sleep(this.host.clock, RETRY_MS)
    if (this.members.get(member) !== replica) return
    if (!isComplete || replica.isOutdated) this.missed(member)
    if (isComplete) for (const change of buffered) this.receive(member, change)
  }

  /**
   * Fetches and applies a member's state one page at a time, so that a large state does not block
   * the event loop. Our copy gets the version of the first page, so all changes after that version
   * are applied afterwards. A later page may already include some of them, but applying them again
   * is harmless.
   */
  private async fetchAll(member: string, replica: PeerStateCopy): Promise<boolean> {
    const first = await this.host.fetch(member, '')
    if (first === undefined || this.members.get(member) !== replica) return false
    if (replica.instanceId !== undefined && replica.instanceId !== first.life) {
      // A different process has answered under this name. If it has the same address, the member
      // has restarted. At another address it may be a replacement or a name conflict, so leave that
      // decision to gossip.
      const address = this.host.addressOf(member)
      if ((first.address ?? address) === address) this.host.restarted(member)
      return false
    }
    const removed = new Set(replica.entries.keys())
    for (let page: Listing | undefined = first; ; page = await this.host.fetch(member, page.next)) {
      if (page?.life !== first.life || this.members.get(member) !== replica) return false
      for (const entry of page.entries) {
        removed.delete(entry.id)
        this.store(member, replica, entry)
      }
      if (page.next === undefined) break
    }
    for (const id of removed) this.store(member, replica, { id })
    replica.instanceId = first.life
    replica.version = first.version
    replica.ahead.clear()
    this.host.synced(member)
    return true
  }

  private fetchLater(member: string, replica: PeerStateCopy): void {
    if (replica.isPartial) return
    replica.isPartial = true
    this.host.clock.after(PARTIAL_MS, () => {
      replica.isPartial = false
      this.missed(member)
    })
  }

  private store(member: string, replica: PeerStateCopy, { id, value }: Entry): void {
    const { entries } = replica
    const former = entries.get(id)
    const added = Number(value !== undefined) - Number(former !== undefined)
    const isRefused = ([prefix, hasRoom]: MemberState['limits'][number]): boolean =>
      id.startsWith(prefix) && (added > 0 || sizeOf(value) > sizeOf(former)) && !hasRoom(value)
    if (value !== undefined && replica !== this.own && this.limits.some(isRefused)) {
      this.fetchLater(member, replica)
      return
    }
    this.host.share.add(added * (ENTRY_BYTES + id.length))
    if (value === undefined) entries.delete(id)
    else entries.set(id, value)
    if (value !== former) this.events.emit(member, id, value, former)
  }
}

/** Finds the first id that sorts after the cursor, by binary search. */
function indexAfter(ids: readonly string[], cursor: string): number {
  let [low, high] = [0, ids.length]
  while (low < high) {
    const middle = (low + high) >>> 1
    if (ids[middle] > cursor) high = middle
    else low = middle + 1
  }
  return low
}
