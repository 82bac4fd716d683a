import { Buffer } from 'node:buffer'
import { LONGEST_TIMEOUT_MS } from '../limits.ts'
import { HEAD_BYTES } from './checks.ts'
import type { Ask, FrameOf } from './frame.ts'
import type { Parcel } from './lanes.ts'
import type { LinkLimits } from './limits.ts'
import type { Link, Peer } from './link.ts'

/** What became of a question. */
export type Answer =
  | GivenAnswer
  /** The member left, failed or restarted, or the connection broke: it may have run or not. */
  | { readonly outcome: 'lost' }
  /** The member was gone before the question went out, so nothing ran. */
  | { readonly outcome: 'unsent' }
  /** No answer came in time. Unless it never went out, it may have run. */
  | { readonly outcome: 'late'; readonly isUnsent: boolean }

export type GivenAnswer = Omit<FrameOf<'answer'>, 'type' | 'id'>

/** Something that we ask one peer. */
export interface Question extends Omit<Ask, 'id'> {
  readonly answered: (answer: Answer) => void
}

/** Says whether it never went out, so that it cannot have run. */
export type GiveUp = (now: number) => boolean

/** Something that a peer asks us, to be answered once. Its `data` is good only during `asked`. */
export interface Request extends Ask {
  readonly link: Link
  /** Neither answered nor cancelled. */
  isOpen: boolean
  /** Called when nobody waits for the answer any more. To be set by who works on it. */
  cancelled: (() => void) | undefined
}

interface Asked {
  readonly id: number
  readonly question: Question
  /** When the answer is of no more use. */
  readonly until: number
  /** Where it was written; undefined: it was not yet. */
  link: Link | undefined
  /** What is too large to be written at once. */
  parcel: Parcel | undefined
}

/**
 * All that we ask one peer. Bound: `limits.questions` and `limits.questionsBytes`. In an array, since a
 * `Map` that lives for long and changes all the time keeps what it had until the next full collection.
 */
class UnderWay {
  size = 0
  bytes = 0
  /** When all of them end, since the member is gone. */
  endsAt = Number.POSITIVE_INFINITY
  /** A question's place is its number modulo the length. At most half of them are used. */
  private places: (Asked | undefined)[] = [undefined, undefined]
  private lastId = 0

  /** Its number is never used again. */
  add(question: Question, until: number): Asked {
    if (2 * this.size >= this.places.length) this.grow()
    const { places } = this
    let id = ++this.lastId
    while (places[id % places.length] !== undefined) id = ++this.lastId
    const asked: Asked = { id, question, until, link: undefined, parcel: undefined }
    places[id % places.length] = asked
    this.size++
    this.bytes += question.data.length
    return asked
  }

  /** Undefined: it is over already. */
  end(id: number): Asked | undefined {
    const place = id % this.places.length
    const asked = this.places[place]
    if (asked?.id !== id) return undefined
    this.places[place] = undefined
    this.size--
    this.bytes -= asked.question.data.length
    return asked
  }

  /** In the order in which they were asked. */
  get all(): Asked[] {
    const all = this.places.filter((asked) => asked !== undefined)
    return all.sort((one, other) => one.id - other.id)
  }

  /** Returns those whose time is over, in order, and when the first of the others ends. */
  expired(now: number): { readonly over: Asked[]; readonly next: number } {
    const over: Asked[] = []
    let next = Number.POSITIVE_INFINITY
    for (const asked of this.places) {
      if (asked === undefined) continue
      if (asked.until > now) next = Math.min(next, asked.until)
      else over.push(asked)
    }
    return { over: over.sort((one, other) => one.id - other.id), next }
  }

  private grow(): void {
    const places = Array.from<Asked | undefined>({ length: 2 * this.places.length })
    for (const asked of this.all) places[asked.id % places.length] = asked
    this.places = places
  }
}

export interface AskEffects {
  /** A peer asks; to be answered by `Links.answer`. */
  asked(request: Request): void
}

/**
 * Questions to one member, each answered once. One that was written is never sent again, since it may
 * have run: when its connection breaks, it is lost. One that was not written goes out on the next.
 */
export class Asks {
  private readonly effects: AskEffects
  private readonly limits: LinkLimits
  private readonly asked = new Map<Peer, UnderWay>()
  /** What peers asked and we have not answered, by the link. Bound: the same, for each. */
  private readonly requests = new Map<Link, Map<number, Request>>()

  constructor(effects: AskEffects, limits: LinkLimits) {
    this.effects = effects
    this.limits = limits
  }

  /** Whether something for that peer waits for a link. */
  isWaiting(peer: Peer): boolean {
    return peer.link === undefined && (this.asked.get(peer)?.size ?? 0) > 0
  }

  /** Returns what gives it up. Undefined: too many are under way. */
  ask(now: number, peer: Peer, question: Question): GiveUp | undefined {
    let toPeer = this.asked.get(peer)
    if (toPeer === undefined) {
      toPeer = new UnderWay()
      this.asked.set(peer, toPeer)
    }
    const { questions, questionsBytes } = this.limits
    const bytes = toPeer.bytes + question.data.length
    if (toPeer.size >= questions || bytes > questionsBytes) return undefined
    const until = now + timeoutOf(question)
    const asked = toPeer.add(question, until)
    if (peer.link !== undefined) write(now, peer.link, asked)
    return (then) => toPeer.end(asked.id) !== undefined && takeBack(then, asked)
  }

