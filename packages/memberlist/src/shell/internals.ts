import type { Endpoint } from '../transport/transport.ts'
import { UdpTcpTransport } from '../transport/udp-tcp.ts'
import { bytesFromText } from '../wire/text.ts'
import type { JoinOutcome, JoinResult } from './join/join.ts'
import type { FormerMember } from './join/join-rule.ts'
import type { Joiner } from './join/joiner.ts'
import { findMismatch, type Mismatch } from './join/mismatch.ts'
import type { SavedBy } from './join/seeds.ts'
import type { LeaveTask, Leaving } from './leave.ts'
import type { Member } from './member.ts'
import { Messages } from './messaging/messages.ts'
import type { MemberlistNode } from './node.ts'

/**
 * The operations on a member that only hearsay's own packages need, reached as `list.internal`.
 * They are not public API, and may change in any release.
 */
export class MemberlistInternals {
  /** Sends the application's messages. The code that runs this member's links attaches them here. */
  readonly messages: Messages
  private readonly node: MemberlistNode
  private readonly joiner: Joiner
  private readonly leaving: Leaving
  private readonly hasRunningJoin: () => boolean

  constructor(
    node: MemberlistNode,
    joiner: Joiner,
    leaving: Leaving,
    hasRunningJoin: () => boolean,
  ) {
    this.messages = new Messages(node)
    this.node = node
    this.joiner = joiner
    this.leaving = leaving
    this.hasRunningJoin = hasRunningJoin
  }

  /** The sink for warnings about bad arguments. */
  get mistakes(): { warn(text: string): void } {
    return this.node.warnings.mistakes
  }

  /** A warning text with advice, set while other members cannot reach the advertised address. */
  get addressProblem(): string | undefined {
    return this.node.ownAddress.problem
  }

  /** Whether the transport uses a TLS certificate that has expired. */
  get isCertificateExpired(): boolean {
    const { transport } = this.node
    return 'isCertificateExpired' in transport && transport.isCertificateExpired === true
  }

  /** Whether a call of `join` is still running. Retries in the background do not count. */
  get isJoining(): boolean {
    return this.hasRunningJoin()
  }

  /** Whether this member has left or was shut down. */
  get hasStopped(): boolean {
    return this.leaving.hasLeft || this.node.isClosed
  }

  /** Resolves join addresses to endpoints, which is the first step of `join`. Never rejects. */
  resolve(addresses: readonly string[]): Promise<readonly JoinOutcome[]> {
    return this.joiner.resolve(addresses)
  }

  /**
   * Makes one attempt to join addresses that discovery has found. Unlike `join`, it refuses a former
   * member's address if another cluster is there now.
   */
  async joinListed(addresses: readonly string[]): Promise<JoinResult> {
    this.leaving.checkPresent()
    return await this.joiner.join(addresses, { retry: false }, false)
  }

  /**
   * Registers seeds for a caller that joins with `retry: false`. If the member at one of these
   * endpoints leaves or fails within `durationMs`, its endpoint is retried like any other seed.
   */
  addSeeds(found: readonly JoinOutcome[], durationMs: number): void {
    this.joiner.addSeeds(found, durationMs)
  }

  /**
   * Marks these addresses, `NAME/HOST:PORT`, as saved before a restart. The process that answers at
   * such an address must pass the `JoinRule` before it is joined, even by `join`.
   */
  restore(addresses: readonly string[], savedBy: SavedBy): void {
    this.joiner.seeds.restore(addresses, savedBy)
  }

  /**
   * Joins a failed member if it is running at its old address. Resolves with whether it was joined.
   * @throws MemberlistError if no member answers there
   */
  async reconnect(member: FormerMember, timeoutMs: number): Promise<boolean> {
    this.leaving.checkPresent()
    return await this.joiner.reconnect(member, timeoutMs)
  }

  /**
   * Looks for running members that know no other member, such as a seed that has just restarted.
   * It tries the join addresses and the addresses of recently departed members. Never rejects.
   * @param doubted members that are listed as alive, but may have restarted unnoticed
   * @param answerMs how long to wait for the addresses to answer. Default: one second
   */
  search(doubted: readonly Member[] = [], answerMs?: number): Promise<void> {
    return this.joiner.search(doubted, answerMs)
  }

  /** Stops looking for a Go member that has left for good. That member may still join us. */
  dismiss(name: string): void {
    this.joiner.seeds.dismiss(name)
    this.node.engine.dismiss(name)
  }

  /** Looks for proof that a join has failed because of the key or the label. Never rejects. */
  findMismatch(outcome: JoinOutcome): Promise<Mismatch | undefined> {
    return findMismatch(this.node, outcome)
  }

  /** Follows changes of this machine's IP address, for as long as all members are on this machine. */
  roam(): void {
    this.node.roaming.start()
  }

  /** Whether a member answers a ping over TCP, even if it has left. Never rejects. */
  async answersByStream(name: string, timeoutMs: number): Promise<boolean> {
    const { engine, exchanges, isClosed } = this.node
    const record = engine.member(bytesFromText(name))?.record
    if (isClosed || record === undefined) return false
    return await exchanges.ping(record, engine.streamPingFor(record), timeoutMs)
  }

  /**
   * Pings an endpoint, and calls `answered` if any member there replies. The callback must not call
   * methods of this member.
   */
  echo(to: Endpoint, answered: () => void): void {
    const { engine, clock, isClosed } = this.node
    if (isClosed) return
    engine.echo(clock.now(), to, (isAnswered) => {
      if (isAnswered) answered()
    })
  }

  /** Registers a task that runs after the `beforeLeave` tasks, so a store can send their writes. */
  afterLeaveTasks(task: LeaveTask): () => void {
    this.leaving.lastTasks.add(task)
    return () => void this.leaving.lastTasks.delete(task)
  }

  /**
   * Closes the UDP socket before the member's worker thread is terminated without `shutdown`.
   * Node.js aborts the whole process if it terminates a thread that is receiving a UDP packet.
   */
  async closePackets(): Promise<void> {
    const { transport } = this.node
    if (transport instanceof UdpTcpTransport) await transport.closePackets()
  }
}
