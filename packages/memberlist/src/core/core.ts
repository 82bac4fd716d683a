import type { Settings } from '../config.ts'
import { writeAlive } from '../wire/alive.ts'
import { PacketBuilder } from '../wire/packet-builder.ts'
import type { PacketSecurity } from '../wire/packet-security.ts'
import type { RejectionReason } from '../wire/rejection.ts'
import { Span } from '../wire/span.ts'
import { Writer } from '../wire/writer.ts'
import type { Effects, KnownMember } from './effects.ts'
import { retransmitLimit } from './formulas.ts'
import type { ChoosePartners } from './gossip/partners.ts'
import { type BroadcastOutcome, TransmitLimitedQueue } from './gossip/queue.ts'
import type { Address, Source } from './packets/source.ts'
import { AckHandlers } from './probe/ack-handlers.ts'
import type { WatchStreams } from './probe/watch-streams.ts'
import type { Random } from './random.ts'
import { ourRules, type Rules } from './rules.ts'
import { Counters, type ProtocolStats } from './statistics.ts'
import { Sync } from './sync/sync.ts'
import { Members } from './table/members.ts'
import type { Name, NodeRecord, Registry } from './table/registry.ts'
import { Slab } from './table/slab.ts'
import { ALIVE, DEAD, LEFT, SUSPECT } from './table/state.ts'
import { RecentReturns } from './verdicts/recent-returns.ts'
import type { Suspicion } from './verdicts/suspicion.ts'

/** Callbacks into the application, which return at once. */
export interface Hooks {
  /**
   * Go `AliveDelegate`: whether to accept an alive message. `later`: the answer follows by
   * `Engine.aliveJudged`, with the same source. `overload`: too many answers are still open. If it
   * is left out, all are accepted.
   */
  judgeAlive?: (
    record: NodeRecord,
    incarnation: number,
    source: Source,
  ) => 'accept' | 'refuse' | 'later' | 'overload'
  choosePartners?: ChoosePartners<KnownMember>
  /** Go `PingDelegate.AckPayload`. */
  ackPayload?: () => Uint8Array | undefined
  /** Go `Config.DisableTcpPingsForNode`. */
  disableTcpPingsFor?: (name: string) => boolean
  /** Go `Config.CIDRsAllowed`, for an address as text. */
  allowsAddress?: (host: string) => boolean
  /** Whether this is one of the addresses between which the members of this machine move. */
  isOwnHost?: (host: string) => boolean
}

/** What an engine is created with. `resolveSettings` has checked the settings. */
export interface CoreOptions {
  readonly settings: Settings
  /** Read at each use, since keys may be added and removed. */
  readonly security: PacketSecurity
  /** Replaces a port that a peer left out. */
  readonly bindPort: number
  readonly effects: Effects
  readonly random: Random
  readonly registry: Registry
  readonly hooks: Hooks
  /** Without them, only probes find a crash. */
  readonly watchStreams?: WatchStreams | undefined
  /** Only for experiments. Default: `ourRules`. */
  readonly rules?: Rules
}

/** What all parts of the protocol share. The parts are functions and small classes on it. */
export class Core {
  readonly settings: Settings
  readonly security: PacketSecurity
  readonly bindPort: number
  readonly effects: Effects
  readonly random: Random
  readonly registry: Registry
  readonly hooks: Hooks
  readonly rules: Rules
  /** Undefined unless this member watches its neighbours, and lets them watch it. */
  readonly watchStreams: WatchStreams | undefined
  /** How many are being repeated. Bound: `limits.provisionalVerdicts`. */
  provisionalVerdicts = 0
  readonly members: Members
  readonly counters = new Counters()
  /**
   * Local health (Lifeguard, section IV-A): 0 is healthy. With each point our own probes take one
   * interval longer, so that a slow member is slower to suspect others.
   */
  health = 0
  /** News about members: at most one message for each. */
  readonly membership: TransmitLimitedQueue
  readonly userMessages: TransmitLimitedQueue
  /** Shares of packets that a long message in `userMessages` has saved up; see `sender.ts`. */
  savedUserBytes = 0
  /** By slot. Bound: one for each member. */
  readonly suspicions = new Map<number, Suspicion>()
  /** By slot: when the next timer of its suspicions fires, in monotonic ms. */
  readonly suspicionTimers = new Map<number, number>()
  /** The slots of the members that we ping before we believe a verdict on them. */
  readonly checkedVerdicts = new Set<number>()
  readonly recentReturns = new RecentReturns(this)
  readonly sync = new Sync(this)
  readonly ackHandlers: AckHandlers
  readonly builder: PacketBuilder
  /** Scratch space for the next message that is queued. */
  readonly writer = new Writer(512)
  private readonly messages = new Slab()
  /** Our name, in the form that suspect and dead messages need. */
  readonly selfSpan = new Span()
  self = -1
  /** Another process that has our name; see `OwnName`. */
  nameHolder: NodeRecord | undefined
  /** The ping that asks for such a process, and what to do if we receive it ourselves. */
  namePing: { readonly sequence: number; cameBack(): void } | undefined
  /** Monotonic ms of the current call. */
  now = 0
  leaving = false

