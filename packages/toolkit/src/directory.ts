import { randomUUID } from 'node:crypto'

/** One thing that a process says about itself. Without a `value`, it takes the entry back. */
export interface Entry {
  readonly id: string
  readonly value?: unknown
}

/** Changed entries of a process. Versions count these messages. */
export interface Change {
  /** Unique for each run of a process. After a restart under the same name it is another one. */
  readonly life: string
  readonly version: number
  readonly entries: readonly Entry[]
}

/** A part of all that a process says about itself, as of that version. */
export interface Listing extends Change {
  /** Its address for gossip. */
  readonly address?: string | undefined
  /** What follows this id comes with the next part. Undefined: that was all. */
  readonly next?: string | undefined
}

/** What a member says about itself. */
export interface Statement {
  readonly member: string
  readonly id: string
  readonly value: unknown
}

export interface DirectoryRoad {
  /** Tells the other processes, in order. */
  tell(change: Change): void
  /** Asks a member for what follows this id in its listing. Undefined if it did not answer. */
  ask(member: string, after: string): Promise<Listing | undefined>
  /** Another process has that name now, so the member has to be reported as gone and as new. */
  restarted(member: string): void
  /** Where gossip has that member. */
  addressOf(member: string): string | undefined
}

/** Called for each entry that was added, changed or removed (`undefined`), also by this process. */
export type EntryListener = (member: string, id: string, value: unknown, former: unknown) => void

interface Known {
  life: string | undefined
  version: number
  readonly entries: Map<string, unknown>
  isAsked: boolean
  /** Changes that were heard while its answer was on the way. Bound: `MAX_EARLY`. */
  early: Change[]
  /** While its answer was on the way, something may have been missed. */
  isOutdated: boolean
}

const nothingSaid = (): Known => ({
  life: undefined,
  version: -1,
  entries: new Map(),
  isAsked: false,
  early: [],
  isOutdated: false,
})

const RETRY_MS = 1_000
const MAX_EARLY = 1_000
/** An answer may have 16 MiB, and an entry somewhat more than 8 KiB. */
const ENTRIES_OF_LISTING = 1_000
/** Keeps messages small enough. */
const ENTRIES_OF_CHANGE = 100

/**
 * What every process says about itself, known to all: what it handles, and who is online there.
 * Each process owns its entries. The others ask for them once and then get each change in order. A
 * process that misses a change asks again.
 */
export class Directory {
  private readonly self: string
  private readonly road: DirectoryRoad
  private readonly listener: EntryListener
  private readonly members = new Map<string, Known>()
  private readonly life = randomUUID()
  private readonly own: Known = { ...nothingSaid(), life: this.life, version: 0 }
  private hasLeft = false
  /** Own changes of this turn. */
  private changed: Map<string, Entry> | undefined

  constructor(self: string, road: DirectoryRoad, listener: EntryListener) {
    this.self = self
    this.road = road
    this.listener = listener
    this.members.set(self, this.own)
  }

  /** Sets an entry of this process. Undefined removes it. */
  set(id: string, value: unknown): void {
    this.take(this.self, this.own, { id, value })
    if (this.changed === undefined) {
      this.changed = new Map()
      setImmediate(() => {
        this.flush()
      })
    }
    this.changed.set(id, { id, value })
  }

  get(member: string, id: string): unknown {
    return this.members.get(member)?.entries.get(id)
  }

  /** All that is said under ids with this prefix. */
  statements(prefix: string): Statement[] {
    const all: Statement[] = []
    for (const [member, { entries }] of this.members) {
      for (const [id, value] of entries) if (id.startsWith(prefix)) all.push({ member, id, value })
    }
    return all
  }

  /** Whether the listings of all present processes are known, except for those that are lost. */
  isComplete(isLost: (member: string) => boolean): boolean {
    return [...this.members].every(([name, { version }]) => version >= 0 || isLost(name))
  }

