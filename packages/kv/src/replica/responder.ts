import { kvLimits } from '../limits.ts'
import { type KvMessage, type MessageOf, type Responder, WANTS_COPIES } from '../wire/message.ts'
import { bytesWithoutLargeValue, WRITE_HEADER_BYTES, withoutLargeValue } from '../wire/write.ts'
import type { Batches } from './batches.ts'
import type { WriteConfirmations } from './confirmations.ts'
import type { PendingAnswer, ReplicaCore } from './core.ts'
import type { SendToken } from './effects.ts'
import { LEAVES_OF_GROUP } from './hash-tree.ts'
import type { ReplicaPeer, ReplicaRequest } from './peers.ts'
import { unanswered } from './repeats.ts'
import type { Write } from './write.ts'

/** The peer applies an answer in one turn of its event loop, so the number of writes is limited. */
const MAX_WRITES = 2_000

/**
 * Answers the requests of other replicas. It keeps no state between two requests: the requester
 * remembers its own progress.
 *
 * Answers are in flight to at most `kvLimits.answers` peers, and `AnswerSize` limits those to each
 * peer. If a peer sends more requests meanwhile, only its last request of each type is answered.
 */
export class ReplicaResponder {
  private readonly core: ReplicaCore
  private readonly batches: Batches
  private readonly confirmations: WriteConfirmations

  constructor(core: ReplicaCore, batches: Batches, confirmations: WriteConfirmations) {
    this.core = core
    this.batches = batches
    this.confirmations = confirmations
  }

  answer(peer: ReplicaPeer, request: ReplicaRequest): void {
    if (!this.hasRoomFor(peer)) {
      this.core.refuse('overload', peer.name)
      return
    }
    const earlier = peer.requests.filter(({ type }) => type !== request.type)
    peer.requests = [...earlier, request].filter((each) => !this.tryToAnswer(peer, each))
  }

  /**
   * Called when an answer was delivered or lost. Answers the requests that the peer has sent in the
   * meantime.
   */
  finished(token: SendToken, isDelivered: boolean): void {
    const { answering, at, peers } = this.core
    const answer = answering.get(token)
    const peer = peers.get(token.member)
    answering.delete(token)
    if (peer === undefined || answer === undefined) return
    peer.answerSize.finished(at.now, answer, isDelivered)
    const waiting = isDelivered ? unanswered(this.core, peer.requests, answer) : peer.requests
    peer.requests = waiting.filter((each) => !this.tryToAnswer(peer, each))
  }

  private hasRoomFor({ name }: ReplicaPeer): boolean {
    const { answering } = this.core
    if (answering.size < kvLimits.answers) return true
    const members = new Set(answering.values().map(({ member }) => member))
    return members.add(name).size <= kvLimits.answers
  }

  /** Returns false if the request has to wait for an answer that is in flight. */
  private tryToAnswer(peer: ReplicaPeer, request: ReplicaRequest): boolean {
    const inFlight = this.core.answersTo(peer.name)
    const freeBytes = peer.answerSize.bytes - totalBytes(inFlight)
    if (inFlight.length > 0 && freeBytes <= kvLimits.messageBytes) return false
    if (request.type === 'fetch') return this.tryToSendValues(peer, request, inFlight)
    if (inFlight.some((answer) => answer.request.type === request.type)) return false
    const answer =
      request.type === 'compare' ? this.differences(request) : this.missing(request, freeBytes)
    this.send(peer, request, answer)
    return true
  }

  /**
   * Sends as many messages of values as fit. The peer asks for the rest after each message, while
   * the later messages keep the line busy.
   */
  private tryToSendValues(
    peer: ReplicaPeer,
    request: MessageOf<'fetch'>,
    inFlight: readonly PendingAnswer[],
  ): boolean {
    const { answerSize } = peer
    const before = totalBytes(inFlight)
    let bytes = before
    for (const writes of inMessages(this.fetched(request.keys, inFlight), answerSize.shareBytes)) {
      const size = bytesOf(writes)
      if (bytes > 0 && bytes + size > answerSize.bytes) break
      bytes += size
      this.send(peer, request, this.confirmations.pushOf(writes))
    }
    return bytes > before || inFlight.length === 0
  }

  private send(
    { name, answerSize }: ReplicaPeer,
    request: ReplicaRequest,
    answer: KvMessage,
  ): void {
    const writes = 'writes' in answer ? answer.writes : []
    const token = { kind: 'answer' as const, member: name }
    this.core.answering.set(token, {
      member: name,
      request,
      writes,
      isSent: false,
      bytes: bytesOf(writes),
      startedAt: this.core.at.now,
      finishedBefore: answerSize.finishedBytes,
    })
    this.batches.send(name, answer, token)
  }

