// Before a conditional write, a member asks every other store about the key:
//
//   add ──▶ propose ──▶ every store ──▶ opinion: its newer write, and whether it goes first
//             ▲                            │
//             └── some store goes first ◀──┴──▶ no store does: check the condition, and write
//
// Safety needs one rule: a member that lets another go first writes that key only after a new
// proposal. Tickets decide only who goes first. docs/internals/kv.md has the argument.
import { encodeMessage, type MessageOf, WANTS_DECLINES } from '../wire/message.ts'
import type { Batches } from './batches.ts'
import { type ReplicaCore, ROUND_MS } from './core.ts'
import type { IncomingWrites } from './inbox.ts'
import { opinionOn } from './opinion.ts'
import type { ReplicaPeer } from './peers.ts'
import { PendingMap } from './pending-map.ts'
import { Tickets } from './tickets.ts'
import { versionText, type Write } from './write.ts'

const PROPOSAL_KEYS = 1_024
/** How many proposals may be open. Further keys wait, and share a later proposal. */
const WINDOW = 4
/** How long a member that has given way waits before it asks again. */
const RETRY_MS = 5
/** A process that stood still for this long may have been declared failed meanwhile. */
const PAUSED_MS = 2_000

/** A write that waits until the other stores have answered. */
export interface Attempt {
  readonly key: string
  readonly ifVersion: string | undefined
  /** True for a write without a condition, which waits only for the earlier writes of its key. */
  readonly isPlain: boolean
  /** Whether later writes of the key at this member must not take effect before this one. */
  readonly isOrdered: boolean
  /** Whether the condition holds in the replica now. */
  isMet(): boolean
  /**
   * Checks the condition against the replica, and writes the key if it holds. Unlike an effect, this
   * calls `Replica.write` at once, so that no other member's proposal comes in between.
   */
  run(): void
  /** The write ends: a newer value does not fit, or a later local write cannot wait for it. */
  refuse(reason: 'full' | 'overtaken'): void
}

/** This member's intent to write a key. */
interface Intent {
  readonly key: string
  /** In the order of the calls. */
  readonly attempts: Set<Attempt>
  /** The turn of the event loop in which the last ordered attempt was added. */
  orderedIn: number | undefined
  proposal: Proposal | undefined
  /** The attempts that began before the proposal. Its answers may be too old for later ones. */
  covered: readonly Attempt[]
  /** Whether another member goes first. The proposal can then refuse attempts, but allow none. */
  givesWay: boolean
  /** The last member whose answer made us ask again. */
  obstacle: string | undefined
}

interface Proposal {
  readonly message: MessageOf<'propose'>
  readonly intents: readonly Intent[]
  readonly answered: Set<ReplicaPeer>
  /** How many of the intents still rely on this proposal. */
  users: number
  readonly sentAt: number
}

/** Makes conditional writes hold for the cluster. Their callers limit their number and duration. */
export class Conditions {
  private readonly core: ReplicaCore
  private readonly batches: Batches
  private readonly inbox: IncomingWrites
  private readonly tickets: Tickets
  private readonly intents = new PendingMap<string, Intent>()
  private readonly proposals = new Map<number, Proposal>()
  /** The intents for the next proposal, and those that first wait for `RETRY_MS`. */
  private due: Intent[] = []
  private resting: Intent[] = []
  private isArmed = false
  private turn = 0
  private awakeAt = Number.NEGATIVE_INFINITY

  constructor(core: ReplicaCore, batches: Batches, inbox: IncomingWrites) {
    this.core = core
    this.batches = batches
    this.inbox = inbox
    this.tickets = new Tickets(core)
  }

  /** The attempt runs at once if there is nobody to ask, or if no answer could make it succeed. */
  add(attempt: Attempt): void {
    const { key } = attempt
    let intent = this.intents.get(key)
    if (intent === undefined && this.asked().length === 0) attempt.run()
    else if (this.isOutdated(attempt)) this.lose(attempt)
    else {
      intent ??= this.newIntent(key)
      intent.attempts.add(attempt)
      if (attempt.isOrdered) intent.orderedIn = this.turn
      this.soon()
    }
  }

  /**
   * Call this before a write without a condition. Returns true if that write must wait, as a plain
   * attempt, for a conditional write of the same turn. A write of a later turn never waits, so the
   * conditional writes before it are refused: they would otherwise undo it.
   */
  precedes(key: string): boolean {
    const intent = this.intents.size > 0 ? this.intents.get(key) : undefined
    if (intent?.orderedIn === undefined) return false
    if (intent.orderedIn === this.turn) return true
    this.refuseAll(intent, 'overtaken')
    return false
  }

