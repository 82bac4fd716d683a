import { messagesIn } from '../messages.ts'
import { memberName, type Observer, type RunEvent, type RunResult } from '../run.ts'
import type { Scenario } from '../scenario.ts'

/** The states in which one member can see another. The page refers to them by index. */
export const beliefs = ['unknown', 'alive', 'suspect', 'failed', 'left'] as const
const beliefAfter: Readonly<Record<string, number>> = {
  join: 1,
  alive: 1,
  suspect: 2,
  fail: 3,
  leave: 4,
  forget: 0,
}

/** The kinds of packet that the timeline distinguishes. `contentOf` classifies each packet. */
export const messageKinds = ['ping', 'ack', 'gossip', 'suspect', 'alive', 'dead', 'user'] as const

/**
 * The history of a run as plain JSON: how each member saw one chosen member (the subject), and up
 * to `MAX_MESSAGES` packets.
 */
export interface Timeline {
  readonly seed: number
  readonly members: number
  readonly subject: number
  readonly untilMs: number
  /** Whether all members knew each other at the start. */
  readonly isJoined: boolean
  readonly beliefs: readonly (readonly [member: number, atMs: number, belief: number])[]
  /**
   * The recorded packets. `kind` is an index into `messageKinds`. `about` is 1 if the packet says
   * that the timeline's chosen member is suspect, alive or dead.
   */
  readonly messages: readonly Message[]
  /**
   * The time of the last recorded message. Recording stops when the timeline has no room for more
   * messages.
   */
  readonly messagesUntilMs: number
  readonly faults: readonly (readonly [atMs: number, text: string, isAboutSubject: 0 | 1])[]
}

type Message = readonly [
  from: number,
  to: number,
  sentMs: number,
  endMs: number,
  kind: number,
  about: 0 | 1,
  isLost: 0 | 1,
]

/** The kinds `suspect`, `alive` and `dead` announce a member's state. They start at this index. */
const FIRST_NEWS = messageKinds.indexOf('suspect')
const MAX_BELIEFS = 100_000
const MAX_MESSAGES = 40_000
const MAX_FAULTS = 2_000
/**
 * Packet recording begins this long before the first fault that hits a member. If the caller
 * chooses the member to show, recording instead begins this long before the caller's `fromMs`
 * (default: 0).
 */
const LEAD_MS = 1_000

/**
 * Chooses the member that the timeline shows. The first choice is a member at which a checker found
 * a violation. Next comes the first member that crashed, and then the member that was wrongly
 * declared failed most often. If this returns undefined, the recorder takes the first member that a
 * fault hits.
 */
export function subjectOf({ violations, measures }: RunResult): number | undefined {
  const named = violations.find(({ member }) => member >= 0)?.member
  if (named !== undefined) return named
  const [crash] = measures.crashes
  if (crash !== undefined) return crash.member
  const max = Math.max(0, ...measures.wronglyFailed)
  return max === 0 ? undefined : measures.wronglyFailed.indexOf(max)
}

/** Records a run. Pass `observe` to simulate(), then call `finish`. */
export class TimelineRecorder {
  private readonly beliefs: [number, number, number][] = []
  private readonly messages: Message[] = []
  private readonly onTheWay = new Map<number, [number, number, number, number, 0 | 1]>()
  private readonly faults: [number, string, 0 | 1][] = []
  private subject: number | undefined
  private name = ''
  private fromMs = Number.POSITIVE_INFINITY
  private lastMs = 0
  private messagesUntilMs = 0

  constructor(subject?: number, fromMs?: number) {
    if (subject !== undefined) this.choose(subject, fromMs ?? 0)
  }

  readonly observe: Observer = (event) => {
    this.lastMs = event.at
    switch (event.type) {
      case 'told':
        this.emitted(event)
        return
      case 'fault':
        this.fault(event)
        return
      case 'sent':
        this.sent(event)
        return
      case 'arrived':
        this.ended(event.id, event.at, 0)
        return
      case 'lost':
        this.ended(event.id, event.at, 1)
        return
      case 'stream':
      case 'timer':
      case 'violation':
      case 'rejected':
        return
    }
  }

  finish(seed: number, members: number, { start }: Scenario): Timeline {
    return {
      seed,
      members,
      subject: this.subject ?? 0,
      untilMs: this.lastMs,
      isJoined: start === 'joined',
      beliefs: this.beliefs,
      messages: this.messages,
      messagesUntilMs: this.messagesUntilMs,
      faults: this.faults,
    }
  }

  private choose(subject: number, fromMs: number): void {
    this.subject = subject
    this.name = memberName(subject)
    this.fromMs = fromMs - LEAD_MS
  }

  private emitted({ at, member, event, subject }: Extract<RunEvent, { type: 'told' }>): void {
    const belief = beliefAfter[event]
    if (belief === undefined || subject !== this.subject) return
    if (this.beliefs.length < MAX_BELIEFS) this.beliefs.push([member, rounded(at), belief])
  }

  private fault({ at, members, text }: Extract<RunEvent, { type: 'fault' }>): void {
    const [first] = members
    if (this.subject === undefined && first !== undefined) this.choose(first, at)
    if (this.faults.length >= MAX_FAULTS) return
    const isAbout = this.subject !== undefined && members.includes(this.subject)
    this.faults.push([rounded(at), text, isAbout ? 1 : 0])
    // A member that is down has no view of the cluster, so its own row in the timeline is `unknown`
    // until it starts again.
    const isDown = /crash|are killed|are stopped/.test(text)
    if (isAbout && (isDown || text.includes('starts again'))) {
      this.beliefs.push([this.subject ?? 0, rounded(at), isDown ? 0 : 1])
    }
  }

  private sent({ at, id, from, to, bytes }: Extract<RunEvent, { type: 'sent' }>): void {
    if (at < this.fromMs || to < 0 || this.messages.length + this.onTheWay.size >= MAX_MESSAGES)
      return
    const [kind, about] = contentOf(bytes, this.name)
    this.messagesUntilMs = at
    this.onTheWay.set(id, [from, to, rounded(at), kind, about])
  }

  private ended(id: number, at: number, isLost: 0 | 1): void {
    const message = this.onTheWay.get(id)
    if (message === undefined) return
    this.onTheWay.delete(id)
    const [from, to, sentMs, kind, about] = message
    this.messages.push([from, to, sentMs, rounded(at), kind, about, isLost])
  }
}

function rounded(ms: number): number {
  return Math.round(ms * 100) / 100
}

const kindsByType: Readonly<Record<string, (typeof messageKinds)[number]>> = {
  ping: 'ping',
  indirectPing: 'ping',
  ackResp: 'ack',
  nackResp: 'ack',
  user: 'user',
}

/**
 * Classifies a packet. If it has a suspect, alive or dead message about the member `subject`, that
 * message decides the kind. Otherwise the packet's first message does.
 */
function contentOf(bytes: Uint8Array, subject: string): [kind: number, about: 0 | 1] {
  const messages = messagesIn(bytes)
  for (const message of messages) {
    if (message.node !== subject) continue
    const kind = messageKinds.indexOf(message.type as (typeof messageKinds)[number])
    if (kind >= FIRST_NEWS) return [kind, 1]
  }
  return [messageKinds.indexOf(kindsByType[messages[0]?.type ?? ''] ?? 'gossip'), 0]
}
