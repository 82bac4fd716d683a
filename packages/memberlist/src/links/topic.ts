import type { Run } from './frame.ts'
import type { Link } from './link.ts'

/** Turns a run into one content for each message, in the forms that version 1 reads. */
export type Unbatch = (run: Run) => readonly Pick<Run, 'form' | 'data'>[]

/** One run of messages, as it goes on the wire to everybody who listens. */
export interface LogEntry {
  readonly topic: Topic
  readonly place: number
  /** Number of its last message. */
  readonly last: number
  readonly publishedAt: number
  readonly frame: Uint8Array
  readonly unbatch: Unbatch | undefined
  /** The next one of the same topic. */
  next: LogEntry | undefined
}

/** A peer that listens to one of our topics. */
export interface Listener {
  readonly topic: Topic
  readonly link: Link
  /** Shared by the listeners of a link: those whose next message has left the log. */
  readonly overrun: Set<Listener>
  readonly ticket: number
  /** It had everything up to this number, or knows what it missed. */
  after: number
  /** The last number that it will not get: it came too late for it, or was too slow. */
  missed: number
  /** Whether it was told where we are; always before the first message. */
  isPlaced: boolean
}

/** Where a listener begins. */
export interface Beginning {
  /** It needs what has a greater number. */
  readonly after: number
  /** When the message with that number was published; undefined: there is none. */
  readonly publishedAt: number | undefined
  /** Place in the log of the first entry that it needs; Infinity: it needs none. */
  readonly place: number
}

/**
 * What a publisher knows of one topic. Numbers begin at the count of all messages of this life, so
 * that a topic that was forgotten never uses one twice.
 */
export class Topic {
  readonly name: string
  readonly id: number
  readonly listeners = new Map<Link, Listener>()
  /** Of the last message published. */
  number: number
  /** Of the last message that is no longer in the log, and when it was published. */
  gone: number
  goneAt: number | undefined
  /** The ends of what the log has of this topic. */
  private oldest: LogEntry | undefined
  private newest: LogEntry | undefined

  /** `goneAt`: whether, and until when, something may have been published that was forgotten. */
  constructor(name: string, id: number, number: number, goneAt: number | undefined) {
    this.name = name
    this.id = id
    this.number = number
    this.gone = number
    this.goneAt = goneAt
  }

  get hasPublished(): boolean {
    return this.oldest !== undefined || this.goneAt !== undefined
  }

  /** Nobody listens, and the log has nothing of it. */
  get isIdle(): boolean {
    return this.listeners.size === 0 && this.oldest === undefined
  }

  logged(entry: LogEntry): void {
    this.number = entry.last
    if (this.newest === undefined) this.oldest = entry
    else this.newest.next = entry
    this.newest = entry
  }

  /** The log dropped its oldest entry, which was ours. */
  dropped(entry: LogEntry): void {
    this.gone = entry.last
    this.goneAt = entry.publishedAt
    this.oldest = entry.next
    if (entry === this.newest) this.newest = undefined
    entry.next = undefined
    for (const listener of this.listeners.values()) {
      if (listener.after < entry.last) listener.overrun.add(listener)
    }
  }

  /** For somebody who needs that entry and all later ones. */
  begin(isNeeded: (entry: LogEntry) => boolean): Beginning {
    let after = this.gone
    let publishedAt = this.goneAt
    for (let entry = this.oldest; entry !== undefined; entry = entry.next) {
      if (isNeeded(entry)) return { after, publishedAt, place: entry.place }
      after = entry.last
      publishedAt = entry.publishedAt
    }
    return { after, publishedAt, place: Number.POSITIVE_INFINITY }
  }
}
