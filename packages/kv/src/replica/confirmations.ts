import { kvLimits } from '../limits.ts'
import type { Spread } from '../store.ts'
import type { MessageOf } from '../wire/message.ts'
import { type ReplicaCore, ROUND_MS } from './core.ts'
import { countsForAcks, type ReplicaPeer } from './peers.ts'
import { PendingMap } from './pending-map.ts'
import { versionText, type Write } from './write.ts'

const REQUEST_BATCH_SIZE = 1_024

/** A local write that is waiting for confirmations from other members. */
interface PendingWrite {
  readonly write: Write
  readonly startedAt: number
  readonly startedWallMs: number
  readonly isTraced: boolean
  /**
   * Whether we keep asking every peer to confirm the write. Otherwise we ask only the peers that
   * get our pushes, which in a large cluster are a subset.
   */
  readonly isForAll: boolean
  /** The stores that may still confirm a conditional write that was given no `acks`. */
  readonly witnesses: Set<ReplicaPeer> | undefined
  readonly expected: number
  readonly holders: { readonly name: string; readonly afterMs: number }[]
  isStored: boolean
  nextAskAt: number
  pauseMs: number
}

/**
 * Tracks which members have stored a local write, for the options `acks` and `trace`. The first
 * push of the write asks for a confirmation. If a member does not confirm, the write is announced
 * to it again without the value, and the member fetches the value if necessary.
 *
 * At most `kvLimits.askedWrites` writes are tracked, each for at most `kvLimits.askMs`. The results
 * of the last `kvLimits.spreads` traced writes are kept.
 */
export class WriteConfirmations {
  private readonly core: ReplicaCore
  private readonly hasDisk: boolean
  /** The pending writes by digest. */
  private readonly open = new PendingMap<number, PendingWrite>()
  private readonly spreads = new Map<string, PendingWrite>()

  constructor(core: ReplicaCore, hasDisk: boolean) {
    this.core = core
    this.hasDisk = hasDisk
  }

  get isFull(): boolean {
    return this.open.size >= kvLimits.askedWrites
  }

  add(write: Write, acks: number, isTraced: boolean, witnesses?: readonly ReplicaPeer[]): void {
    const { at, peers } = this.core
    const pending: PendingWrite = {
      write,
      startedAt: at.now,
      startedWallMs: at.wallMs,
      isTraced,
      isForAll: isTraced || witnesses !== undefined || this.needsOthers(acks),
      witnesses: witnesses && new Set(witnesses),
      expected: peers.all.length,
      holders: [],
      isStored: false,
      nextAskAt: Number.NEGATIVE_INFINITY,
      pauseMs: ROUND_MS,
    }
    this.open.set(write.digest, pending)
    if (!isTraced) return
    this.spreads.set(versionText(write), pending)
    for (const version of this.spreads.keys()) {
      if (this.spreads.size > kvLimits.spreads) this.spreads.delete(version)
      else break
    }
  }

  readonly countsForAcks = ({ claims }: ReplicaPeer): boolean => countsForAcks(this.hasDisk, claims)

  isAsked({ digest }: Write): boolean {
    return this.open.has(digest)
  }

  /** Marks writes as stored locally. Only then may we ask other members to confirm them. */
  stored(writes: readonly Write[]): void {
    if (this.open.size === 0) return
    for (const { digest } of writes) {
      const pending = this.open.get(digest)
      if (pending === undefined) continue
      pending.isStored = true
      pending.nextAskAt = this.core.at.now + pending.pauseMs
    }
  }

  /**
   * Stops tracking a write whose caller is no longer waiting. A write with the option `trace` stays
   * tracked until all peers have confirmed it, or `kvLimits.askMs` has passed.
   */
  settled({ digest }: Write): void {
    if (this.open.get(digest)?.isTraced === false) this.open.delete(digest)
  }

  holders({ digest }: Write): string[] {
    return this.open.get(digest)?.holders.map(({ name }) => name) ?? []
  }

  spread(version: string): Spread | undefined {
    const pending = this.spreads.get(version)
    return pending === undefined ? undefined : spreadOf(pending)
  }

  /**
   * Builds a push message with these writes, which asks the receiver to confirm the pending ones.
   */
  pushOf(writes: readonly Write[]): MessageOf<'push'> {
    const toConfirm: number[] = []
    if (this.open.size > 0) {
      for (const [place, { digest }] of writes.entries()) {
        if (this.open.has(digest)) toConfirm.push(place)
      }
    }
    return { type: 'push', toConfirm, writes }
  }

