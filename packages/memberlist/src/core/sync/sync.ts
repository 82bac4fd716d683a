import { backoff } from '../../backoff.ts'
import type { Settings } from '../../config.ts'
import { limits } from '../../limits.ts'
import { writePing } from '../../wire/ping.ts'
import type { Span } from '../../wire/span.ts'
import { Writer } from '../../wire/writer.ts'
import type { Effects, KnownMember } from '../effects.ts'
import { isHearsayIncarnation, pushPullIntervalMs } from '../formulas.ts'
import { type PartnerContext, partnersFor } from '../gossip/partners.ts'
import type { Address } from '../packets/source.ts'
import type { Rules } from '../rules.ts'
import type { Members } from '../table/members.ts'
import type { NodeRecord } from '../table/registry.ts'
import { ALIVE } from '../table/state.ts'
import { CatchUp } from './catch-up.ts'
import { RestartCheck } from './restart-check.ts'
import { type Absentee, RollCall } from './roll-call.ts'

interface Cluster extends PartnerContext<KnownMember> {
  readonly settings: Settings
  readonly rules: Rules
  readonly effects: Effects
  readonly members: Members
  readonly now: number
  readonly health: number
  readonly leaving: boolean
  readonly hasLivePeers: boolean
  readonly clusterSize: number
}

interface FailedMember extends Absentee {
  attempts: number
  nextAt: number
}

/** The longest wait between two attempts to reach a failed member, in reconnect intervals. */
const MAX_BACKOFF = 8

/**
 * How many join addresses one attempt tries while we know other members. Successive attempts rotate
 * through the list.
 */
const ADDRESSES_PER_REJOIN = 3

/** The first pause between two join attempts. It doubles with each attempt, up to 5 s. */
const FIRST_PAUSE_MS = 1_000
const joinPauseMs = backoff(FIRST_PAUSE_MS, 5_000)

const NEVER = Number.POSITIVE_INFINITY

/**
 * Schedules push/pulls and reconnection attempts. Gossip delivers most updates. A push/pull repairs
 * what gossip has missed, and finds members that gossip does not reach. One timer serves four
 * schedules:
 *
 * 1. A push/pull with a random live member, every `pushPullIntervalMs`, or less often in a cluster
 *    of more than 32 members.
 * 2. Extra push/pulls without user state, while gossip is congested or many members are joining
 *    (see `CatchUp`).
 * 3. An attempt to reach a failed member, a member that needs verification, or a join address,
 *    every `reconnectIntervalMs`. This happens sooner while we are alone.
 * 4. Once a failed member has answered, one attempt to reach each Go member that failed with it
 *    (see `RollCall`).
 *
 * The schedules have these goals:
 *
 * - Updates that gossip has missed still arrive. Failed members have a separate schedule, or else
 *   half of the push/pulls would be wasted once half of the cluster has failed for good.
 * - A partitioned cluster heals by itself, which Go leaves to the application. We remember failed
 *   members even after the table has forgotten them. We also try the join addresses when no member
 *   has failed, because two halves that were both restarted do not know of each other.
 * - Healing never merges clusters that Go would keep apart. A failed member's address may now
 *   belong to another cluster, so we first ping the member by name. Then we make a normal join,
 *   which the merge delegate on either side can refuse.
 * - While no failed member answers, the whole cluster, whatever its size, makes at most about one
 *   attempt per interval for each, since each member tries with a probability of failed / alive.
 *   Each member also backs off after its own attempts, so a small cluster makes fewer.
 * - Members that start at the same time find each other, even if each first found only itself. A
 *   member that is alone retries after 1, 2 and 4 s, and then every 5 s. Each pause varies by ±50%,
 *   so that members that were refused together do not retry together.
 * - A member that restarts before its failure is detected finds the cluster without any join
 *   address. It joins the member that probes it, shortly after its start (see `RestartCheck`) or
 *   while its own joins find no member.
 * - A forged message has no lasting effect. If an alive message gives a known member an implausibly
 *   high incarnation (see `isPlausible`), we verify that with the member itself. We also do so if a
 *   push/pull lists different contents for the same incarnation.
 *
 * The failed members, the members to verify and the join addresses are each limited to
 * `limits.reconnectTargets`. The newest failed members and join addresses are kept, and a failed
 * member is dropped after `reconnectTimeoutMs`.
 */
