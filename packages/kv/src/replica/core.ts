import type { KvSettings } from '../settings.ts'
import { type KvWarning, type RefusalReason, refusalReasons } from '../store.ts'
import { encodeMessage, type KvMessage } from '../wire/message.ts'
import type { TimedAnswer } from './answer-size.ts'
import { Clock } from './clock.ts'
import { CopyMachine } from './copy-machine.ts'
import { CopySources } from './copy-sources.ts'
import type { Instant, ReplicaEffects, ReplicaRandom, SendToken } from './effects.ts'
import type { Peers, ReplicaRequest } from './peers.ts'
import type { ReplicaState } from './state.ts'
import type { Touch } from './touch.ts'
import type { Origin, Write } from './write.ts'

/** The interval of a replica's periodic work, such as retrying requests and sending statuses. */
export const ROUND_MS = 200

/** A transfer counts as stalled after this time without progress. */
export const STALL_MS = 5_000
/**
 * The link's progress may come from other traffic, such as topics. So it excuses a peer that owes
 * us an answer only for this long.
 */
const LONGEST_EXCUSE_MS = 300_000

/** One of our answers that is in flight. */
export interface PendingAnswer extends TimedAnswer {
  readonly member: string
  readonly request: ReplicaRequest
  readonly writes: readonly Write[]
  /** False while the answer waits for our own disk. */
  isSent: boolean
}

/** The state and services that all parts of one replica share. */
export class ReplicaCore {
  readonly settings: KvSettings
  readonly state: ReplicaState
  readonly peers: Peers
  readonly effects: ReplicaEffects
  readonly random: ReplicaRandom
  readonly counters = newCounters()
  readonly clock: Clock
  readonly sources: CopySources
  readonly copy = new CopyMachine()
  readonly touch: Touch
  /** The name of the local member. It is empty until the replica starts. */
  name = ''
  at: Instant = { now: 0, wallMs: 0 }
  /** When we last took a new write from a peer that was ahead. */
  progressAt = Number.NEGATIVE_INFINITY
  /** Our answers that are in flight. */
  readonly answering = new Map<SendToken, PendingAnswer>()

  constructor(
    settings: KvSettings,
    state: ReplicaState,
    peers: Peers,
    effects: ReplicaEffects,
    random: ReplicaRandom,
    touch: Touch,
  ) {
    this.touch = touch
    this.settings = settings
    this.state = state
    this.peers = peers
    this.effects = effects
    this.random = random
    this.clock = new Clock(settings.maxSkewMs)
    this.sources = new CopySources(state, peers, () => this.at.now)
  }

  get time(): number {
    return this.clock.time(this.at)
  }

  /** Whether bulk data is moving between us and the member. */
  isMoving(member: string): boolean {
    return (this.effects.stalledMs?.(member) ?? STALL_MS) < STALL_MS
  }

  /** Whether a slow line may explain why the member has not answered since that time. */
  mayBeUnderWay(member: string, since: number): boolean {
    return this.at.now - since < LONGEST_EXCUSE_MS && this.isMoving(member)
  }

  answersTo(member: string): PendingAnswer[] {
    return [...this.answering.values()].filter((answer) => answer.member === member)
  }

  /** Our answers that are crossing the link to the member, unless that link has stalled. */
  answersUnderWay(member: string): PendingAnswer[] {
    return this.answersTo(member).filter(({ isSent }) => isSent && this.isMoving(member))
  }

  newOrigin(): Origin {
    return { id: randomId(this.random), name: this.name }
  }

  /**
   * Switches to a new origin (the identity under which we write) if a peer reports a write from our
   * origin that we never made. Such a write means a forgery or a bug. Without the switch, a later
   * write of ours would reuse its sequence number.
   */
  checkOwnNumber(originId: string, number: number): void {
    const { state } = this
    if (originId !== state.self.id || number <= state.number) return
    state.self = this.newOrigin()
    this.warn(
      'forged',
      "A peer has reported forged writes in this member's name. This member now writes under a new " +
        'identity, so its own writes are safe. Unless this was a test, change the gossip key.',
    )
  }

  /**
   * Sends a message at once. For answers and confirmations, use `Batches.send` instead, which waits
   * until the writes that they list are stored.
   */
  send(member: string, message: KvMessage, token?: SendToken): void {
    this.sendEncoded(member, encodeMessage(message), token)
  }

  sendEncoded(member: string, bytes: Uint8Array, token: SendToken | undefined): void {
    this.counters.messagesSent++
    this.counters.bytesSent += bytes.length
    const answer = token?.kind === 'answer' ? this.answering.get(token) : undefined
    if (answer !== undefined) answer.isSent = true
    this.effects.send(member, bytes, token)
  }

  /**
   * Call this when a message is discarded instead of sent. A discarded answer must stop counting as
   * in flight, or it would block the next ones.
   */
  dropMessage(token: SendToken | undefined): void {
    if (token !== undefined) this.answering.delete(token)
  }

  refuse(reason: RefusalReason, member: string): void {
    this.counters.refused[reason]++
    if (reason === 'full') this.copy.refused(this.at.now)
    this.effects.emit({ type: 'refused', reason, member })
  }

  warn(code: KvWarning['code'], text: string): void {
    this.effects.emit({ type: 'warning', warning: { code, text } })
  }
}

export function randomId(random: ReplicaRandom): string {
  const word = (): string =>
    random(2 ** 32)
      .toString(16)
      .padStart(8, '0')
  return word() + word()
}

export type Counters = ReturnType<typeof newCounters>

export function newCounters() {
  const refused = Object.fromEntries(refusalReasons.map((reason) => [reason, 0]))
  return {
    replicated: 0,
    superseded: 0,
    refused: refused as Record<RefusalReason, number>,
    comparisons: 0,
    comparisonsFailed: 0,
    rewritten: 0,
    missed: 0,
    messagesSent: 0,
    bytesSent: 0,
    messagesReceived: 0,
    bytesReceived: 0,
  }
}