  /** Gives up an attempt, and returns the members that it was waiting for. */
  withdraw(attempt: Attempt): string[] {
    const intent = this.intents.get(attempt.key)
    if (intent?.attempts.delete(attempt) !== true) return []
    const awaited = this.awaitedBy(intent)
    this.tickets.giveBack(intent.key)
    this.advance(intent)
    return awaited
  }

  /**
   * Returns the stores that count, and have answered about the attempt that is running. By default,
   * a conditional write succeeds only once one of them has it.
   */
  witnesses(): ReplicaPeer[] {
    return this.asked().filter(({ claims }) => this.core.touch.counts(claims))
  }

  /** Answers another member's proposal. */
  proposed(peer: ReplicaPeer, message: MessageOf<'propose'>): void {
    peer.wantsDeclines = message.request >= WANTS_DECLINES
    const opinion = opinionOn(this.core, message, (key, ticket) => {
      const intent = this.intents.get(key)
      if (this.tickets.goesFirst(key, intent !== undefined, ticket, peer.name)) return true
      if (intent !== undefined) giveWay(intent, peer)
      return false
    })
    // A write that our disk may still refuse must not reach another member.
    if (opinion.writes.some(({ key }) => this.core.state.entries.get(key)?.isProvisional))
      this.batches.send(peer.name, opinion)
    else this.core.send(peer.name, opinion)
  }

  answered(peer: ReplicaPeer, { request, objections, writes }: MessageOf<'opinion'>): void {
    this.noticePause()
    const proposal = this.proposals.get(request)
    if (proposal === undefined || proposal.answered.has(peer)) return
    proposal.answered.add(peer)
    for (const write of writes) {
      const intent = this.intents.get(write.key)
      if (intent === undefined) continue
      const outcome = this.inbox.learn(peer, write)
      if (outcome === 'full') this.refuseAll(intent, 'full')
      else this.advance(intent)
      if (outcome !== 'pending') continue
      intent.obstacle = peer.name
      this.askAgain(intent)
    }
    for (const place of objections) {
      const intent: Intent | undefined = proposal.intents.at(place)
      if (intent?.proposal === proposal) giveWay(intent, peer)
    }
    this.conclude(proposal)
  }

  /** A member that has given way need not wait any longer once the other's write has arrived. */
  pushed(writes: readonly Write[]): void {
    if (this.intents.size === 0) return
    const intents = writes.flatMap(({ key }) => this.intents.get(key) ?? [])
    for (const intent of intents) this.advance(intent)
    if (intents.every(({ attempts }) => attempts.size === 0)) return
    this.due = [...this.resting.splice(0), ...this.due]
    this.soon()
  }

  /** Asks for the timer `proposal`, which fires at the end of this turn of the event loop. */
  soon(): void {
    if (this.isArmed || this.intents.size === 0) return
    this.isArmed = true
    this.core.effects.setTimer('proposal', 0)
  }

  timerFired(timer: 'proposal' | 'retry'): void {
    this.turn++
    if (timer === 'proposal') this.isArmed = false
    else this.due = [...this.resting.splice(0), ...this.due]
    this.noticePause()
    for (const proposal of this.proposals.values()) this.conclude(proposal)
    while (this.due.length > 0 && this.proposals.size < WINDOW) {
      this.ask(this.due.splice(0, PROPOSAL_KEYS))
    }
  }

  /** Repeats the proposals that some member has not answered. */
  round(): void {
    const { now } = this.core.at
    this.noticePause()
    this.tickets.round()
    this.due = this.due.filter(({ attempts }) => attempts.size > 0)
    for (const proposal of this.proposals.values()) {
      if (now - proposal.sentAt >= ROUND_MS) this.send(proposal)
    }
    this.soon()
  }

  private newIntent(key: string): Intent {
    const intent: Intent = {
      key,
      attempts: new Set(),
      orderedIn: undefined,
      proposal: undefined,
      covered: [],
      givesWay: false,
      obstacle: undefined,
    }
    this.intents.set(key, intent)
    this.due.push(intent)
    return intent
  }

  private asked(): ReplicaPeer[] {
    const { at, peers } = this.core
    return peers.all.filter(
      (peer) => peer.claims.answersConditions === true && !peers.wasNeverLinked(peer, at.now),
    )
  }

  private silent({ answered }: Proposal): ReplicaPeer[] {
    return this.asked().filter((peer) => !answered.has(peer))
  }

  private awaitedBy({ obstacle, proposal: own }: Intent): string[] {
    // An intent without a proposal may be waiting for room in the window.
    const proposal = own ?? [...this.proposals.values()].at(0)
    const silent = proposal === undefined ? [] : this.silent(proposal).map(({ name }) => name)
    // A proposal that was only just sent says nothing about the members that have not answered it.
    const isOverdue = proposal !== undefined && this.core.at.now - proposal.sentAt >= ROUND_MS
    return isOverdue || obstacle === undefined ? silent : [obstacle]
  }