export class Sync {
  private readonly core: Cluster
  /** The addresses that the application asked us to join, in the order in which we try them. */
  private joinAddresses: readonly string[] = []
  private readonly failed = new Map<string, FailedMember>()
  /** The members that we contact directly to verify a doubtful report about them, by name. */
  private readonly toVerify = new Map<string, NodeRecord>()
  private readonly catchUp: CatchUp
  private readonly restart: RestartCheck
  private readonly rollCall: RollCall
  private pushPullAt = NEVER
  private hurriedAt = NEVER
  private reconnectAt = NEVER
  /** When the current timer fires. A timer that was set for any other time is ignored. */
  private dueAt = NEVER
  /**
   * The number of join retries scheduled so far. It is reset once we find that we know another live
   * member.
   */
  private joinAttempts = 0
  /**
   * An incoming ping can make us join its sender (see `pingedBy`). This is the earliest time at
   * which we do that.
   */
  private followPingAt = Number.NEGATIVE_INFINITY

  constructor(core: Cluster) {
    this.core = core
    this.catchUp = new CatchUp(core)
    this.restart = new RestartCheck(core)
    this.rollCall = new RollCall(core, this.failed)
  }

  get failedCount(): number {
    return this.failed.size
  }

  start(): void {
    const first = (intervalMs: number): number =>
      intervalMs === 0 ? NEVER : this.core.now + this.core.random('stagger', intervalMs)
    this.pushPullAt = first(this.core.settings.pushPullIntervalMs)
    this.reconnectAt = first(this.reconnectIntervalMs)
    this.restart.start()
    this.arm()
  }

  /**
   * Schedules an extra push/pull, after a twelfth to a quarter of the setting `pushPullIntervalMs`.
   * We need one when gossip is congested, or when `Admission` has had to drop a new member. Does
   * nothing if a push/pull is due within that quarter anyway. The extra one omits the user state,
   * which may be large and can wait for the regular push/pull.
   */
  hurry(): void {
    const { settings, random, now } = this.core
    const longest = Math.floor(settings.pushPullIntervalMs / 4)
    if (longest === 0 || Math.min(this.pushPullAt, this.hurriedAt) <= now + longest) return
    const shortest = Math.floor(longest / 3)
    this.hurriedAt = now + shortest + random('stagger', longest - shortest + 1)
    this.arm()
  }

  /** Records that a peer has accepted the connection for one of our joins. */
  joinSent(): void {
    this.restart.joinSent()
    this.rollCall.joinSent()
  }

  /** Records that one of our push/pulls has succeeded. */
  answered(by: Address, durationMs: number): void {
    this.restart.answered()
    this.catchUp.answered(by, durationMs)
    this.arm()
  }

  memberAdded(): void {
    this.catchUp.memberAdded()
    this.arm()
  }

  remember(addresses: readonly string[]): void {
    const all = new Set([...this.joinAddresses, ...addresses])
    this.joinAddresses = [...all].slice(-limits.reconnectTargets)
  }

  joinTried(isStalled: boolean): void {
    if (!this.isAlone()) return
    const { now, random, settings } = this.core
    // A slow seed may gossip our join before its reply reaches us. Other members then ping us,
    // which would make us join them as well (see `pingedBy`). So ignore pings while that reply may
    // still arrive.
    if (isStalled && this.joinAttempts === 0) this.followPingAt = now + settings.tcpTimeoutMs
    const pauseMs = joinPauseMs(this.joinAttempts++)
    const drawnMs = Math.floor(pauseMs / 2) + random('stagger', pauseMs)
    this.reconnectAt = now + Math.min(drawnMs, this.reconnectIntervalMs || NEVER)
    this.arm()
  }

