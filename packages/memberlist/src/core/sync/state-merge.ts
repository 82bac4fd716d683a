import { AliveView, decodeAlive } from '../../wire/alive.ts'
import { decodePushPullHeader, PushPullHeaderView } from '../../wire/push-pull.ts'
import { Reader } from '../../wire/reader.ts'
import type { RejectionReason } from '../../wire/rejection.ts'
import { Span } from '../../wire/span.ts'
import { splitMeta } from '../../wire/speaks.ts'
import type { Core } from '../core.ts'
import type { Gossip } from '../gossip/gossip.ts'
import type { OwnNews } from '../gossip/own-news.ts'
import type { Source } from '../packets/source.ts'
import { Name, type NodeRecord, recordOf } from '../table/registry.ts'
import { ALIVE, DEAD, LEFT, type State, SUSPECT } from '../table/state.ts'
import { VersionOverlap } from '../table/versions.ts'
import type { AliveMessages } from '../verdicts/alive.ts'
import { declareDead } from '../verdicts/dead.ts'
import { suspectMember } from '../verdicts/suspect.ts'
import { belongsInState } from './state-encoder.ts'

/** @internal One entry of a peer's state, before it is merged. */
export interface PeerEntry {
  readonly record: NodeRecord
  readonly incarnation: number
  readonly state: State
}

/**
 * Merges a peer's side of a push/pull into our table (Go: `mergeRemoteState`, `verifyProtocol`,
 * `mergeState`). It works in steps, so that ten thousand entries do not block the event loop:
 *
 * 1. `verify` checks that every entry can be decoded, and that the protocol versions of both
 *    clusters are compatible.
 * 2. `peers` lists the entries for the application, which may refuse the merge.
 * 3. `apply` merges the entries. An alive entry is handled like an alive message, and a left entry
 *    like the member's own leave message. A dead or suspect entry only starts a suspicion of our
 *    own.
 *
 * Unless gossip is congested, we gossip every change that the merge makes to our table, even while
 * joining. That is how existing members learn of the members that joined after them.
 *
 * No entry is applied before all are verified. The table may change between two steps, which is
 * safe because each entry is compared with the table as it is at that moment.
 */
export class StateMerge {
  failure: RejectionReason | undefined
  /** A readable description of the incompatible versions, if they made the merge fail. */
  detail = ''
  readonly join: boolean
  /** Whether the peer asked us to omit the user state from our reply. */
  readonly isMembersOnly: boolean
  /** The peer's user state, as a range of the bytes that were passed to the constructor. */
  readonly userState = new Span()
  /**
   * The digest of the peer's table. It is nil if the peer sent no digest. Go members never send
   * one.
   */
  readonly digest: Span
  private onApplied: ((node: AliveView) => void) | undefined
  private readonly core: Core
  private readonly alive: AliveMessages
  private readonly gossip: Gossip
  private readonly news: OwnNews
  private readonly source: { host: string; port: number; via: Source['via'] }
  private readonly reader = new Reader()
  private readonly node = new AliveView()
  private readonly overlap = new VersionOverlap()
  private readonly nodes: number
  private readonly firstNode: number
  private verified = 0
  private applied = 0

  /** @param start the offset of the message, after its type byte */
  constructor(
    core: Core,
    alive: AliveMessages,
    gossip: Gossip,
    news: OwnNews,
    bytes: Uint8Array,
    start: number,
    end: number,
    host: string,
  ) {
    this.core = core
    this.alive = alive
    this.gossip = gossip
    this.news = news
    this.source = { host, port: 0, via: 'stream' }
    const header = new PushPullHeaderView()
    this.reader.reset(bytes, start, end)
    if (!decodePushPullHeader(this.reader, header)) this.fail(this.reader.failure ?? 'malformed')
    this.join = header.join
    this.isMembersOnly = header.isMembersOnly
    this.digest = header.digest
    this.nodes = header.nodes
    this.firstNode = this.reader.position
    if (header.userStateLength > end - this.firstNode) this.fail('truncated')
    if (this.failure !== undefined) return
    this.userState.set(bytes, end - header.userStateLength, end)
    this.rewind()
  }

