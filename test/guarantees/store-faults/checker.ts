// What must hold. The first five are checked at every member after every step.
//
//   lost       A member keeps each value that it has had, until a client overwrites or deletes it, or
//              it expires. That includes restarts with its own disk, for what it has acknowledged or
//              has had time to store.
//   returned   A member that saw a value go never has it again, for as long as it keeps its data.
//   invented   Every value is one that a client wrote to that key.
//   order      A write beats the version that its member had.
//   doubted    No member has to write a value again that nobody replaced. That would mean that a
//              history is false, and only the count of missed writes has saved the key.
//   behind     Under a memory limit, a member takes each value that is no larger than the one that it
//              replaces. It also catches up with its peers, or says that it is full.
//   early      A member that starts empty has its sources' keys when it says so. See first-copies.ts.
//   start      A store opens on a disk that works, whatever is on it.
//   unequal    Once the faults have ended, all members read the same. With `lost` and `returned`,
//              this spreads what one member kept, or saw deleted, to all. Without memory limits, the
//              members must agree within 150 s, and again two days later.
//
// The checker knows what clients wrote and what members hold. It never reads a replica's
// history. Exceptions are in `EXCUSES`, and each is one that the manual states.
import type { Write } from '../../../packages/kv/src/internal.ts'
import { type Member, type MemberProcess, named } from './member.ts'
import { type ClientWrite, DAY_MS } from './plan.ts'
import type { World } from './world.ts'

/** A working disk has stored what its member has had for this long. */
const STORED_AFTER_MS = 500
/** A disk that failed is tried again after a second. */
const RECOVERY_MS = 2_000
/** A member reads a new peer's clock with its next status request, which it sends every 5 s. */
const CLOCK_READ_AFTER_MS = 6_000
/** A member that has dropped a key learns the deletion's number within two further comparisons. */
const HISTORY_ADDED_AFTER_MS = 10_000

export const EXCUSES = {
  'own clock':
    'a member whose own clock is ahead lets a value expire early, and forgets its version',
  'slow clock': 'a member that cannot know that its clock is behind forgets an expired version',
  'unread clock':
    "a clock is set back before its member has read a new peer's, so it forgets an expired version",
  'new history': 'a member whose clock was wrong has forgotten a deletion',
  'deletion first': 'a doubted key is kept, after a member had its deletion without its value',
  'earlier doubt':
    'a member that still doubts a peer because of another key misses a deletion, and keeps the key',
  'refused deletion':
    'a deletion that the disk refused takes effect later, and a member that is away keeps the key',
  'second hand': 'a member hears of a deletion from a peer that has only just dropped the key',
  'no witness':
    'a doubted key is kept, when all members that had its deletion have lost their data',
  'earlier value':
    'a deleted value beats an earlier one, from a member that never saw it or had a slow clock',
  'evicted early': 'a full member has forgotten the deletion of a value that is under a day old',
  'late fetch':
    'a source fetches a key after a peer has copied it, and then goes away with the last copy',
  'many origins':
    'a full history has forgotten a deletion, or has counted a forgotten write as missed',
} as const

export type Excuse = keyof typeof EXCUSES

export interface Violation {
  readonly kind:
    | 'lost'
    | 'returned'
    | 'invented'
    | 'order'
    | 'doubted'
    | 'behind'
    | 'early'
    | 'start'
    | 'unequal'
    // These are the rules of conditional/checker.ts.
    | 'stale'
    | 'twice'
    | 'written'
    | 'refused'
    | 'starved'
  readonly text: string
}