  /**
   * Handles a ping that is addressed to our name, which shows that its sender lists us as a member.
   * We join the sender if we have just restarted, or if our own joins find no member.
   */
  pingedBy({ host, port }: Address, name: Span): void {
    const { now, members, leaving } = this.core
    if (this.reconnectIntervalMs === 0 || name.length === 0 || now < this.followPingAt) return
    const isSeeking = this.joinAttempts > 0 && this.isAlone()
    const hasRestarted =
      this.restart.isOpen && !leaving && members.find(name.bytes, name.start, name.end) < 0
    if (!isSeeking && !hasRestarted) return
    this.followPingAt = now + FIRST_PAUSE_MS
    this.reconnect({ host, port }, name.view())
  }

  memberFailed(record: NodeRecord, incarnation: number): void {
    if (this.reconnectIntervalMs === 0) return
    const { now } = this.core
    const name = record.name.text
    this.failed.delete(name)
    const absentee = { record, incarnation, failedAt: now, isOnRoll: false }
    this.failed.set(name, { ...absentee, attempts: 0, nextAt: now })
    if (this.failed.size <= limits.reconnectTargets) return
    const [oldest] = this.failed.keys()
    this.failed.delete(oldest)
  }

  /**
   * Whether the member with this name has failed and is still on our list of members to reconnect
   * to. It may already have been removed from the member table.
   */
  hasFailed(name: string): boolean {
    return this.failed.has(name)
  }

  /**
   * Stops trying to reconnect to a failed Go member that has left for good. Does nothing if the
   * member's incarnation shows that it runs hearsay.
   */
  dismiss(name: string): void {
    const member = this.failed.get(name)
    if (member !== undefined && !isHearsayIncarnation(member.incarnation)) this.failed.delete(name)
  }

  forget(name: string, addresses: readonly string[]): void {
    this.failed.delete(name)
    this.joinAddresses = this.joinAddresses.filter((address) => !addresses.includes(address))
  }

  memberIsBackOrLeft(record: NodeRecord): void {
    // Check the size first, because reading `name.text` allocates a string that stays cached.
    const member = this.failed.size > 0 ? this.failed.get(record.name.text) : undefined
    if (member === undefined) return
    this.failed.delete(record.name.text)
    this.rollCall.memberReturned(member)
    this.arm()
  }

  /** Schedules a direct contact with a member, to verify a doubtful report about it. */
  verify(record: NodeRecord): void {
    const hasRoom = this.toVerify.size < limits.reconnectTargets
    if (hasRoom && this.reconnectIntervalMs > 0) this.toVerify.set(record.name.text, record)
  }

  timerFired(dueAt: number): void {
    if (dueAt !== this.dueAt) return
    this.dueAt = NEVER
    const { now, settings, clusterSize } = this.core
    // The timer may have fired a little early.
    const until = Math.max(now, dueAt)
    if (this.pushPullAt <= until) {
      this.pushPullAt = now + pushPullIntervalMs(settings.pushPullIntervalMs, clusterSize)
      this.pushPullWithRandomMember()
    }
    if (this.hurriedAt <= until) {
      this.hurriedAt = NEVER
      this.pushPullWithRandomMember(true)
    }
    if (this.catchUp.dueAt <= until) this.repeat()
    if (this.rollCall.dueAt <= until) this.continueRollCall()
    if (this.reconnectAt <= until) {
      this.reconnectAt = now + (this.reconnectIntervalMs || NEVER)
      this.contactMissingMembers()
    }
    this.arm()
  }

  /**
   * Starts a push/pull with a random live member, preferably one that has answered a probe of ours.
   * The application's `choosePartners` hook can override that choice.
   */
  pushPullWithRandomMember(isMembersOnly = false): void {
    const { members, self } = this.core
    const isAliveOther = (slot: number): boolean => slot !== self && members.state(slot) === ALIVE
    const hasAnswered = (slot: number): boolean =>
      members.roundTripMs(slot) > 0 && isAliveOther(slot)
    if (!partnersFor(this.core, 'push-pull', isAliveOther)(1, drawn)) {
      members.pick('push-pull-target', 1, drawn, hasAnswered)
      if (drawn.length === 0) members.pick('push-pull-target', 1, drawn, isAliveOther)
    }
    for (const slot of drawn) {
      this.core.effects.openStream({
        kind: 'push-pull',
        record: members.record(slot),
        isMembersOnly,
      })
    }
  }

