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

/** Whether this response is an open event stream. Event streams have their own limits. */
export function isEventStream(outgoing: ServerResponse): boolean {
  return streaming.has(outgoing)
}

interface StreamOptions {
  readonly maxReaders?: number
  /** Called at most once a minute while clients are being refused. */
  readonly warn?: (text: string) => void
}

/** All open server-sent event streams of one kind. Limits their number and their unsent bytes. */
export class EventStreams {
  private readonly what: string
  private readonly options: StreamOptions
  private readonly readers = new Set<EventReader>()
  private sweeper: NodeJS.Timeout | undefined
  private warnedAt = Number.NEGATIVE_INFINITY

  /**
   * @param what the name of this kind of stream in error messages. `the events` gives "64 readers
   * of the events are connected already."
   */
  constructor(what: string, options: StreamOptions = {}) {
    this.what = what
    this.options = options
  }

  /**
   * @param start begins to send events, and returns a cleanup function that runs when the stream
   * ends
   * @returns a reply whose `open` throws an HttpProblem if there are too many clients
   */
  reply(start: (reader: EventReader) => () => void): StreamReply {
    return new StreamReply(headers, (outgoing, more) => {
      this.checkRoom()
      const reader = new EventReader(outgoing, this.shareBytes)
      // No headers are written yet, so if `start` throws, the client gets an error response.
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

  endAll(): void {
    for (const reader of this.readers) reader.end()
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

  /**
   * Disconnects stalled clients until their unsent bytes together fit into `allBehindBytes`.
   * Backpressure limits each client to an equal share of those bytes, but a client may exceed its
   * share by one event. With thousands of clients, that excess adds up.
   */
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
 * Encodes one server-sent event, with the id that the client sends back when it reconnects.
 * @param type the event type, by which browsers select listeners; default `message`
 */
export function frame(id: string | undefined, json: string, type?: string): string {
  const head = `${id === undefined ? '' : `id: ${id}\n`}${type === undefined ? '' : `event: ${type}\n`}`
  return `${head}data: ${json}\n\n`
}

/** The event stream to one client. */
class EventReader {
  private readonly outgoing: ServerResponse
  /** Events that are buffered until the headers are written. Undefined afterwards. */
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

  /**
   * Writes the headers and the buffered events.
   * @param release called once, when the stream ends
   */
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
    // Heartbeats show proxies and the client that the stream is alive.
    this.heartbeat = setInterval(() => this.beat(), httpLimits.heartbeatMs).unref()
  }

  send(text: Buffer | string): void {
    if (this.isGone) return
    if (this.early !== undefined) this.early.push(text)
    else if (this.isBehind) this.end()
    else this.outgoing.write(text)
  }

  /** Backpressure: resolves when the client can accept another event, or has disconnected. */
  async room(): Promise<void> {
    const { writableLength, writableNeedDrain } = this.outgoing
    if (this.isGone || !writableNeedDrain || writableLength < this.shareBytes()) return
    this.waitingSince = performance.now()
    // `once` rejects if the client disconnects. We ignore that, since `send` then does nothing.
    await once(this.outgoing, 'drain', { signal: this.gone.signal }).catch(() => undefined)
    this.waitingSince = Number.POSITIVE_INFINITY
  }

  /**
   * The unsent bytes of a stalled client, or 0 for any other client. A client is stalled once we
   * have waited a second for its socket to drain.
   */
  get stalledBytes(): number {
    return performance.now() - this.waitingSince >= SWEEP_MS ? this.outgoing.writableLength : 0
  }

  /**
   * Drops the connection. Unlike `end`, this frees the unsent bytes. The client can resume by id.
   */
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

  /**
   * Whether the unsent bytes have reached their limit, so that the next event would end the stream.
   */
  get isBehind(): boolean {
    return this.outgoing.writableLength >= httpLimits.behindBytes
  }

  private beat(): void {
    if (!this.isBehind) this.send(': still here\n\n')
  }
}