/** A write of a client. */
interface Written {
  readonly name: string
  readonly key: string
  /** Undefined for a delete. */
  readonly value: string | undefined
  readonly stampMs: number
  readonly expiresAt: number
  /** Sorts as the writes of a key do. */
  version: string
  readonly writer: MemberProcess
  /** The latest version of the key that its member had ever had. */
  readonly after: string
  /** Whether its member's clock was over a day behind, and nobody could show that. */
  readonly isFromSlowClock: boolean
  /** The members that suspected a peer of having lost keys when this write was made. */
  readonly doubters: readonly string[]
  /** Whether it was acknowledged, or has reached another process. Until then it may be undone. */
  isInEffect: boolean
  isRefused: boolean
  /** Whether a member has got a later write of the key without having had this one. */
  isOvertaken?: boolean
  /** When a member first gave it up. */
  goneAt?: number
  /** The member that wrote the value again after it had heard of the deletion at second hand. */
  keptSecondHandBy?: string
}

/** That a member has had a write, and whether it saw it go. Times are the scheduler's `workedMs`. */
interface Sighting {
  at: number
  goneAt?: number | undefined
  /** Whether the member's clock has been wrong since it had the write. */
  isDoubted?: boolean
}

/** What the checker knows about one member. */
class Account {
  readonly sightings = new Map<string, Map<Written, Sighting>>()
  /** What its replica held at the last check, as a whole and by key. */
  sum = Number.NaN
  readonly held = new Map<string, string>()
  /** What it learned from this time on may not be on its disk, unless the disk has recovered. */
  unstoredFrom = Infinity
  failingAt = -Infinity
  /** The values that its clock has let expire early, and that it has not got again. */
  readonly endedEarly = new Set<Written>()
  /** When it gave up each value whose replacement it never had. */
  readonly droppedAt = new Map<Written, number>()
  clockChangedIn: MemberProcess | undefined
  /** When the member last met a peer after having none. */
  metFirstPeerAt = -Infinity

  of(key: string): Map<Written, Sighting> {
    const sightings = this.sightings.get(key) ?? new Map<Written, Sighting>()
    this.sightings.set(key, sightings)
    return sightings
  }
}

export class Checker {
  readonly violations: Violation[] = []
  readonly excuses = new Set<Excuse>()
  private readonly world: World
  private readonly members: readonly Member[]
  private readonly keys: string[]
  private readonly byVersion = new Map<string, Written>()
  private readonly byValue = new Map<string, Written>()
  private readonly accounts = new Map<Member, Account>()
  /** For each origin, when it last wrote, or a member last gave up one of its writes. */
  private readonly origins = new Map<string, number>()
  /** The deletes whose clients still wait. A full disk makes the store write those a second time. */
  private readonly openDeletes = new Set<Written>()
  private hasLostEntries = false
  private count = 0

  constructor(world: World, members: readonly Member[]) {
    this.members = members
    this.world = world
    this.keys = Array.from({ length: world.plan.keys }, (_, index) => `k${index}`)
  }

