import type { ClusterNode } from '../../node/node.ts'
import { overwrites, type Take } from '../counts.ts'
import type { OwnerPeers } from '../owned/peers.ts'
import { decodeCount, encode } from '../owned/wire.ts'
import { takes as codec } from '../wire.ts'
import type { HeldShare, LastSeen } from './last-seen.ts'

/** A timer that fires more than this late shows that this process's event loop was blocked. */
const ON_TIME_MS = 10

/**
 * A batch of rate limit operations that is waiting for an answer from the process that owns their
 * keys.
 */
export interface WaitingBatch {
  readonly owner: string
  readonly dueAt: number
  readonly takes: () => readonly Take[]
  /**
   * When an owner is late with its answers, each process tells the others about its waiting
   * batches. This is the Lamport time that orders this batch among theirs. Undefined until this
   * batch has been announced.
   */
  order: number | undefined
  /**
   * The operations of this batch that were announced to the other processes because the owner's
   * answer was late.
   */
  held?: HeldShare
}

interface Announcement {
  readonly from: string
  readonly owner: string
  readonly order: number
  readonly takes: readonly Take[]
}

/**
 * The state for one owner whose answers are late. It exists while we have announced batches to the
 * other processes and not yet counted them.
 */
interface UndecidedTakes {
  announcements: number
  /**
   * The unanswered operations that other processes have announced for the same owner while ours are
   * waiting. They are not counted yet, so that they and our own operations can be counted in
   * Lamport order. They are kept for at most one timeout.
   */
  held: Announcement[]
}

/**
 * Lets the processes see each other's operations while a key's owner does not answer, so that they
 * can still enforce one limit together.
 *
 * Halfway through its wait for the owner, a process announces its waiting operations to the others.
 * It reads their announcements during the second half, so no caller waits longer. That half is
 * normally longer than a round trip. So if A and B both count a key locally, the later one has
 * already received the other's announcement, provided that they are connected.
 *
 * If each has received the other's, a Lamport clock decides whose operations came first. Without
 * that order, both might count the other's operations first, and refuse all their own.
 */
export class LateTakes {
  private readonly node: ClusterNode
  private readonly peers: OwnerPeers
  private readonly seen: LastSeen
  private readonly unannounced = new Set<WaitingBatch>()
  private checkAt = Number.POSITIVE_INFINITY
  private lamportTime = 0
  private readonly undecided = new Map<string, UndecidedTakes>()

  constructor(node: ClusterNode, peers: OwnerPeers, seen: LastSeen) {
    this.node = node
    this.peers = peers
    this.seen = seen
    peers.listen(peers.handlers.late, decodeAnnouncement, (received, from) => {
      this.lamportTime = Math.max(this.lamportTime, received.order)
      const announcement = { ...received, from }
      const undecided = this.undecided.get(received.owner)
      undecided?.held.push(announcement)
      // While our own batches wait for the same owner, the announced operations are held back, and
      // `end` counts them in Lamport order. But a `set` or `delete` is applied now, so that new
      // operations on its key start from the new count. `end` applies it a second time, which has
      // no effect.
      const isDue = (take: Take) => !undecided || (take.at !== undefined && overwrites(take))
      this.count({ ...announcement, takes: received.takes.filter(isDue) })
    })
  }

  begin(owner: string, dueAt: number, takes: () => readonly Take[]): WaitingBatch {
    const waiting = { owner, dueAt, takes, order: undefined }
    this.unannounced.add(waiting)
    this.checkBy(dueAt)
    return waiting
  }

  /**
   * Ends a batch's wait for the owner. Other processes may have announced operations meanwhile, and
   * those with an earlier Lamport time are counted first. Then `decide` delivers this batch's
   * results. Operations with a later time are counted after that.
   */
  end(waiting: WaitingBatch, isAnswered: boolean, decide: () => void): void {
    if (waiting.order === undefined && !isAnswered) this.announce(waiting, false)
    this.unannounced.delete(waiting)
    waiting.held?.release()
    const { owner, order } = waiting
    const undecided = order === undefined ? undefined : this.undecided.get(owner)
    if (order === undefined || undecided === undefined) {
      decide()
      return
    }
    const isLater = (each: Announcement): boolean =>
      each.order > order || (each.order === order && each.from > this.node.self.name)
    for (const each of undecided.held) if (!isLater(each)) this.count(each)
    undecided.held = undecided.held.filter(isLater)
    decide()
    if (--undecided.announcements > 0) return
    this.undecided.delete(owner)
    for (const each of undecided.held) this.count(each)
  }

  /**
   * Schedules a check, no later than `at`, for batches whose owner is late with its answer. All
   * batches share one timer. It is never cancelled, because nearly all batches are answered in
   * time, and a timer for each would be wasted work.
   */
  private checkBy(at: number): void {
    if (at >= this.checkAt) return
    const { clock } = this.node
    this.checkAt = at
    clock.after(Math.ceil(at - clock.now()), () => {
      if (this.checkAt !== at) return
      if (this.unannounced.size === 0) this.checkAt = Number.POSITIVE_INFINITY
      // Defer the check until the sockets have been read, because an owner's answers and other
      // processes' announcements may be waiting there.
      else clock.defer(() => this.check())
    })
  }

  private check(): void {
    const now = this.node.clock.now()
    let nextAt = Number.POSITIVE_INFINITY
    for (const waiting of this.unannounced) {
      if (waiting.dueAt > now) nextAt = Math.min(nextAt, waiting.dueAt)
      else this.announce(waiting, now - waiting.dueAt <= ON_TIME_MS)
    }
    this.checkAt = Number.POSITIVE_INFINITY
    this.checkBy(nextAt)
  }

  /**
   * Tells the other processes about a batch that the owner has not answered yet.
   * @param isOnTime false if this announcement comes late. The others may already have allowed
   * operations without knowing of our batch, so we count all of theirs before ours.
   */
  private announce(waiting: WaitingBatch, isOnTime: boolean): void {
    const { peers } = this
    const { owner } = waiting
    const order = ++this.lamportTime
    this.undecided.getOrInsert(owner, { announcements: 0, held: [] }).announcements++
    this.unannounced.delete(waiting)
    waiting.order = isOnTime ? order : Number.POSITIVE_INFINITY
    const others = peers.remembering.filter((member) => member !== owner)
    if (others.length === 0) return
    waiting.held = this.seen.hold(waiting.takes(), peers.processes)
    const { takes } = waiting.held
    if (takes.length === 0) return
    peers.send(others, peers.handlers.late, encode(codec, takes, `${order} ${owner}`))
  }

  private count({ owner, takes }: Announcement): void {
    const instance = this.peers.instanceOf(owner)
    for (const take of takes) this.seen.addLate(take, instance)
  }
}

function decodeAnnouncement(data: Uint8Array): Omit<Announcement, 'from'> | undefined {
  const { view: head = '', takes } = decodeCount(codec, data) ?? {}
  const space = head.indexOf(' ')
  const order = Number(head.slice(0, space))
  if (takes === undefined || space < 1 || !Number.isSafeInteger(order)) return undefined
  return { owner: head.slice(space + 1), order, takes }
}
