import type { AliveView } from '../../wire/alive.ts'
import { EMPTY } from '../../wire/span.ts'
import type { Core } from '../core.ts'
import type { Address } from '../packets/source.ts'
import type { NodeRecord } from '../table/registry.ts'
import { DEAD, LEFT } from '../table/state.ts'
import { hasSameContents } from '../verdicts/apply-alive.ts'
import { type Digest, isSamePart, partOf, partsOf } from './digest.ts'
import { StateEncoder } from './state-encoder.ts'
import type { StateMerge } from './state-merge.ts'

/**
 * A push/pull that we begin. When joining, it works as in Go: both sides send everything they know.
 * Otherwise both usually know the same, and with a thousand members that would be 14 KB each way.
 * So:
 *
 *   1. we send       a push/pull without members, but with a digest of our table
 *   2. the peer      sends the parts of its table that differ, and its own digest. A Go member ignores the
 *                    digest and sends everything.
 *   3. we send       only if we know something that the peer does not: a second push/pull with just that, and
 *                    with the peer's own digest, so that it sends nothing back, not even its user state again
 *
 * Each of these is a valid push/pull for Go. The result is the same as if both had sent everything.
 */
export class PushPull {
  readonly request: StateEncoder
  private readonly core: Core
  /** The digest that we sent. Undefined: the next answer is the last one. */
  private asked: Uint8Array | undefined
  /** For each member that the peer sent, by slot: whether we know more about it than the peer. */
  private readonly isNews = new Map<number, boolean>()

  constructor(core: Core, own: Digest, join: boolean, given: Uint8Array | undefined) {
    const userState = given ?? EMPTY
    this.core = core
    if (join || !core.rules.beyondGo) {
      this.request = new StateEncoder(core, { join, userState })
      return
    }
    const digest = own.of(own.parts)
    this.asked = digest
    this.request = new StateEncoder(core, {
      join,
      userState,
      digest,
      isMembersOnly: given === undefined,
      includes: noMembers,
    })
  }

  listen(merge: StateMerge): void {
    merge.answersUs(this.asked === undefined ? undefined : this.hear)
  }

  /** What to send next, after the merge. Undefined: the peer knows all that we know. */
  followUp(merge: StateMerge): StateEncoder | undefined {
    const { core, asked, isNews } = this
    if (asked === undefined) return undefined
    this.asked = undefined
    if (merge.digest.equals(asked)) return undefined
    const { members } = core
    const isEqual = comparison(asked, merge)
    const includes = (slot: number, record: NodeRecord): boolean =>
      !isEqual(record) && (isNews.get(slot) ?? !members.isGone(slot))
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

  /** Call this when the last answer is merged. */
  ended(now: number, by: Address, durationMs: number): void {
    this.core.now = now
    this.core.sync.answered(by, durationMs)
  }

  /** Contradictions count, too: if one was forged, the member itself must hear of it. */
  private readonly hear = (node: AliveView): void => {
    const { members } = this.core
    const slot = members.find(node.node.bytes, node.node.start, node.node.end)
    if (slot < 0) return
    const ours = members.incarnation(slot)
    const isWorse = gravity(members.state(slot)) > gravity(node.state)
    const isOther = isWorse || !hasSameContents(members.record(slot), node)
    const isAhead = ours > node.incarnation || (ours === node.incarnation && isOther)
    // If both think that it is gone, how it went does not matter.
    const areBothGone = members.isGone(slot) && gravity(node.state) === DEAD
    this.isNews.set(slot, isAhead && !areBothGone)
  }
}

/** Our answer to a push/pull, without what the peer knows according to its digest. */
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

/** Returns a function that includes whether a record belongs to a part in which both tables agree. */
function comparison(ours: Uint8Array, { digest }: StateMerge): (record: NodeRecord) => boolean {
  const parts = partsOf(digest)
  if (parts !== partsOf(ours)) return () => false
  const theirs = digest.copy()
  return (record) => isSamePart(ours, theirs, partOf(record, parts))
}

/** Of two statements with the same incarnation, the one with the higher value wins. */
function gravity(state: number): number {
  return state === DEAD || state === LEFT ? DEAD : state
}

function noMembers(): boolean {
  return false
}
