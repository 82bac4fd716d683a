import { once } from 'node:events'
import type { ServerResponse } from 'node:http'
import { httpLimits } from '../../../contract/limits.ts'
import { HttpProblem } from '../../../contract/problem.ts'
import { constantHeaders, headerList, StreamReply } from './reply.ts'

const headers = {
  'content-type': 'text/event-stream',
  'cache-control': 'no-store',
  'x-accel-buffering': 'no',
}

const SWEEP_MS = 1_000
const WARNING_INTERVAL_MS = 60_000

const streaming = new WeakSet<ServerResponse>()

/** Whether this answer is an open stream of events. Those have limits of their own. */
export function isEventStream(outgoing: ServerResponse): boolean {
  return streaming.has(outgoing)
}

interface StreamOptions {
  readonly maxReaders?: number
  /** Is called once a minute at most while readers are refused. */
  readonly warn?: (text: string) => void
}

export class EventStreams {
  private readonly what: string
  private readonly options: StreamOptions
  private readonly readers = new Set<EventReader>()
  private sweeper: NodeJS.Timeout | undefined
  private warnedAt = Number.NEGATIVE_INFINITY

  /** @param what as it stands after "readers of": `the events` */
  constructor(what: string, options: StreamOptions = {}) {
    this.what = what
    this.options = options
  }

  /**
   * @param start begins to send to the reader; what it returns is called once, when the reader is gone
   * @returns what throws an HttpProblem when it is opened while there are too many readers
   */
  reply(start: (reader: EventReader) => () => void): StreamReply {
    return new StreamReply(headers, (outgoing, more) => {
      this.checkRoom()
      const reader = new EventReader(outgoing, this.shareBytes)
      // Nothing is written yet: if this fails, that is answered as an error.
      const stop = start(reader)
      this.readers.add(reader)
      if (this.readers.size > httpLimits.streamReaders) {
        this.sweeper ??= setInterval(() => this.sweep(), SWEEP_MS).unref()
      }
      reader.begin(more, () => {
        this.readers.delete(reader)
        stop()
      })
    })
  }

  private readonly shareBytes = (): number =>
    Math.min(httpLimits.behindBytes, httpLimits.allBehindBytes / this.readers.size)

  private checkRoom(): void {
    const { maxReaders = httpLimits.streamReaders, warn } = this.options
    if (this.readers.size < maxReaders) return
    const text = `${maxReaders} readers of ${this.what} are connected already.`
    if (performance.now() - this.warnedAt >= WARNING_INTERVAL_MS) {
      this.warnedAt = performance.now()
      warn?.(`${text} Further ones are refused. Spread the clients over more agents.`)
    }
    throw new HttpProblem('ERR_OVERLOAD', text)
  }

  /** Each stalled reader may exceed its share by one frame, and thousands of those add up. */
  private sweep(): void {
    if (this.readers.size <= httpLimits.streamReaders) {
      clearInterval(this.sweeper)
      this.sweeper = undefined
      return
    }
    let bytes = 0
    for (const reader of this.readers) {
      const { stalledBytes } = reader
      if (bytes + stalledBytes > httpLimits.allBehindBytes) reader.cutOff()
      else bytes += stalledBytes
    }
  }
}

/**
 * One event of a stream, with the id that a reader sends when it reconnects.
 * @param type browsers give it to the listeners for that type; default `message`
 */
export function frame(id: string | undefined, json: string, type?: string): string {
  const head = `${id === undefined ? '' : `id: ${id}\n`}${type === undefined ? '' : `event: ${type}\n`}`
  return `${head}data: ${json}\n\n`
}

class EventReader {
  private readonly outgoing: ServerResponse
  /** Frames from before the head. */
  private early: (Buffer | string)[] | undefined = []
  private opening = 'retry: 1000\n'
  private heartbeat: NodeJS.Timeout | undefined
  private readonly gone = new AbortController()
  private readonly shareBytes: () => number
  private waitingSince = Number.POSITIVE_INFINITY

  constructor(outgoing: ServerResponse, shareBytes: () => number) {
    this.outgoing = outgoing
    this.shareBytes = shareBytes
  }

  /**
   * Sets the id from which the client resumes if it is disconnected before its first event. The id
   * is sent without data, so a browser's EventSource keeps it, but no client sees an event.
   */
  openAt(position: string): void {
    this.opening += `id: ${position}\n`
  }

  /** @param release called once, when the reader is gone */
  begin(more: Readonly<Record<string, string>>, release: () => void): void {
    this.outgoing.writeHead(200, headerList([headers, more, constantHeaders], 200))
    this.outgoing.write(`${this.opening}\n${this.early?.join('') ?? ''}`)
    this.early = undefined
    this.outgoing.once('close', () => this.end())
    if (this.isGone) {
      release()
      this.outgoing.end()
      return
    }
    streaming.add(this.outgoing)
    this.gone.signal.addEventListener('abort', release)
    // Shows proxies and the reader that the stream is alive.
    this.heartbeat = setInterval(() => this.beat(), httpLimits.heartbeatMs).unref()
  }

  send(text: Buffer | string): void {
    if (this.isGone) return
    if (this.early !== undefined) this.early.push(text)
    else if (this.isBehind) this.end()
    else this.outgoing.write(text)
  }

  /** For sources that can wait: resolves when there is room for a frame, or the reader is gone. */
  async room(): Promise<void> {
    const { writableLength, writableNeedDrain } = this.outgoing
    if (this.isGone || !writableNeedDrain || writableLength < this.shareBytes()) return
    this.waitingSince = performance.now()
    // Rejects when the reader is gone. The next `send` deals with that.
    await once(this.outgoing, 'drain', { signal: this.gone.signal }).catch(() => undefined)
    this.waitingSince = Number.POSITIVE_INFINITY
  }

  /** What waits for this reader, if its source has been waiting for room for a while. */
  get stalledBytes(): number {
    return performance.now() - this.waitingSince >= SWEEP_MS ? this.outgoing.writableLength : 0
  }

  /** Unlike `end`, this frees what waits. The reader can go on by its last id. */
  cutOff(): void {
    this.outgoing.destroy()
  }

  end(): void {
    if (this.isGone) return
    streaming.delete(this.outgoing)
    this.gone.abort()
    clearInterval(this.heartbeat)
    if (this.early === undefined) this.outgoing.end()
  }

  private get isGone(): boolean {
    return this.gone.signal.aborted
  }

  /** So much is waiting for this reader that the next frame would end the connection. */
  get isBehind(): boolean {
    return this.outgoing.writableLength >= httpLimits.behindBytes
  }

  private beat(): void {
    if (!this.isBehind) this.send(': still here\n\n')
  }
}