  /** Makes a client's write, with a value that no other write has. */
  write(
    process: MemberProcess,
    { key, bytes, ttlMs }: ClientWrite,
    send: (value: Uint8Array | undefined) => Promise<readonly string[]>,
  ): void {
    const { member } = process
    const name = `${key}${bytes === undefined ? '-' : '#'}${++this.count}`
    const value = bytes === undefined ? undefined : name.padEnd(bytes)
    const entries = process.driver?.replica.state.entries
    const before = entries?.get(key)
    const answer = send(value === undefined ? undefined : Buffer.from(value))
    const write = entries?.get(key)
    const refused = (error: unknown): void =>
      member.log(`refuses ${name}: ${String((error as { code?: string }).code ?? error)}`)
    if (write === undefined || write === before) {
      answer.catch(refused)
      return
    }
    member.log(`writes ${name}${ttlMs === undefined ? '' : ` for ${ttlMs / 1_000} s`}`)
    const version = versionOf(write)
    const peers = process.driver?.replica.peers
    const isAlone = peers !== undefined && peers.all.length === 0
    const isBehindAlone =
      member.clockAheadMs < 0 && (isAlone || this.accountOf(member).clockChangedIn !== process)
    if (before !== undefined && version <= versionOf(before)) {
      const replaced = this.byVersion.get(key + versionOf(before))
      const hasEndedEarly =
        before.expiresAt > this.world.trueTime ||
        (replaced !== undefined && this.accountOf(member).endedEarly.has(replaced))
      if (hasEndedEarly && !before.hasValue) this.excuse(member, 'own clock')
      else if (isBehindAlone && !before.hasValue) this.excuse(member, 'slow clock')
      else if (this.isBehindUnread(process) && !before.hasValue) this.excuse(member, 'unread clock')
      else this.report('order', `${member.name} wrote ${name} with an older version than it had`)
    }
    const written = {
      name,
      key,
      value,
      version,
      stampMs: write.ms,
      expiresAt: write.expiresAt,
      writer: process,
      after: [...this.accountOf(member).of(key).keys()].reduce(
        (latest, each) => (each.version > latest ? each.version : latest),
        '',
      ),
      isFromSlowClock: isBehindAlone && member.clockAheadMs < -DAY_MS,
      doubters: this.members.filter(doubtsPeer).map((each) => each.name),
      isInEffect: false,
      isRefused: false,
    }
    this.origins.set(write.origin.id, this.now)
    this.byVersion.set(key + version, written)
    if (value !== undefined) this.byValue.set(value, written)
    this.offered(member, [write])
    if (value === undefined) this.openDeletes.add(written)
    const close = (): boolean => this.openDeletes.delete(written)
    answer.then(close, close)
    answer.then(
      (holders) => this.acknowledged(written, holders),
      (error: unknown) => {
        written.isRefused = true
        refused(error)
      },
    )
  }

  /** The member has made or been sent these writes, though it may never hold them. */
  offered(member: Member, writes: readonly Write[]): void {
    for (const write of writes) {
      if (!write.isDelete && write.expiresAt === 0) continue
      const sightings = this.accountOf(member).of(write.key)
      for (const older of this.byValue.values()) {
        if (older.key !== write.key || sightings.has(older)) continue
        older.isOvertaken ||= older.version < versionOf(write)
      }
    }
  }

  nameOf(write: Write): string {
    const original = this.byVersion.get(write.key + versionOf(write))?.name
    return original ?? `${textOf(write.value)?.trim() ?? write.key.replace('\0', '')}(by the store)`
  }

  afterStep(): void {
    for (const member of this.members) {
      const state = member.process?.driver?.replica.state
      if (state === undefined) continue
      const account = this.accountOf(member)
      if (member.disk.failure !== undefined) account.failingAt = this.now
      const sum = state.entries.total + state.tombstones
      if (sum === account.sum) continue
      account.sum = sum
      for (const key of this.keys) this.checkKey(member, key, state.entries.get(key))
    }
  }

  diskFails(member: Member): void {
    const account = this.accountOf(member)
    if (this.now > account.failingAt + RECOVERY_MS)
      account.unstoredFrom = this.now - STORED_AFTER_MS
    account.failingAt = this.now
  }

  stopped(member: Member): void {
    if (member.kind !== 'agent') this.lostData(member)
    const account = this.accountOf(member)
    const hasRecovered = this.now > account.failingAt + RECOVERY_MS
    const storedUntil = hasRecovered ? this.now - STORED_AFTER_MS : account.unstoredFrom
    for (const sightings of account.sightings.values()) {
      for (const [written, sighting] of sightings) {
        if (sighting.at > storedUntil) sightings.delete(written)
        else if ((sighting.goneAt ?? 0) > storedUntil) sighting.goneAt = undefined
      }
    }
    account.sum = Number.NaN
    account.held.clear()
  }

  clockChanged(member: Member): void {
    this.accountOf(member).clockChangedIn = member.process
    for (const sightings of this.accountOf(member).sightings.values()) {
      for (const sighting of sightings.values()) sighting.isDoubted = true
    }
  }

  metFirstPeer(member: Member): void {
    this.accountOf(member).metFirstPeerAt = this.now
  }