  listing(after = ''): Listing {
    this.flush()
    const { life } = this
    const { version, entries: all } = this.own
    const ids = [...all.keys()].filter((id) => id > after).sort()
    const some = ids.slice(0, ENTRIES_OF_LISTING)
    const entries = some.map((id) => ({ id, value: all.get(id) }))
    const next = ids.length > some.length ? some.at(-1) : undefined
    return { life, version, entries, next, address: this.road.addressOf(this.self) }
  }

  /** This process has left: nobody is asked any more. */
  end(): void {
    this.hasLeft = true
  }

  /** A member is present: asks for its listing. */
  present(member: string): void {
    if (this.members.has(member)) return
    const known = nothingSaid()
    this.members.set(member, known)
    void this.ask(member, known)
  }

  absent(member: string): void {
    const known = this.members.get(member)
    if (known === undefined || known === this.own) return
    this.members.delete(member)
    for (const id of [...known.entries.keys()]) this.take(member, known, { id })
  }

  heard(member: string, change: Change): void {
    const known = this.members.get(member)
    if (known === undefined || known === this.own) return
    if (known.isAsked && known.early.length < MAX_EARLY) known.early.push(change)
    else this.apply(member, known, change)
  }

  private apply(member: string, known: Known, { life, version, entries }: Change): void {
    if (life === known.life && version <= known.version) return
    if (life !== known.life || version > known.version + 1) {
      void this.ask(member, known)
      return
    }
    known.version = version
    for (const entry of entries) this.take(member, known, entry)
  }

  /** Some changes of this member may be missing. */
  missed(member: string): void {
    const known = this.members.get(member)
    if (known !== undefined && known !== this.own) void this.ask(member, known)
  }

  private flush(): void {
    if (this.changed === undefined) return
    const entries = [...this.changed.values()]
    this.changed = undefined
    for (let first = 0; first < entries.length; first += ENTRIES_OF_CHANGE) {
      this.own.version++
      const some = entries.slice(first, first + ENTRIES_OF_CHANGE)
      this.road.tell({ life: this.life, version: this.own.version, entries: some })
    }
  }

  private async ask(member: string, known: Known): Promise<void> {
    if (known.isAsked) {
      known.isOutdated = true
      return
    }
    known.isAsked = true
    known.isOutdated = false
    const listing = await this.askForAll(member)
    known.isAsked = false
    const early = known.early
    known.early = []
    if (this.members.get(member) !== known) return
    const isOther = known.life !== undefined && listing?.life !== known.life
    // Another process at another address may be a successor or a namesake. Gossip decides that.
    const isElsewhere =
      isOther && listing?.address !== undefined && listing.address !== this.road.addressOf(member)
    if (listing === undefined || isElsewhere) {
      setTimeout(() => {
        if (!this.hasLeft && this.members.get(member) === known) void this.ask(member, known)
      }, RETRY_MS).unref()
      return
    }
    if (known.isOutdated) void this.ask(member, known)
    if (isOther) {
      this.road.restarted(member)
      return
    }
    known.life = listing.life
    known.version = listing.version
    const now = new Set(listing.entries.map(({ id }) => id))
    for (const id of [...known.entries.keys()]) if (!now.has(id)) this.take(member, known, { id })
    for (const entry of listing.entries) this.take(member, known, entry)
    for (const change of early) this.heard(member, change)
  }

  /**
   * All parts, as of the first one's version. What changed since then is heard as well, and does no
   * harm where a later part has it already.
   */
  private async askForAll(member: string): Promise<Listing | undefined> {
    const first = await this.road.ask(member, '')
    const entries = [...(first?.entries ?? [])]
    for (let part = first; part?.next !== undefined; ) {
      part = await this.road.ask(member, part.next)
      if (part?.life !== first?.life) return undefined
      entries.push(...(part?.entries ?? []))
    }
    return first && { ...first, entries }
  }

  private take(member: string, { entries }: Known, { id, value }: Entry): void {
    const former = entries.get(id)
    if (value === undefined) entries.delete(id)
    else entries.set(id, value)
    if (value !== undefined || former !== undefined) this.listener(member, id, value, former)
  }
}
