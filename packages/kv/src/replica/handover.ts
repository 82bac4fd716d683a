import { kvLimits } from '../limits.ts'
import { FIRST_HANDOVER_REQUEST, type MessageOf } from '../wire/message.ts'
import { type ReplicaCore, STALL_MS } from './core.ts'
import { allLeaves } from './hash-tree.ts'
import type { ReplicaPeer } from './peers.ts'
import { worthAnnouncing } from './repeats.ts'
import type { Write } from './write.ts'

/**
 * A peer answers nothing until it has stored what it has received, and the link cannot see that
 * progress. So a handover waits longer than `STALL_MS`, by the time in which a disk of this speed
 * stores the largest value.
 */
const STORED_BYTES_PER_MS = 1_000
/**
 * A peer that has answered this many polls without taking a write, for example because it is full,
 * is not held up by the line or by its disk.
 */
const IDLE_POLLS = 3
/**
 * A peer may stop answering although it has all our entries. After this time without progress, we
 * look at the checksum in its last status message. If that equals ours, the handover is complete.
 */
const SILENCE_MS = 400

/**
 * Makes sure that a peer has every write that this replica held when the handover began.
 *
 * Equal hash trees would prove that, but under load the trees are never equal as a whole. So each
 * leaf counts as done as soon as its sum has matched once. The writes of the other leaves are
 * announced without their values, a limited number at a time. The peer fetches the writes that it
 * lacks, and confirms the rest.
 */
export class ReplicaHandover {
  private readonly core: ReplicaCore
  private readonly peer: ReplicaPeer
  private readonly request: number
  private readonly onEnd: (isComplete: boolean) => void
  private readonly prefix: string
  /**
   * Sending a write with a later stamp is no progress. In a busy cluster, a full peer keeps fetching
   * new values, so the handover would never stall.
   */
  private readonly latestStampMs: number
  private leaves: number[]
  /** The announced writes that the peer has not confirmed, by digest. */
  private readonly window = new Map<number, Write>()
  private largestBytes = 0
  private idlePolls = 0
  private progressAt: number
  private nextPollAt = Number.NEGATIVE_INFINITY

  /** @param prefix limits the handover to the keys that begin with it */
  constructor(
    core: ReplicaCore,
    peer: ReplicaPeer,
    onEnd: (isComplete: boolean) => void,
    prefix = '',
  ) {
    this.prefix = prefix
    this.onEnd = onEnd
    this.core = core
    this.peer = peer
    this.request = FIRST_HANDOVER_REQUEST + core.random(2 ** 32)
    this.progressAt = core.at.now
    this.latestStampMs = core.time + core.settings.maxSkewMs
    this.leaves = allLeaves()
  }

  round(): void {
    const { at, settings, state } = this.core
    const underWay = this.core.answersUnderWay(this.peer.name).flatMap(({ writes }) => writes)
    if (underWay.some(({ ms }) => ms <= this.latestStampMs)) this.progressed()
    const idleMs = at.now - this.progressAt
    if (idleMs > SILENCE_MS && this.peer.sum === state.entries.total) this.end(true)
    else if (this.hasStalled(idleMs)) this.end(false)
    else if (at.now >= this.nextPollAt) {
      this.nextPollAt = at.now + settings.answerMs
      const sums = state.entries.groupSums()
      this.core.send(this.peer.name, {
        type: 'compare',
        request: this.request,
        wantsHistory: false,
        sums,
      })
    }
  }

  differences({ request, groups }: MessageOf<'differences'>): void {
    if (request !== this.request) return
    this.peer.sum = undefined
    const differing = this.core.state.entries.differingLeaves(groups)
    const leaves = this.leaves.filter((leaf) => differing.has(leaf))
    if (leaves.length < this.leaves.length) this.progressed()
    else this.idlePolls++
    this.leaves = leaves
    this.nextPollAt = Number.NEGATIVE_INFINITY
    this.announce()
  }

  confirmed(digests: readonly number[]): void {
    const before = this.window.size
    for (const digest of digests) this.window.delete(digest)
    if (this.window.size === before) return
    this.progressed()
    if (this.window.size === 0) this.announce()
  }

  end(isComplete: boolean): void {
    this.onEnd(isComplete)
  }

  private progressed(): void {
    this.progressAt = this.core.at.now
    this.idlePolls = 0
  }

  private hasStalled(idleMs: number): boolean {
    if (idleMs <= STALL_MS + this.largestBytes / STORED_BYTES_PER_MS) return false
    return this.idlePolls >= IDLE_POLLS || !this.core.mayBeUnderWay(this.peer.name, this.progressAt)
  }

  private announce(): void {
    const { window } = this
    for (const write of window.values())
      if (!isNeeded(this.core, write)) window.delete(write.digest)
    this.fillWindow()
    if (window.size === 0) {
      this.end(true)
      return
    }
    announce(this.core, this.peer.name, [...window.values()])
  }

  private fillWindow(): void {
    while (this.window.size < kvLimits.fetches / 2) {
      // Start with the last leaf of the hash tree. A new member may be fetching the leaves itself,
      // starting with the first, and this way the two transfers overlap least.
      const leaf = this.leaves.pop()
      if (leaf === undefined) return
      for (const write of this.core.state.entries.writesIn(leaf)) {
        if (!write.key.startsWith(this.prefix)) continue
        if (isNeeded(this.core, write)) this.window.set(write.digest, write)
        this.largestBytes = Math.max(this.largestBytes, write.valueBytes)
      }
    }
  }
}

/**
 * Whether the key's current entry is worth announcing to a peer. It is not if it is a tombstone
 * that is old enough to be forgotten. A peer without the key does not accept such a tombstone, and
 * so would never confirm it.
 */
export function isNeeded({ state, time }: ReplicaCore, { key }: Write): boolean {
  const held = state.entries.get(key)
  return held !== undefined && (held.hasValue || !state.isForgotten(held, time))
}

/** Asks a member to confirm these writes, or to fetch them. */
export function announce(core: ReplicaCore, member: string, given: readonly Write[]): void {
  const writes = worthAnnouncing(core, member, given).map((write) => write.withoutValue())
  if (writes.length > 0) core.send(member, { type: 'push', toConfirm: [...writes.keys()], writes })
}
