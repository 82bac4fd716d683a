import type { AliveView } from '../../wire/alive.ts'
import { EMPTY } from '../../wire/span.ts'
import type { Core } from '../core.ts'
import type { OwnNews } from '../gossip/own-news.ts'
import type { Address } from '../packets/source.ts'
import type { NodeRecord } from '../table/registry.ts'
import { DEAD, LEFT } from '../table/state.ts'
import { hasSameContents } from '../verdicts/apply-alive.ts'
import { type Digest, isSamePart, partOf, partsOf } from './digest.ts'
import { StateEncoder } from './state-encoder.ts'
import type { StateMerge } from './state-merge.ts'

/**
 * A push/pull that we initiate. A join works as in Go: both sides send their whole table. At other
 * times the two tables are usually equal, and sending them would take 14 KB each way with a
 * thousand members. So a periodic push/pull has these steps:
 *
 * 1. We send a digest of our table, and no members.
 * 2. The peer replies with its own digest and the parts of its table that differ. A Go member
 *    ignores the digest and sends its whole table.
 * 3. If we know something that the peer does not, we send just those members in a second push/pull.
 *    It carries the peer's own digest, so that the peer sends back no members, and it asks for no
 *    user state.
 *
 * Each of these messages is a valid push/pull for Go. The result is the same as if both sides had
 * sent their whole table.
 */
export class PushPull {
  readonly request: StateEncoder
  private readonly core: Core
  /** Set if this push/pull is a join. */
  private readonly news: OwnNews | undefined
  /**
   * The digest of our table that we sent, from which `followUp` finds the entries that the peer
   * lacks. It is undefined if we sent the whole table, or once `followUp` has been called.
   */
  private sentDigest: Uint8Array | undefined
  /** Whether our entry is newer than the peer's, for each member that the peer sent, by slot. */
  private readonly isOursNewer = new Map<number, boolean>()

  constructor(core: Core, own: Digest, news: OwnNews, join: boolean, given?: Uint8Array) {
    const userState = given ?? EMPTY
    this.core = core
    this.news = join ? news : undefined
    this.news?.joinSent()
    if (join || !core.rules.beyondGo) {
      this.request = new StateEncoder(core, { join, userState })
      return
    }
    const digest = own.of(own.parts)
    this.sentDigest = digest
    this.request = new StateEncoder(core, {
      join,
      userState,
      digest,
      isMembersOnly: given === undefined,
      includes: noMembers,
    })
  }

  listen(merge: StateMerge): void {
    merge.answersUs(this.sentDigest === undefined ? undefined : this.compareEntry)
  }

  /**
   * Returns a second push/pull with the entries that the peer lacks, to be sent after the merge.
   * Returns undefined if the peer lacks nothing.
   */
  followUp(merge: StateMerge): StateEncoder | undefined {
    const { core, sentDigest, isOursNewer } = this
    if (sentDigest === undefined) return undefined
    this.sentDigest = undefined
    if (merge.digest.equals(sentDigest)) return undefined
    const { members } = core
    const isEqual = comparison(sentDigest, merge)
    const includes = (slot: number, record: NodeRecord): boolean =>
      !isEqual(record) && (isOursNewer.get(slot) ?? !members.isGone(slot))
    let isNeeded = false
    members.forEach((slot, record) => {
      isNeeded ||= includes(slot, record)
    })
    if (!isNeeded) return undefined
    const digest = partsOf(merge.digest) > 0 ? merge.digest.copy() : EMPTY
    return new StateEncoder(core, {
      join: false,
      userState: EMPTY,
      digest,
      isMembersOnly: true,
      includes,
    })
  }

  /** Reports that the push/pull has succeeded. Call this after merging the last reply. */
  ended(now: number, by: Address, durationMs: number): void {
    this.core.now = now
    this.core.sync.answered(by, durationMs)
    this.news?.joinAnswered(by)
  }

  /**
   * Records whether our entry for a member is newer than the one that the peer sent. At the same
   * incarnation, ours counts as newer if its state is worse.
   *
   * Ours also counts as newer if the metadata or versions differ at the same incarnation. One entry
   * is then forged, or comes from an earlier process. We pass ours on, because a member can only
   * refute a wrong entry that reaches it.
   */
  private readonly compareEntry = (node: AliveView): void => {
    const { members } = this.core
    const slot = members.find(node.node.bytes, node.node.start, node.node.end)
    if (slot < 0) return
    const ours = members.incarnation(slot)
    const isWorse = rankOf(members.state(slot)) > rankOf(node.state)
    const isOther = isWorse || !hasSameContents(members.record(slot), node)
    const isAhead = ours > node.incarnation || (ours === node.incarnation && isOther)
    // If both tables list the member as gone, it does not matter whether it failed or left.
    const areBothGone = members.isGone(slot) && rankOf(node.state) === DEAD
    this.isOursNewer.set(slot, isAhead && !areBothGone)
  }
}

/** Builds our reply to a push/pull, omitting the parts in which the peer's digest matches ours. */
export function answerTo(
  core: Core,
  own: Digest,
  merge: StateMerge,
  userState: Uint8Array,
): StateEncoder {
  const { join } = merge
  const parts = core.rules.beyondGo ? partsOf(merge.digest) : 0
  if (parts === 0) return new StateEncoder(core, { join, userState })
  const digest = own.of(parts)
  if (merge.digest.equals(digest)) {
    return new StateEncoder(core, { join, userState, digest, includes: noMembers })
  }
  const isEqual = comparison(digest, merge)
  const includes = (_slot: number, record: NodeRecord): boolean => !isEqual(record)
  return new StateEncoder(core, { join, userState, digest, includes })
}

/**
 * Returns a function that tests whether a record is in a digest part on which both tables agree.
 */
function comparison(ours: Uint8Array, { digest }: StateMerge): (record: NodeRecord) => boolean {
  const parts = partsOf(digest)
  if (parts !== partsOf(ours)) return () => false
  const theirs = digest.copy()
  return (record) => isSamePart(ours, theirs, partOf(record, parts))
}

/**
 * Ranks the states. Of two entries with the same incarnation, the one with the higher rank wins.
 */
function rankOf(state: number): number {
  return state === DEAD || state === LEFT ? DEAD : state
}

function noMembers(): boolean {
  return false
}