  lostData(member: Member): void {
    member.dataLosses++
    this.accountOf(member).sightings.clear()
  }

  losesEntries(member: Member): void {
    this.hasLostEntries = true
    this.lostData(member)
  }

  couldNotStart(member: Member, error: unknown): void {
    if (
      this.now <= this.accountOf(member).failingAt + RECOVERY_MS ||
      member.disk.failure !== undefined
    )
      return
    this.reportAt(member, 'start', `cannot start: ${String(error)}`)
  }

  /** Members that have been in touch for a while, and hold the same, have seen the same deletions. */
  share(from: Member, to: Member): void {
    for (const [key, sightings] of this.accountOf(from).sightings) {
      const known = this.accountOf(to).of(key)
      for (const [written, { goneAt, isDoubted = false }] of sightings) {
        if (goneAt !== undefined && !known.has(written))
          known.set(written, { at: this.now, goneAt: this.now, isDoubted })
      }
    }
  }

  /** The keys that the members read differently. */
  get unequalKeys(): string[] {
    return this.keys.filter((key) => new Set(this.readings(key)).size > 1)
  }

  /** Call it once the members have had time to agree. */
  checkEqual(): void {
    const isExcusable = (value: string | undefined): boolean => {
      const written = this.byValue.get(value ?? '')
      return written === undefined || this.mayBeEvicted(written)
    }
    for (const key of this.unequalKeys) {
      const values = this.readings(key)
      const texts = values.map(
        (value, index) => `${this.members[index].name} reads ${value?.trim() ?? 'nothing'}`,
      )
      if (values.includes(undefined) && values.every(isExcusable)) this.excuses.add('evicted early')
      else this.report('unequal', texts.join(', '))
    }
  }

  /** What the members have not caught up with, although their limits allow it. */
  get lags(): string[] {
    const replicas = this.members.flatMap(({ process }) => process?.driver?.replica ?? [])
    const { trueTime } = this.world
    return replicas.flatMap(({ peers, state }) => {
      const { name } = state.self
      if (!state.isFull && peers.all.some(({ isCaughtUpWith }) => !isCaughtUpWith))
        return `${name} has neither caught up nor says that it is full`
      const isStale = (key: string): boolean =>
        replicas.some((other) => {
          const [ours, theirs] = [state, other.state].map((each) => each.live(key, trueTime))
          return (
            ours !== undefined &&
            theirs?.isLaterThan(ours) === true &&
            theirs.valueBytes <= ours.valueBytes
          )
        })
      return this.keys.filter(isStale).map((key) => `${name} lacks a value of ${key} that fits`)
    })
  }

  checkCaughtUp(): void {
    for (const text of this.lags) this.report('behind', text)
  }

  private readings(key: string): (string | undefined)[] {
    return this.members.map(({ process }) => textOf(process?.store?.read(key)))
  }

  report(kind: Violation['kind'], text: string): void {
    this.world.log(`VIOLATION ${kind}: ${text}`)
    this.violations.push({ kind, text })
  }

  excuse(member: Member, excuse: Excuse): void {
    member.log(`is EXCUSED: ${excuse}`)
    this.excuses.add(excuse)
  }

  private get now(): number {
    return this.world.scheduler.workedMs
  }

  private accountOf(member: Member): Account {
    const known = this.accounts.get(member)
    if (known !== undefined) return known
    const account = new Account()
    this.accounts.set(member, account)
    return account
  }

  private acknowledged(written: Written, holders: readonly string[]): void {
    const { member } = written.writer
    written.isInEffect = true
    this.see(member, written, 0)
    for (const name of holders) {
      // A holder that has lost its data since, or that confirmed for a later write, has no sighting.
      const sighting = this.accountOf(named(this.members, name)).of(written.key).get(written)
      if (sighting !== undefined) sighting.at = 0
    }
  }