  /**
   * Marks the peer's message as the reply to a push/pull of ours. Call this before `apply`.
   * @param onApplied called for each entry after it was applied
   */
  answersUs(onApplied: ((node: AliveView) => void) | undefined): void {
    this.source.via = 'answer'
    this.onApplied = onApplied
  }

  /**
   * Verifies up to `maxEntries` more entries. Returns true once all are verified or one is invalid.
   */
  verify(maxEntries: number): boolean {
    const until = Math.min(this.nodes, this.verified + maxEntries)
    while (this.failure === undefined && this.verified < until) {
      this.readNode()
      this.overlap.add(this.node.state, this.node.versions)
      this.verified++
    }
    if (this.failure !== undefined) return true
    if (this.verified < this.nodes) return false
    if (this.applied === 0) this.checkVersions()
    return true
  }

  /**
   * Lists the peer's members for the application's merge hook. This allocates objects for each one.
   */
  peers(): PeerEntry[] {
    this.rewind()
    const entries: PeerEntry[] = []
    for (let index = 0; index < this.nodes; index++) {
      this.readNode()
      const { node, address, port, meta, incarnation, state, versions } = this.node
      // The name is not added to the registry, since the entry has not been accepted yet.
      const unknown = new Name(-1, 0, node.copy())
      const record = recordOf(this.core.registry.bytes, unknown, address, port, meta, versions)
      entries.push({ record, incarnation, state: state as State })
    }
    this.rewind()
    return entries
  }

  /** Applies up to `maxEntries` more entries, after `verify`. Returns true once all are applied. */
  apply(now: number, maxEntries: number): boolean {
    this.core.now = now
    if (this.applied === 0) {
      this.rewind()
      this.core.members.expect(Math.min(this.nodes + 1, this.core.settings.maxMembers))
      if (this.join && this.source.via === 'stream' && this.nodes > 1) this.news.joinedByCluster()
    }
    const until = Math.min(this.nodes, this.applied + maxEntries)
    while (this.applied < until && this.failure === undefined) {
      this.readNode()
      this.applyEntry()
      this.onApplied?.(this.node)
      this.applied++
    }
    this.gossip.arm()
    return this.applied === this.nodes || this.failure !== undefined
  }

  /**
   * Whether this process has connected to itself. The reply to a join lists its sender, unless
   * another process holds the sender's name. So if we are the only member listed, we assume that we
   * are the sender.
   *
   * Read this only after `apply`, and only for a join. The reply to any other push/pull often omits
   * its sender.
   */
  get isFromSelf(): boolean {
    const { nodes, node } = this
    const { selfRecord } = this.core
    const isNamedSo = selfRecord.name.equals(node.node)
    return nodes === 1 && isNamedSo && selfRecord.sameAddress(node.address, node.port)
  }

  private applyEntry(): void {
    const { core, node, source } = this
    if (node.state === ALIVE) {
      this.alive.receive(node, source)
      return
    }
    const { bytes, start, end } = node.node
    const slot = core.members.find(bytes, start, end)
    if (slot < 0) {
      if (node.state === SUSPECT && this.isStore) this.alive.receive(node, source)
    } else if (node.state === LEFT) declareDead(core, slot, node.incarnation, node.node, source)
    else if (node.state === DEAD || node.state === SUSPECT) {
      suspectMember(core, slot, node.incarnation, core.selfSpan, source)
    }
  }

  /**
   * Go skips a suspected member that it does not know. A store may hold the only copy of some keys,
   * so a new member lists it until the verdict, and does not conclude that there are no keys.
   */
  private get isStore(): boolean {
    return splitMeta(this.node.meta.view()).speaks?.answersConditions === true
  }

  private checkVersions(): void {
    const { core } = this
    const { members } = core
    members.forEach((slot, record) => {
      if (belongsInState(core, record)) this.overlap.addKnown(members.state(slot), record.versions)
    })
    if (this.overlap.isEmpty) {
      this.detail = this.overlap.describe()
      this.fail('version')
    }
  }

  private readNode(): void {
    if (!decodeAlive(this.reader, this.node)) this.fail(this.reader.failure ?? 'malformed')
  }

  private rewind(): void {
    this.reader.reset(this.reader.bytes, this.firstNode, this.userState.start)
  }

  private fail(reason: RejectionReason): void {
    this.failure ??= reason
  }
}
