import { createParser, type EventSourceParser } from 'eventsource-parser'
import { backoffMs } from '../logic/backoff.ts'
import { type ApiProblem, problemOfError } from './problem.ts'

/**
 * The maximum length of one event. The agent never sends a longer one, so a stream that does is
 * broken.
 */
const MAX_EVENT_LENGTH = 32_000_000
/**
 * The connection is treated as lost after this long without data. The agent sends heartbeats more
 * often than that.
 */
const SILENCE_MS = 35_000

export type StreamState =
  | { readonly phase: 'connecting'; readonly attempt: number }
  | { readonly phase: 'open' }
  /**
   * The connection is lost. `retryAt` is the time of the next attempt, on the stream's
   * `StreamClock`.
   */
  | {
      readonly phase: 'waiting'
      readonly problem: ApiProblem
      readonly retryAt: number
    }
  /**
   * The agent refused the request with a client error other than 408 or 429, so retrying would not
   * help.
   */
  | { readonly phase: 'refused'; readonly problem: ApiProblem }
  | { readonly phase: 'stopped' }

export interface EventStreamOptions {
  /** Opens the stream. Rejects with an ApiProblem. */
  readonly open: (headers: Record<string, string>, signal: AbortSignal) => Promise<Response>
  readonly onMessage: (data: string) => void
  readonly onState: (state: StreamState) => void
}

/**
 * A stream of server-sent events that reconnects and resumes after the last event. It replaces the
 * browser's EventSource, which cannot send an Authorization header.
 */
export class EventStream {
  private readonly options: EventStreamOptions
  /** How long to wait before the first retry, unless the agent says otherwise. */
  private retryMs = 1_000
  private lastId: string | undefined
  private attempt = 0
  private connection: AbortController | undefined
  private timer: ReturnType<typeof setTimeout> | undefined

  constructor(options: EventStreamOptions) {
    this.options = options
  }

  /** Connects now, without waiting for the next attempt. */
  start(): void {
    this.end()
    this.connection = new AbortController()
    void this.connect(this.connection)
  }

  /**
   * Drops the connection and schedules a retry. Called when a failed poll or a long silence shows
   * that the connection is dead.
   */
  lost(problem: ApiProblem): void {
    if (this.connection === undefined) return
    this.end()
    this.wait(problem)
  }

  stop(): void {
    this.end()
    this.options.onState({ phase: 'stopped' })
  }

  private end(): void {
    clearTimeout(this.timer)
    this.connection?.abort()
    this.connection = undefined
  }

  private async connect(connection: AbortController): Promise<void> {
    const { open, onState } = this.options
    const { signal } = connection
    onState({ phase: 'connecting', attempt: this.attempt })
    try {
      const response = await open(this.headers(), signal)
      if (signal.aborted) return
      this.attempt = 0
      onState({ phase: 'open' })
      await this.read(response, connection)
      throw new Error('The agent ended the stream.')
    } catch (error) {
      if (signal.aborted) return
      this.end()
      this.failed(problemOfError(error))
    }
  }

  private headers(): Record<string, string> {
    return this.lastId === undefined ? {} : { 'last-event-id': this.lastId }
  }

  private async read(response: Response, connection: AbortController): Promise<void> {
    const reader = response.body?.getReader()
    if (reader === undefined) return
    const decoder = new TextDecoder()
    const parser = this.newParser()
    // The agent's first block has an event id but no data, and the parser reports an id only
    // together with data. Feeding an empty data line first makes the parser report that id, from
    // which we can resume after a reconnect.
    parser.feed('data:\n')
    for (;;) {
      this.watchSilence()
      const { done, value } = await reader.read()
      if (connection.signal.aborted || done) return
      parser.feed(decoder.decode(value, { stream: true }))
    }
  }

  private newParser(): EventSourceParser {
    return createParser({
      maxBufferSize: MAX_EVENT_LENGTH,
      onEvent: ({ id, data }) => {
        this.lastId = id ?? this.lastId
        if (data !== '') this.options.onMessage(data.trimStart())
      },
      onRetry: (retryMs) => {
        this.retryMs = retryMs
      },
      onError: (error) => {
        if (error.type === 'max-buffer-size-exceeded') throw error
      },
    })
  }

  private watchSilence(): void {
    clearTimeout(this.timer)
    this.timer = setTimeout(() => {
      this.lost(problemOfError(new DOMException('The stream fell silent.', 'TimeoutError')))
    }, SILENCE_MS)
  }

  private failed(problem: ApiProblem): void {
    const { status } = problem
    const isRefused = status >= 400 && status < 500 && status !== 408 && status !== 429
    if (isRefused) this.options.onState({ phase: 'refused', problem })
    else this.wait(problem)
  }

  private wait(problem: ApiProblem): void {
    const waitMs = backoffMs(this.attempt++, this.retryMs, Math.random())
    this.timer = setTimeout(() => this.start(), waitMs)
    this.options.onState({ phase: 'waiting', problem, retryAt: Date.now() + waitMs })
  }
}