  confirmed(peer: ReplicaPeer, digests: readonly number[]): void {
    const { at, effects, peers, touch } = this.core
    if (digests.some((digest) => this.open.has(digest))) peer.spareUntil = Number.NEGATIVE_INFINITY
    // Writes that come one at a time gain little from batching, and would only spread later.
    else if (this.hasDisk && digests.length > 1) peer.spareUntil = at.now + ROUND_MS
    for (const digest of digests) {
      const pending = this.open.get(digest)
      if (pending === undefined || hasConfirmed(pending, peer)) continue
      pending.holders.push({ name: peer.name, afterMs: at.now - pending.startedAt })
      if (pending.witnesses === undefined ? this.countsForAcks(peer) : touch.counts(peer.claims)) {
        effects.emit({ type: 'confirmed', write: pending.write, member: peer.name })
      }
      if (!pending.isTraced) continue
      effects.emit({ type: 'spread', spread: spreadOf(pending) })
      // The count alone proves nothing, because a holder may have gone since it confirmed.
      if (pending.holders.length < peers.all.length) continue
      if (peers.all.every((each) => hasConfirmed(pending, each))) this.open.delete(digest)
    }
  }

  declined(peer: ReplicaPeer, digests: readonly number[]): void {
    for (const digest of digests) {
      const pending = this.open.get(digest)
      if (pending?.witnesses?.delete(peer) === true) this.checkWitnesses(pending)
    }
  }

  peerGone(peer: ReplicaPeer): void {
    for (const pending of this.open.values()) {
      if (pending.witnesses?.delete(peer) === true) this.checkWitnesses(pending)
    }
  }

  /**
   * Resumes the recent traces that a new peer has not confirmed. A member that returns gets those
   * writes by a comparison, which confirms nothing, so the traces would never list that member.
   */
  peerAdded(peer: ReplicaPeer): void {
    for (const pending of this.spreads.values()) {
      const isRecent = this.core.at.now - pending.startedAt <= kvLimits.askMs
      if (!isRecent || this.isFull || this.isAsked(pending.write)) continue
      if (!hasConfirmed(pending, peer)) this.open.set(pending.write.digest, pending)
    }
  }

  /**
   * Asks again for missing confirmations, at growing intervals, and gives up on writes that have
   * waited too long.
   */
  round(): void {
    const { at, peers, settings } = this.core
    const due: PendingWrite[] = []
    for (const pending of this.open.values()) {
      if (at.now - pending.startedAt > kvLimits.askMs) this.open.delete(pending.write.digest)
      else if (pending.isStored && at.now >= pending.nextAskAt) due.push(pending)
      if (due.length >= REQUEST_BATCH_SIZE) break
    }
    if (due.length === 0) return
    for (const pending of due) {
      pending.pauseMs = Math.min(pending.pauseMs * 2, settings.answerMs)
      pending.nextAskAt = at.now + pending.pauseMs
    }
    const targets = new Set(peers.pushTargets)
    for (const peer of peers.all) {
      const missing = due.filter(
        (pending) => (pending.isForAll || targets.has(peer)) && !hasConfirmed(pending, peer),
      )
      if (missing.length === 0) continue
      const writes = missing.map(({ write }) => write.withoutValue())
      this.core.send(peer.name, this.pushOf(writes))
    }
  }

  private checkWitnesses({ witnesses, write }: PendingWrite): void {
    const { effects, touch } = this.core
    const { isInTouch } = touch.answer
    if (witnesses?.size === 0) effects.emit({ type: 'unconfirmable', write, isInTouch })
  }

  /** Whether too few of the push targets count for `acks`, while there are other peers to ask. */
  private needsOthers(acks: number): boolean {
    const { all, pushTargets } = this.core.peers
    return all.length > pushTargets.length && acks > pushTargets.filter(this.countsForAcks).length
  }
}

function hasConfirmed({ holders }: PendingWrite, { name }: ReplicaPeer): boolean {
  return holders.some((holder) => holder.name === name)
}

function spreadOf(pending: PendingWrite): Spread {
  const { write, startedWallMs: startedAt, expected, holders } = pending
  return {
    version: versionText(write),
    key: write.key,
    startedAt,
    expected,
    members: [...holders],
  }
}