  private see(member: Member, written: Written, at: number): void {
    const sightings = this.accountOf(member).of(written.key)
    const sighting = sightings.get(written) ?? { at }
    sighting.at = Math.min(sighting.at, at)
    sightings.set(written, sighting)
    for (const [older, other] of sightings) {
      // An acknowledgement can come so late that the write is forgotten, and an older one is held.
      if (this.accountOf(member).held.get(older.key) === `${older.version}+`) continue
      if (older.version < written.version) other.goneAt = Math.min(other.goneAt ?? at, at)
    }
  }

  private checkKey(member: Member, key: string, write: Write | undefined): void {
    const account = this.accountOf(member)
    const version = write === undefined ? '' : versionOf(write)
    const hasValue = write?.hasValue === true
    const state = hasValue ? `${version}+` : version
    const before = account.held.get(key)
    if (before === state) return
    account.held.set(key, state)
    if (before !== undefined && before !== '') this.gaveUp(key, before.replace('+', ''))
    if (write?.isDelete === true) this.noteSecondAttempt(member, write)
    // A member may write a doubted value again. For its clients, that is still the same write.
    const held = hasValue
      ? this.byValue.get(textOf(write.value) ?? '')
      : this.byVersion.get(key + version)
    if (this.world.isTraced) {
      const isExpired = write !== undefined && !hasValue && !write.isDelete
      member.log(
        `holds ${write === undefined ? `nothing for ${key}` : this.nameOf(write)}${isExpired ? ', expired' : ''}`,
      )
    }
    if (hasValue && held?.key !== key) {
      this.reportAt(member, 'invented', `has a value of ${key} that no client wrote`)
      return
    }
    const sightings = account.of(key)
    if (held !== undefined) {
      if (hasValue) account.endedEarly.delete(held)
      else if (member.clockAheadMs > 0 && this.isExpired(held, member.clockAheadMs))
        account.endedEarly.add(held)
      held.isInEffect ||= held.writer !== member.process
      if (!held.isInEffect) return
      if (version !== held.version) this.judgeRewrite(member, held)
      if (hasValue && sightings.get(held)?.goneAt !== undefined && !this.isExpired(held)) {
        const replaced =
          before?.endsWith('+') === true ? this.byVersion.get(key + before.slice(0, -1)) : undefined
        const rewriter = version === held.version ? undefined : write.origin.name
        this.judgeReturn(member, held, rewriter, replaced)
        sightings.delete(held)
      }
      if (hasValue || held.value === undefined || this.isExpired(held))
        this.see(member, held, this.now)
    }
    for (const [written, sighting] of sightings) {
      const isKept = written === held && hasValue
      if (isKept || written.value === undefined || sighting.goneAt !== undefined) continue
      if (this.isExpired(written) || this.isReplaced(written)) {
        sighting.goneAt = this.now
        if (!this.isWitness(member, written)) account.droppedAt.set(written, this.now)
      } else {
        sightings.delete(written)
        this.judgeLoss(member, written)
      }
    }
  }

  private noteSecondAttempt({ name, process }: Member, write: Write): void {
    const [{ key, origin }, version] = [write, versionOf(write)]
    if (origin.name !== name || this.byVersion.has(key + version)) return
    const written = [...this.openDeletes].findLast(
      (each) => each.writer === process && each.key === key && !each.isInEffect,
    )
    if (written === undefined) return
    written.version = version
    this.byVersion.set(key + version, written)
  }

  /** Whether the process's clock is behind, and it has had no time to read any peer's clock yet. */
  private isBehindUnread({ member, driver }: MemberProcess): boolean {
    return (
      member.clockAheadMs < 0 &&
      this.now < this.accountOf(member).metFirstPeerAt + CLOCK_READ_AFTER_MS &&
      driver?.replica.peers.all.every(({ clockLead }) => clockLead === undefined) === true
    )
  }