  constructor(options: CoreOptions) {
    const { settings } = options
    this.settings = settings
    this.security = options.security
    this.bindPort = options.bindPort
    this.effects = options.effects
    this.random = options.random
    this.registry = options.registry
    this.hooks = options.hooks
    this.rules = options.rules ?? ourRules
    const isWatching =
      settings.crashWatch !== false && !settings.disableTcpPings && settings.probeIntervalMs > 0
    this.watchStreams = isWatching && this.rules.beyondGo ? options.watchStreams : undefined
    this.members = new Members(options.registry, options.random)
    this.membership = new TransmitLimitedQueue(settings.maxMembers, Number.MAX_SAFE_INTEGER)
    this.userMessages = new TransmitLimitedQueue(
      settings.maxQueuedBroadcasts,
      settings.maxQueuedBytes,
    )
    this.ackHandlers = new AckHandlers(options.random)
    this.builder = new PacketBuilder(options.security)
  }

  get selfRecord(): NodeRecord {
    return this.members.record(this.self)
  }

  isOurName(name: Span): boolean {
    return this.nameHolder === undefined && this.selfRecord.name.equals(name)
  }

  known(slot: number): KnownMember {
    const { members } = this
    return {
      record: members.record(slot),
      state: members.state(slot),
      incarnation: members.incarnation(slot),
      since: members.since(slot),
      roundTripMs: members.roundTripMs(slot),
      suspicion: this.suspicions.get(slot),
      isSelf: slot === this.self,
    }
  }

  get hasNews(): boolean {
    return this.membership.length + this.userMessages.length > 0
  }

  /** Whether we know of anybody else who may be alive. Suspects count. */
  get hasCompany(): boolean {
    const { members, leaving } = this
    return members.count(ALIVE) + members.count(SUSPECT) > (leaving ? 0 : 1)
  }

  /** The size of the cluster, for what its members share, such as push/pull intervals. */
  get clusterSize(): number {
    return this.rules.beyondGo ? this.members.present : this.members.size
  }

  /** How often each broadcast is sent. Members that failed recently take some of the copies. */
  get transmitLimit(): number {
    return retransmitLimit(this.settings.retransmitMultiplier, this.members.size)
  }

  get statistics(): ProtocolStats {
    const { members, membership, userMessages, counters, health } = this
    return {
      members: {
        alive: members.count(ALIVE),
        suspect: members.count(SUSPECT),
        failed: members.count(DEAD),
        left: members.count(LEFT),
      },
      health,
      queue: {
        membership: membership.length,
        user: userMessages.length,
        userBytes: userMessages.bytes,
        shed: userMessages.shed,
      },
      protocol: { ...counters },
    }
  }

  /** @param from who sent it, or the member that it is about */
  reject(reason: RejectionReason, { host, port }: Address): void {
    this.effects.rejected(reason, host, port)
  }

  changeHealth(delta: number): void {
    const worst = this.settings.awarenessMaxMultiplier - 1
    const score = Math.min(worst, Math.max(0, this.health + delta))
    if (!this.rules.localHealthProbe || score === this.health) return
    this.health = score
    this.effects.emit({ type: 'health', score })
  }

  /** Queues the message in `writer` as news about this member. */
  announce(subject: Name, finished?: (outcome: BroadcastOutcome) => void): void {
    const message = this.messages.copy(this.writer.bytes, 0, this.writer.position)
    this.membership.add(message, subject, finished)
  }

  announceAlive(
    record: NodeRecord,
    incarnation: number,
    finished?: (outcome: BroadcastOutcome) => void,
  ): void {
    const { name, address, port, meta, versionsOnWire } = record
    this.writer.reset()
    writeAlive(this.writer, incarnation, name.bytes, address, port, meta, versionsOnWire)
    this.announce(name, finished)
  }
}