  private differences({ request, sums, wantsHistory }: MessageOf<'compare'>): KvMessage {
    const { entries, history } = this.core.state
    const groups = entries
      .groupSums()
      .flatMap((sum, group) =>
        sum === sums[group] ? [] : { group, sums: entries.leafSums(group) },
      )
    const seen = wantsHistory ? history.list() : []
    const evidence = { ...this.responder, writes: this.firstWrites(sums) }
    const { sources } = this.core
    const copied = request >= WANTS_COPIES ? sources.copied() : undefined
    const unfinished = copied && sources.unfinished()
    const awaited = copied && sources.awaited()
    return {
      type: 'differences',
      request,
      groups,
      history: seen,
      evidence,
      copied,
      unfinished,
      awaited,
    }
  }

  /**
   * If our store is small, returns our writes in those groups of the hash tree in which the
   * requester has no writes at all. Sending them with the first answer saves a new member a round
   * trip, which can take seconds if this process is busy.
   */
  private firstWrites(sums: readonly number[]): Write[] {
    const { bytes, entries, reserved } = this.core.state
    if (bytes + reserved.bytes > kvLimits.pushBytes) return []
    return [...entries.values()].filter(
      ({ leaf }) => sums[Math.floor(leaf / LEAVES_OF_GROUP)] === 0,
    )
  }

  private get responder(): Responder {
    const { self, discardedUntil } = this.core.state
    return { originId: self.id, discardedUntil: Math.floor(discardedUntil) }
  }

  private missing(
    { request, room, leaves }: MessageOf<'lack'>,
    maxBytes: number,
  ): MessageOf<'missing'> {
    const { entries } = this.core.state
    const writes: Write[] = []
    let bytes = 0
    let roomLeft = room
    let isWhole = true
    const surplus: number[] = []
    const answer = (doneLeaves: number): MessageOf<'missing'> => {
      const evidence = { ...this.responder, surplus }
      return { type: 'missing', request, doneLeaves, isWhole, writes, evidence }
    }
    for (const [doneLeaves, { leaf, digests }] of leaves.entries()) {
      const unmatched = new Set(digests)
      const lacking = [...entries.writesIn(leaf)].filter(({ digest }) => !unmatched.delete(digest))
      for (const write of lacking) {
        const { valueBytes } = write
        // Skip a value that the requester has no room for. Make an exception if the requester has
        // writes in this leaf that we lack (`unmatched`). The value may replace one of them, and so
        // may fit after all.
        if (valueBytes > roomLeft && unmatched.size === 0) {
          isWhole = false
          continue
        }
        const size = bytesWithoutLargeValue(write)
        const isFull = bytes + size > maxBytes || writes.length >= MAX_WRITES
        if (isFull && writes.length > 0) return answer(doneLeaves)
        bytes += size
        if (unmatched.size === 0) roomLeft -= valueBytes
        writes.push(withoutLargeValue(write))
      }
      for (const digest of unmatched) surplus.push(digest)
    }
    return answer(leaves.length)
  }

  /** The writes of these keys that are not in flight yet. */
  private *fetched(keys: readonly string[], inFlight: readonly PendingAnswer[]): Generator<Write> {
    const sent = new Set(inFlight.flatMap(({ writes }) => writes))
    let bytes = totalBytes(inFlight)
    for (const key of keys) {
      const write = this.core.state.entries.get(key)
      if (write === undefined || sent.has(write)) continue
      bytes += bytesOf([write])
      // Pushes usually carry the small values too, so a longer answer would send more of them twice.
      if (bytes > kvLimits.messageBytes && withoutLargeValue(write) === write) return
      yield write
    }
  }
}

/** Splits writes into messages of at most `maxBytes`, unless a single write is larger. */
function* inMessages(writes: Iterable<Write>, maxBytes: number): Generator<Write[]> {
  let message: Write[] = []
  let bytes = 0
  for (const write of writes) {
    const size = bytesOf([write])
    if (bytes > 0 && bytes + size > maxBytes) {
      yield message
      message = []
      bytes = 0
    }
    message.push(write)
    bytes += size
  }
  if (bytes > 0) yield message
}

function bytesOf(writes: readonly Write[]): number {
  return writes.reduce(
    (sum, write) => sum + WRITE_HEADER_BYTES + write.keyBytes + write.valueBytes,
    0,
  )
}

function totalBytes(answers: readonly PendingAnswer[]): number {
  return answers.reduce((sum, { bytes }) => sum + bytes, 0)
}