  private ask(due: readonly Intent[]): void {
    const { at, random, state, time } = this.core
    for (const intent of due) this.advance(intent)
    const intents = due.filter(({ attempts }) => attempts.size > 0)
    if (intents.length === 0) return
    const held = intents.map(({ key }) => state.entries.get(key))
    const message: MessageOf<'propose'> = {
      type: 'propose',
      // A random number, because an answer to an earlier process with our name may still arrive.
      request: WANTS_DECLINES + random(2 ** 32),
      keys: intents.map(({ key }, place) => ({
        key,
        digest: held[place]?.digest ?? 0,
        ticket: this.tickets.take(key),
      })),
      old: held.flatMap((write) =>
        write?.hasValue === true && state.mayBeDeleted(write, time) ? write.withoutValue() : [],
      ),
    }
    const proposal: Proposal = {
      message,
      intents,
      answered: new Set(),
      users: intents.length,
      sentAt: at.now,
    }
    for (const intent of intents) {
      intent.proposal = proposal
      intent.covered = [...intent.attempts]
      intent.givesWay = false
    }
    this.proposals.set(message.request, proposal)
    this.send(proposal)
    this.conclude(proposal)
  }

  private send(proposal: Proposal): void {
    const bytes = encodeMessage(proposal.message)
    for (const { name } of this.silent(proposal)) this.core.sendEncoded(name, bytes, undefined)
  }

  /** Runs the attempts of a proposal, once every store that we list now has answered it. */
  private conclude(proposal: Proposal): void {
    if (this.silent(proposal).length > 0) return
    for (const intent of proposal.intents) {
      if (intent.proposal !== proposal) continue
      if (this.runCovered(intent)) {
        this.detach(intent)
        intent.obstacle = undefined
        this.tickets.giveBack(intent.key)
        this.advance(intent)
        if (intent.attempts.size > 0) this.due.push(intent)
      } else this.askAgain(intent)
    }
    if (this.due.length > 0) this.soon()
  }

  /** Returns false if an attempt must wait for another member. A refusal need not wait. */
  private runCovered({ attempts, covered, givesWay }: Intent): boolean {
    for (const attempt of covered) {
      if (!attempts.has(attempt)) continue
      if (givesWay && !attempt.isPlain && attempt.isMet()) return false
      attempts.delete(attempt)
      attempt.run()
    }
    return true
  }

  /** Ends the attempts that need no further answer, and the intent if no other attempt remains. */
  private advance(intent: Intent): void {
    const { attempts, key } = intent
    if (this.intents.get(key) !== intent) return
    let isFirst = true
    for (const attempt of attempts) {
      if (isFirst && attempt.isPlain) {
        attempts.delete(attempt)
        attempt.run()
      } else if (this.isOutdated(attempt)) {
        attempts.delete(attempt)
        this.lose(attempt)
      } else isFirst = false
    }
    if (attempts.size > 0) return
    this.detach(intent)
    this.intents.delete(key)
    this.tickets.ended(key)
  }

  private refuseAll(intent: Intent, reason: 'full' | 'overtaken'): void {
    for (const attempt of intent.attempts) {
      if (attempt.isPlain) continue
      intent.attempts.delete(attempt)
      attempt.refuse(reason)
    }
    this.advance(intent)
  }

  /** Versions only grow, so no answer can bring back one that is older than ours. */
  private isOutdated({ key, ifVersion }: Attempt): boolean {
    if (ifVersion === undefined) return false
    const held = this.core.state.entries.get(key)
    return held !== undefined && ifVersion < versionText(held)
  }

  private lose(attempt: Attempt): void {
    this.tickets.lost(attempt.key, attempt.ifVersion ?? '')
    attempt.run()
  }

  /** Discards the answers that the intent has so far. */
  private askAgain(intent: Intent): void {
    if (intent.proposal === undefined) return
    this.detach(intent)
    if (this.resting.push(intent) === 1) this.core.effects.setTimer('retry', RETRY_MS)
  }

  private detach(intent: Intent): void {
    const { proposal } = intent
    intent.proposal = undefined
    if (proposal === undefined || --proposal.users > 0) return
    this.proposals.delete(proposal.message.request)
    if (this.due.length > 0) this.soon()
  }

  /** While this process stood still, the others may have given up on it, and written its keys. */
  private noticePause(): void {
    const { now } = this.core.at
    const wasPaused = now - this.awakeAt >= PAUSED_MS
    this.awakeAt = now
    if (wasPaused) for (const intent of this.intents.values()) this.askAgain(intent)
  }
}

function giveWay(intent: Intent, { name }: ReplicaPeer): void {
  intent.givesWay = true
  intent.obstacle = name
}
