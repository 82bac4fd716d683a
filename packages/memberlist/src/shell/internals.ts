import { isGone } from '../core/index.ts'
import type { Endpoint, Transport } from '../transport/transport.ts'
import { UdpTcpTransport } from '../transport/udp-tcp.ts'
import { bytesFromText } from '../wire/text.ts'
import type { JoinOutcome, JoinResult } from './join/join.ts'
import type { FormerMember } from './join/join-rule.ts'
import type { Joiner } from './join/joiner.ts'
import { findMismatch, type Mismatch } from './join/mismatch.ts'
import { type SavedBy, SEED_INTERVAL_MS } from './join/seeds.ts'
import type { Leaving } from './leave.ts'
import type { Member } from './member.ts'
import { Messages } from './messaging/messages.ts'
import type { UnfinishedWork } from './messaging/unfinished.ts'
import type { MemberlistNode } from './node.ts'
import type { SharedLinks } from './requests/shared-links.ts'

/**
 * The operations on a member that only hearsay's own packages need, reached as `list.internal`.
 * They are not public API, and may change in any release.
 */
export interface MemberlistInternals {
  /**
   * Sends the application's messages. Code that opens links for this member attaches them to this
   * object, so that reliable messages can use them.
   */
  readonly messages: Messages
  readonly transport: Transport
  /** The member's links. The first `MemberLinks.open` sets them, and `shutdown` closes them. */
  links?: SharedLinks
  /** The attached store of `@hearsay/kv`. It is kept here, since a hot reload loads that anew. */
  store?: AsyncDisposable | undefined
  /** The work that `leave` waits for. */
  readonly unfinished: UnfinishedWork
  /**
   * Called with the name of a failed member whose end our own crash watch has seen, possibly before
   * the event `fail`. A listener must not call methods of this member.
   */
  readonly crashListeners: Set<(name: string) => void>
  /** Warns that a callback has failed. */
  callbackFailed(what: string, error: unknown): void
  /**
   * A warning message with advice. It is set when a test shows that a peer cannot reach our
   * advertised address, and cleared when a peer does reach it.
   */
  readonly addressProblem: string | undefined
  /** Whether the transport uses a TLS certificate that has expired. */
  readonly isCertificateExpired: boolean
  /** Whether a call of `join` is still running. Retries in the background do not count. */
  readonly isJoining: boolean
  /** The longest interval at which members try the address of a seed that they expect to restart. */
  readonly seedIntervalMs: number
  /** Whether this member has left or was shut down. */
  readonly hasStopped: boolean
  /** Resolves join addresses to endpoints, which is the first step of `join`. Never rejects. */
  resolve(addresses: readonly string[]): Promise<readonly JoinOutcome[]>
  /**
   * Like `resolve`, but with one promise for each address, so that a slow name does not hold up the
   * others. Overlapping calls share the lookups that are in progress.
   */
  resolveEach(addresses: readonly string[]): Promise<readonly JoinOutcome[]>[]
  /**
   * Makes one attempt to join addresses that discovery has found. Unlike `join`, it may refuse a
   * former member's address if another cluster is there now. See `JoinRule`.
   */
  joinListed(addresses: readonly string[]): Promise<JoinResult>
  /**
   * Registers resolved join addresses (seeds) for a caller that joins with `retry: false`. If the
   * member at one of these endpoints leaves or fails, we try to join that endpoint again. The
   * registration and the retries end after `durationMs`.
   */
  addSeeds(found: readonly JoinOutcome[], durationMs: number): void
  /**
   * Marks these addresses, `NAME/HOST:PORT`, as saved before a restart. The process that answers at
   * such an address must pass the `JoinRule` before it is joined, even by `join`. An endpoint that
   * is also a seed (a resolved join address) is treated as a seed instead.
   */
  restore(addresses: readonly string[], savedBy: SavedBy): void
  /**
   * Joins the process at a failed member's old address, if `JoinRule` finds that it belongs to our
   * cluster. Resolves with whether it was joined.
   * @throws MemberlistError if no member answers there
   */
  reconnect(member: FormerMember, timeoutMs: number): Promise<boolean>
  /**
   * Looks for running members that know no other member, such as a seed that has just restarted.
   * It tries the join addresses and the addresses of recently departed members. Never rejects.
   * @param doubted members that are listed as alive, but may have restarted unnoticed
   * @param answerMs how long to wait for the addresses to answer. Default: one second
   */
  search(doubted?: readonly Member[], answerMs?: number): Promise<void>
  /**
   * Stops trying to reconnect to a Go member that has left for good. That member may still join us.
   */
  dismiss(name: string): void
  /**
   * Stops looking for a member that is gone for good. That member may still join us. It does nothing
   * while the member runs.
   * @param mayDrop decides about each join address that leads only to this member
   * @returns the addresses that we no longer try
   */
  forget(name: string, mayDrop: (address: string) => boolean): string[]
  /** Looks for proof that a join has failed because of the key or the label. Never rejects. */
  findMismatch(outcome: JoinOutcome): Promise<Mismatch | undefined>
  /**
   * Makes the advertised address follow changes of this machine's IP address, for as long as all
   * members are on this machine. It does nothing if `bind` or `advertise` names a specific host.
   */
  roam(): void
  /** Whether a member answers a ping over TCP, even if it has left. Never rejects. */
  answersByStream(name: string, timeoutMs: number): Promise<boolean>
  /**
   * Pings an endpoint, and calls `answered` if any member there replies. The callback must not call
   * methods of this member.
   */
  echo(to: Endpoint, answered: () => void): void
  /**
   * Registers a task that runs after the `beforeLeave` tasks, so that a store can send the writes
   * which those tasks have made.
   */
  afterLeaveTasks(task: (timeoutMs: number) => Promise<unknown>): () => void
  /**
   * Closes the UDP socket before the member's worker thread is terminated without `shutdown`.
   * Node.js aborts the whole process if it terminates a thread that is receiving a UDP packet.
   */
  closePackets(): Promise<void>
}

