import { kvLimits } from '../limits.ts'
import { encodeMessage } from '../wire/message.ts'
import { bytesWithoutLargeValue, withoutLargeValue } from '../wire/write.ts'
import type { WriteConfirmations } from './confirmations.ts'
import type { ReplicaCore } from './core.ts'
import type { ReplicaPeer } from './peers.ts'
import type { Write } from './write.ts'

/**
 * In a large cluster, two pushes to the same member are at least this far apart. The writes in
 * between are batched. `drain` ignores this interval.
 */
const PUSH_MS = 5
/**
 * Large clusters push less often. With 8 peers the interval is `PUSH_MS`, with 16 it is twice that,
 * and so on. With fewer peers, a push waits only for the previous push to finish.
 */
const PUSH_BATCH_SIZE = 8
/**
 * The interval for a peer whose confirmations are not needed (`spareUntil`). Each push costs that
 * peer a sync of its disk. If the faster peers fail, a write waits this much longer for its `acks`.
 */
const SPARE_PUSH_MS = 10
const FORGET_BATCH_SIZE = 1_000
/**
 * How many push messages are sent to a member before we wait for their delivery. `drain` has no
 * such limit.
 */
const WINDOW = 4

/**
 * Sends new local writes to the peers after they are stored. This class does not resend a lost
 * push: the peer finds the missing writes when it next compares its entries with ours.
 */
export class Pushes {
  private readonly core: ReplicaCore
  private readonly confirmations: WriteConfirmations
  private writes: Write[] = []
  private passed = 0
  private isArmed = false

  constructor(core: ReplicaCore, confirmations: WriteConfirmations) {
    this.core = core
    this.confirmations = confirmations
  }

  get count(): number {
    return this.passed + this.writes.length
  }

  /**
   * Whether the queue is over half full. If it overflows, its writes are dropped without being
   * pushed to the slow peers.
   */
  get isFallingBehind(): boolean {
    return this.writes.length > kvLimits.pushedWrites / 2
  }

  add(writes: readonly Write[]): void {
    for (const write of writes) this.writes.push(write)
    this.flush()
    this.forget()
  }

  flush(): void {
    for (const peer of this.core.peers.pushTargets) this.flushTo(peer)
  }

  /**
   * Passes all queued pushes for these peers to `send`, without waiting for earlier pushes to
   * finish.
   */
  drain(peers: readonly ReplicaPeer[], send: (member: string, message: Uint8Array) => void): void {
    const { counters } = this.core
    for (const peer of peers) {
      while (peer.pushed < this.count) {
        const writes = this.collect(peer)
        if (writes.length === 0) break
        const message = encodeMessage(this.confirmations.pushOf(writes))
        counters.messagesSent++
        counters.bytesSent += message.length
        send(peer.name, message)
      }
    }
    this.forget()
  }

  timerFired(): void {
    this.isArmed = false
    this.flush()
  }

  finished(peer: ReplicaPeer): void {
    peer.isPushing = false
    this.flushTo(peer)
  }

  private flushTo(peer: ReplicaPeer): void {
    const { core } = this
    if (peer.isPushing || peer.pushed >= this.count) return
    const intervalMs = PUSH_MS * Math.floor(core.peers.pushTargets.length / PUSH_BATCH_SIZE)
    const spareMs = core.at.now < peer.spareUntil ? SPARE_PUSH_MS : 0
    const waitMs = Math.max(intervalMs, spareMs) - (core.at.now - peer.lastPushAt)
    if (waitMs <= 0) this.push(peer)
    else if (!this.isArmed) {
      this.isArmed = true
      core.effects.setTimer('push', waitMs)
    }
  }

  private push(peer: ReplicaPeer): void {
    const { core } = this
    const pushes = Array.from({ length: WINDOW }, () => this.collect(peer))
    const messages = pushes.filter(({ length }) => length > 0)
    if (messages.length === 0) return
    peer.lastPushAt = core.at.now
    peer.isPushing = true
    const token = { kind: 'push' as const, member: peer.name }
    for (const writes of messages) {
      const isLast = writes === messages.at(-1)
      core.send(peer.name, this.confirmations.pushOf(writes), isLast ? token : undefined)
    }
  }

  /**
   * Takes the next message's worth of writes for this peer. A write that has been replaced is left
   * out, unless it needs a confirmation.
   */
  private collect(peer: ReplicaPeer): Write[] {
    const collected: Write[] = []
    let bytes = 0
    let place = Math.max(peer.pushed - this.passed, 0)
    for (; place < this.writes.length; place++) {
      const write = this.writes[place]
      const isSent = write.isHeld || this.confirmations.isAsked(write)
      const winner = write.isHeld ? undefined : this.foreignWinner(write, peer)
      // The estimate includes room for the origin's name in every write. Subtract that room,
      // because a message contains our name only once.
      if (isSent) bytes += bytesWithoutLargeValue(write) - kvLimits.nameBytes
      if (winner !== undefined) bytes += bytesWithoutLargeValue(winner)
      if (collected.length > 0 && bytes > kvLimits.pushBytes) break
      if (isSent) collected.push(withoutLargeValue(write))
      if (winner === undefined) continue
      collected.push(withoutLargeValue(winner))
      peer.relayed.add(winner)
    }
    peer.pushed = this.passed + place
    return collected
  }

  /**
   * Returns another member's write that has replaced our write of this key. We push that write in
   * place of ours, because otherwise the peer might have neither. Returns undefined if the peer
   * made that write, or if we have already pushed it to the peer.
   */
  private foreignWinner({ key }: Write, peer: ReplicaPeer): Write | undefined {
    const { entries, self } = this.core.state
    const held = entries.get(key)
    if (held === undefined || held.origin.id === self.id) return undefined
    return held.origin.name === peer.name || peer.relayed.has(held) ? undefined : held
  }

  /**
   * Trims the queue by removing, in bulk, the writes that all `pushTargets` have been sent. If the
   * queue has grown too long because a peer is slow, it is emptied. That peer gets the writes when
   * it next compares its entries with ours.
   */
  private forget(): void {
    const isTooLong = this.writes.length > kvLimits.pushedWrites
    const places = this.core.peers.pushTargets.map(({ pushed }) => pushed)
    const next = isTooLong ? this.count : Math.min(this.count, ...places)
    const gone = Math.max(0, next - this.passed)
    if (gone < this.writes.length && gone < FORGET_BATCH_SIZE) return
    this.writes.splice(0, gone)
    this.passed += gone
  }
}