  private gaveUp(key: string, version: string): void {
    this.origins.set(version.slice(version.lastIndexOf('.') + 1), this.now)
    const written = this.byVersion.get(key + version)
    if (written !== undefined) written.goneAt ??= this.now
  }

  private judgeRewrite(member: Member, written: Written): void {
    // The doubt may have ended by the time that the last member gets the value back.
    if (this.heardSecondHand(member, written)) written.keptSecondHandBy = member.name
    if (this.hasLostEntries || written.isRefused || this.isReplaced(written)) return
    this.report('doubted', `${member.name} had to write ${written.name} again`)
  }

  /** A history keeps an origin until half as many others as it holds have come after it. */
  private isBeyondHistory({ goneAt = 0 }: Written): boolean {
    const limit = this.world.builds.today.kvLimits.origins
    const later = [...this.origins.values()].filter((at) => at >= goneAt)
    return this.origins.size >= limit && later.length > limit / 2
  }

  private judgeReturn(
    member: Member,
    written: Written,
    rewriter: string | undefined,
    replaced: Written | undefined,
  ): void {
    const sighting = this.accountOf(member).of(written.key).get(written)
    const isRewritten = rewriter !== undefined
    if (sighting?.isDoubted === true || member.clockAheadMs !== 0)
      this.excuse(member, 'new history')
    else if (replaced !== undefined && this.hidesDeletion(replaced, written))
      this.excuse(member, 'earlier value')
    else if (isRewritten && this.isAnyOvertaken(written)) this.excuse(member, 'deletion first')
    else if (isRewritten && !this.hasWitness(written)) this.excuse(member, 'no witness')
    else if (this.isBeyondHistory(written)) this.excuse(member, 'many origins')
    else if (isRewritten && this.hadEarlierDoubt(rewriter, written))
      this.excuse(member, 'earlier doubt')
    else if (isRewritten && this.missedRefusedWrite(rewriter, written))
      this.excuse(member, 'refused deletion')
    else if (isRewritten && written.keptSecondHandBy === rewriter)
      this.excuse(member, 'second hand')
    else this.reportAt(member, 'returned', `has ${written.name} again, which it saw go`)
  }

  private judgeLoss(member: Member, written: Written): void {
    // It can reappear after a failed sync, but its client was told that it had failed.
    if (written.isRefused) return
    const account = this.accountOf(member)
    // The acknowledgement of a write can come after its early end, when the clock is right again.
    if (account.endedEarly.has(written) || this.isExpired(written, member.clockAheadMs))
      this.excuse(member, 'own clock')
    // A write that a full history has forgotten can count as missed, and so explain a lost entry.
    else if (this.hasLostEntries && this.origins.size > this.world.builds.today.kvLimits.origins)
      this.excuse(member, 'many origins')
    else
      this.reportAt(member, 'lost', `has lost ${written.name}, which nobody overwrote or deleted`)
  }

  /** Whether only a full store could have forgotten what replaced this value. */
  private mayBeEvicted({ stampMs }: Written): boolean {
    return this.world.plan.faults.includes('eviction') && this.world.trueTime < stampMs + DAY_MS
  }

  /** Whether the first value is one that the manual lets lose against the second, deleted one. */
  private hidesDeletion(earlier: Written, deleted: Written): boolean {
    const isForgotten =
      this.world.trueTime >= deleted.stampMs + DAY_MS || this.mayBeEvicted(deleted)
    const isUnaware = earlier.after < deleted.version || earlier.isFromSlowClock
    return isForgotten && isUnaware && earlier.version < deleted.version
  }

  /** One value whose deletion came first casts doubt on all that its member holds. */
  private isAnyOvertaken(returned: Written): boolean {
    const held = this.keys.flatMap((key) => this.readings(key))
    return [returned, ...held.flatMap((value) => this.byValue.get(value ?? '') ?? [])].some(
      (written) => written.isOvertaken === true || this.isConcurrent(written),
    )
  }