  private repeat(): void {
    const { members, self, effects, leaving } = this.core
    if (!this.catchUp.begin() || leaving) return
    const fits = (slot: number): boolean =>
      slot !== self && members.state(slot) === ALIVE && this.catchUp.mayAsk(members.record(slot))
    if (!partnersFor(this.core, 'push-pull', fits)(1, drawn)) {
      members.pick('push-pull-target', 1, drawn, fits)
    }
    for (const slot of drawn.slice(0, 1)) {
      const record = members.record(slot)
      this.catchUp.asked(record)
      effects.openStream({ kind: 'push-pull', record, isMembersOnly: true })
    }
  }

  private continueRollCall(): void {
    const record = this.rollCall.next()
    if (record !== undefined && !this.core.leaving) this.reconnect(record, record.name.bytes)
  }

  private contactMissingMembers(): void {
    const isAlone = this.isAlone()
    // If reconnecting is turned off, this timer only retries the join of a member that is alone.
    if (this.core.leaving || (!isAlone && this.reconnectIntervalMs === 0)) return
    for (const [name, record] of this.toVerify) {
      this.toVerify.delete(name)
      this.reconnect(record, record.name.bytes)
      break
    }
    if (this.joinAddresses.length > 0 && this.isOurTurn()) {
      const addresses = isAlone ? this.joinAddresses : this.nextAddresses()
      this.core.effects.openStream({ kind: 'rejoin', addresses, isAlone })
    }
    this.contactFailedMember()
  }

  private nextAddresses(): readonly string[] {
    const next = this.joinAddresses.slice(0, ADDRESSES_PER_REJOIN)
    this.joinAddresses = [...this.joinAddresses.slice(next.length), ...next]
    return next
  }

  private contactFailedMember(): void {
    const { now, random, settings } = this.core
    const due: FailedMember[] = []
    for (const [name, member] of this.failed) {
      if (now - member.failedAt > settings.reconnectTimeoutMs) this.failed.delete(name)
      else if (member.nextAt <= now) due.push(member)
    }
    if (due.length === 0 || !this.isOurTurn()) return
    const member = due[random('reconnect-target', due.length)]
    member.attempts++
    const wait = Math.min(2 ** member.attempts - 1, MAX_BACKOFF)
    member.nextAt = now + wait * this.reconnectIntervalMs * 0.9
    this.reconnect(member.record, member.record.name.bytes)
  }

  private isOurTurn(): boolean {
    const others = this.core.members.count(ALIVE) - 1
    if (others <= 0) return true
    return this.core.random('reconnect-target', others) < Math.max(1, this.failed.size)
  }

  /**
   * Whether we know no other live or suspected member, and are not leaving. If the result is false,
   * this also resets the join backoff.
   */
  private isAlone(): boolean {
    const isAlone = !this.core.leaving && !this.core.hasLivePeers
    if (!isAlone) this.joinAttempts = 0
    return isAlone
  }

  private get reconnectIntervalMs(): number {
    return this.core.rules.beyondGo ? this.core.settings.reconnectIntervalMs : 0
  }

  private reconnect(to: Address, name: Uint8Array): void {
    const { members, self, effects } = this.core
    const own = members.record(self)
    const writer = new Writer(128)
    // The TCP connection ties the ack to the ping, so any sequence number will do.
    writePing(writer, 0, name, own.address, own.port, own.name.bytes)
    effects.openStream({ kind: 'reconnect', to, message: writer.take() })
  }

  private arm(): void {
    const { pushPullAt, hurriedAt, catchUp, rollCall, reconnectAt } = this
    const dueAt = Math.min(pushPullAt, hurriedAt, catchUp.dueAt, rollCall.dueAt, reconnectAt)
    if (dueAt === this.dueAt) return
    this.dueAt = dueAt
    this.core.effects.setTimer({ kind: 'sync', dueAt }, Math.max(0, dueAt - this.core.now))
  }
}

const drawn: number[] = []