  /** Whatever is under way to that peer then ends in `tick`, though its link may stay. */
  endAt(peer: Peer, at: number): void {
    const toPeer = this.asked.get(peer)
    if (toPeer !== undefined) toPeer.endsAt = at
  }

  /** Ends what was not answered in time. Returns when to look again. */
  tick(now: number): number {
    let next = Number.POSITIVE_INFINITY
    for (const toPeer of this.asked.values()) {
      const isGone = toPeer.endsAt <= now
      if (isGone) toPeer.endsAt = Number.POSITIVE_INFINITY
      next = Math.min(next, toPeer.endsAt)
      if (toPeer.size === 0) continue
      const expired = toPeer.expired(isGone ? Number.POSITIVE_INFINITY : now)
      next = Math.min(next, expired.next)
      for (const asked of expired.over) {
        if (toPeer.end(asked.id) !== undefined) {
          asked.question.answered(noAnswer(isGone, takeBack(now, asked)))
        }
      }
    }
    return next
  }

  /** Once for a request; one that was cancelled is passed over. False: the peer takes no answers. */
  answer(now: number, request: Request, answer: GivenAnswer): boolean {
    if (!request.isOpen) return true
    request.isOpen = false
    const { link, id } = request
    const { outcome, form, data } =
      HEAD_BYTES + answer.data.length > this.limits.frameBytes ? TOO_LARGE : answer
    link.send(now, { type: 'answer', id, outcome, form, data })
    this.requests.get(link)?.delete(id)
    return link.lanes.waitingBytes <= this.limits.questionsBytes
  }

  opened(now: number, link: Link): void {
    for (const asked of this.asked.get(link.peer)?.all ?? []) write(now, link, asked)
  }

  closed(link: Link): void {
    for (const asked of this.asked.get(link.peer)?.all ?? []) {
      if (asked.link !== link) continue
      if (asked.parcel === undefined || !isUnsent(asked.parcel)) {
        this.settle(link.peer, asked.id, { outcome: 'lost' })
      } else asked.link = undefined
    }
    for (const request of this.requests.get(link)?.values() ?? []) cancel(request)
    this.requests.delete(link)
  }

  /** The member is gone: what was not written will not be. */
  lost(peer: Peer): void {
    for (const { id } of this.asked.get(peer)?.all ?? [])
      this.settle(peer, id, { outcome: 'unsent' })
    this.asked.delete(peer)
  }

  heard(now: number, link: Link, frame: FrameOf<'ask' | 'answer' | 'cancel'>): void {
    if (frame.type === 'answer') {
      // Most who ask read the answer after this call, when the socket's bytes may be others.
      const { id, outcome, form, data } = frame
      this.settle(link.peer, id, { outcome, form, data: Buffer.from(data) })
      return
    }
    const ofLink = this.requests.get(link)
    if (frame.type === 'cancel') {
      const request = ofLink?.get(frame.id)
      ofLink?.delete(frame.id)
      if (request !== undefined) cancel(request)
      return
    }
    if (ofLink !== undefined && ofLink.size >= this.limits.questions) {
      link.send(now, { type: 'answer', id: frame.id, outcome: 'overload', form: 0, data: NOTHING })
      return
    }
    // Named one by one, here and below: a spread takes longer than all the rest of a question.
    const { id, handler, key, timeoutMs, form, data } = frame
    const request: Request = {
      id,
      handler,
      key,
      timeoutMs,
      form,
      data,
      link,
      isOpen: true,
      cancelled: undefined,
    }
    this.effects.asked(request)
    // Most are answered at once, and need not be remembered.
    if (!request.isOpen) return
    if (link.peer.link !== link) cancel(request)
    else this.requests.set(link, (ofLink ?? new Map<number, Request>()).set(id, request))
  }

  private settle(peer: Peer, id: number, answer: Answer): void {
    this.asked.get(peer)?.end(id)?.question.answered(answer)
  }
}

const NOTHING = new Uint8Array(0)

const TOO_LARGE: GivenAnswer = {
  outcome: 'threw',
  form: 0,
  data: Buffer.from('[{"message":"The answer is too large to be sent.","code":"ERR_TOO_LARGE"}]'),
}

/** The wire and the timers take only whole numbers in a range. */
export function timeoutOf({ timeoutMs }: Question): number {
  return timeoutMs > 0 ? Math.min(Math.ceil(timeoutMs), LONGEST_TIMEOUT_MS) : 0
}

function noAnswer(isGone: boolean, isUnsent: boolean): Answer {
  if (!isGone) return { outcome: 'late', isUnsent }
  return isUnsent ? { outcome: 'unsent' } : { outcome: 'lost' }
}

function cancel(request: Request): void {
  request.isOpen = false
  request.cancelled?.()
}

function write(now: number, link: Link, asked: Asked): void {
  const { handler, key, form, data } = asked.question
  const timeoutMs = timeoutOf(asked.question)
  asked.link = link
  asked.parcel = link.send(now, { type: 'ask', id: asked.id, handler, key, timeoutMs, form, data })
}

/** Returns whether it never went out. */
function takeBack(now: number, { id, link, parcel }: Asked): boolean {
  if (link === undefined) return true
  if (parcel !== undefined && isUnsent(parcel)) {
    link.lanes.giveUp(parcel)
    return true
  }
  link.send(now, { type: 'cancel', id })
  return false
}

/** What did not go out whole has not run. */
function isUnsent(parcel: Parcel): boolean {
  return parcel.rest.length > 0
}