  /**
   * Whether the rewriter was in doubt before the value was deleted, and the tombstone has expired.
   * The doubt needs a cause: an earlier value of another key, whose deletion came first.
   */
  private hadEarlierDoubt(rewriter: string, { key, version }: Written): boolean {
    const all = [...this.byVersion.values()]
    const index = all.findIndex((each) => each.key === key && each.version > version)
    if (index < 0) return false
    const { doubters, stampMs } = all[index]
    return (
      doubters.includes(rewriter) &&
      this.world.trueTime >= stampMs + DAY_MS &&
      all.slice(0, index).some((each) => each.key !== key && each.isOvertaken === true)
    )
  }

  /**
   * Whether the value was replaced only by writes that a disk had refused, which reappeared and were
   * forgotten again before the rewriter got them.
   */
  private missedRefusedWrite(rewriter: string, written: Written): boolean {
    const later = [...this.byVersion.values()].filter(
      ({ key, version, isInEffect }) =>
        key === written.key && version > written.version && isInEffect,
    )
    return (
      later.length > 0 &&
      later.every(
        ({ isRefused, stampMs }) => isRefused && this.world.trueTime >= stampMs + DAY_MS,
      ) &&
      !this.isWitness(named(this.members, rewriter), written)
    )
  }

  /**
   * Whether the member began to doubt a peer just after that peer had dropped the value, and
   * neither of the two had the write that replaced the value.
   */
  private heardSecondHand(doubter: Member, written: Written): boolean {
    const driver = doubter.process?.driver
    if (driver === undefined || this.isWitness(doubter, written)) return false
    return driver.replica.peers.all.some(({ name, doubtedSince }) => {
      const peer = named(this.members, name)
      const droppedAt = this.accountOf(peer).droppedAt.get(written)
      if (doubtedSince === undefined || droppedAt === undefined) return false
      const doubtedAt = this.now - (driver.instant().now - doubtedSince)
      return doubtedAt >= droppedAt && doubtedAt < droppedAt + HISTORY_ADDED_AFTER_MS
    })
  }

  private hasWitness(written: Written): boolean {
    return this.members.some((member) => this.isWitness(member, written))
  }

  /** Whether the member has had a write that replaced this one. */
  private isWitness(member: Member, { key, version }: Written): boolean {
    return [...this.accountOf(member).of(key).keys()].some((later) => later.version > version)
  }

  /** Whether a later write of the key had been made before this one. */
  private isConcurrent(written: Written): boolean {
    const all = [...this.byVersion.values()]
    return all
      .slice(0, all.indexOf(written))
      .some(({ key, version }) => key === written.key && version > written.version)
  }

  private isExpired({ expiresAt }: Written, aheadMs = 0): boolean {
    // A member that uses the others' time knows it only as exactly as messages are fast.
    return expiresAt > 0 && expiresAt <= this.world.trueTime + aheadMs + this.world.plan.delayMs
  }

  private isReplaced({ key, version }: Written): boolean {
    for (const other of this.byVersion.values()) {
      if (other.key !== key || other.version <= version) continue
      if (other.isInEffect || (other.writer.isAlive && !other.isRefused)) return true
    }
    return false
  }

  private reportAt(member: Member, kind: Violation['kind'], text: string): void {
    this.report(kind, `${member.name} ${text}`)
  }
}

function doubtsPeer({ process }: Member): boolean {
  const peers = process?.driver?.replica.peers
  return peers?.all.some((each) => each.doubtedSince !== undefined) === true
}

const versions = new WeakMap<Write, string>()

function versionOf(write: Write): string {
  const known = versions.get(write)
  if (known !== undefined) return known
  const version = `@${String(write.ms).padStart(15, '0')}.${String(write.counter).padStart(5, '0')}.${write.origin.id}`
  versions.set(write, version)
  return version
}

function textOf(value: Uint8Array | undefined): string | undefined {
  return value && Buffer.from(value).toString()
}