/**
 * Creates `list.internal`. This is not a class, because the constructor's parameters would put
 * private types into the published type declarations.
 */
export function createInternals(
  node: MemberlistNode,
  joiner: Joiner,
  leaving: Leaving,
  hasRunningJoin: () => boolean,
): MemberlistInternals {
  const internals: MemberlistInternals = {
    messages: new Messages(node),
    transport: node.transport,
    unfinished: node.unfinished,
    crashListeners: node.crashListeners,
    callbackFailed: (what, error) => node.warnings.callbackFailed(what, error),
    get addressProblem() {
      return node.ownAddress.problem
    },
    get isCertificateExpired() {
      const { transport } = node
      return 'isCertificateExpired' in transport && transport.isCertificateExpired === true
    },
    get isJoining() {
      return hasRunningJoin()
    },
    seedIntervalMs: SEED_INTERVAL_MS,
    get hasStopped() {
      return leaving.hasLeft || node.isClosed
    },
    resolve: (addresses) => joiner.resolve(addresses),
    resolveEach: (addresses) => joiner.resolveEach(addresses),
    async joinListed(addresses) {
      leaving.checkPresent()
      return await joiner.join(addresses, { retry: false }, false)
    },
    addSeeds: (found, durationMs) => joiner.addSeeds(found, durationMs),
    restore: (addresses, savedBy) => joiner.seeds.restore(addresses, savedBy),
    async reconnect(member, timeoutMs) {
      leaving.checkPresent()
      return await joiner.reconnect(member, timeoutMs)
    },
    search: (doubted = [], answerMs) => joiner.search(doubted, answerMs),
    dismiss(name) {
      joiner.seeds.dismiss(name)
      node.engine.dismiss(name)
    },
    forget(name, mayDrop) {
      const member = node.engine.member(bytesFromText(name))
      if (member !== undefined && !isGone(member.state)) return []
      const dropped = joiner.seeds.forget(name, mayDrop)
      node.engine.forget(name, dropped)
      return dropped
    },
    findMismatch: (outcome) => findMismatch(node, outcome),
    roam: () => node.roaming.start(),
    async answersByStream(name, timeoutMs) {
      const { engine, exchanges, isClosed } = node
      const record = engine.member(bytesFromText(name))?.record
      if (isClosed || record === undefined) return false
      return await exchanges.ping(record, engine.streamPingFor(record), timeoutMs)
    },
    echo(to, answered) {
      const { engine, clock, isClosed } = node
      if (isClosed) return
      engine.echo(clock.now(), to, (isAnswered) => {
        if (isAnswered) answered()
      })
    },
    afterLeaveTasks(task) {
      leaving.lastTasks.add(task)
      return () => {
        leaving.lastTasks.delete(task)
        // `shutdown` may have left the links open for this store.
        if (node.isClosed && !leaving.hasWaitingStore) void internals.links?.shutdown()
      }
    },
    async closePackets() {
      const { transport } = node
      if (transport instanceof UdpTcpTransport) await transport.closePackets()
    },
  }
  return internals
}
