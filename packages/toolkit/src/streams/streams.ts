import { calls } from '../common/calls.generated.ts'
import { checkName, checkTiming } from '../common/checks.ts'
import { type ErrorCode, HearsayError } from '../common/errors.ts'
import { keyOf, labelOf } from '../common/ids.ts'
import { channels, type TraceHeaders, trace } from '../common/tracing.ts'
import type { Job } from '../node/lifecycle/running-work.ts'
import type { ClusterNode } from '../node/node.ts'
import { described } from '../node/requests/responses.ts'
import { CANCEL, encodeChunk, parseCursor, REPLACE } from './protocol.ts'
import { chunksOf } from './source.ts'
import {
  OWNER_TIMEOUT_MS,
  type StreamChunk,
  type StreamClient,
  type WantedStream,
} from './stream-client.ts'
import type { StreamLog } from './stream-log.ts'
import { closed, type StreamStore } from './stream-store.ts'
import type { Streaming } from './streaming.ts'

export interface StreamsOptions {
  /** How long a finished stream stays readable: from 1,000 ms to a day. Default 60,000. */
  readonly keepMs?: number | undefined
}

export interface ReadOptions {
  /**
   * The id of the last chunk that the reader has already received. Reading starts at the beginning
   * by default, and also if the stream was started again after that chunk.
   */
  readonly after?: string | null | undefined
  /**
   * Aborting this signal ends the reading with ERR_ABORTED. The producer keeps running. Default:
   * none.
   */
  readonly signal?: AbortSignal | undefined
}

/** Generates the chunks of a stream. The signal aborts when no more chunks are wanted. */
export type Producer<Data> = (context: {
  readonly signal: AbortSignal
}) => AsyncIterable<Data> | Iterable<Data> | PromiseLike<AsyncIterable<Data> | Iterable<Data>>

/**
 * A producer that returns a web stream. It needs its own type, because web streams are only typed
 * as iterable if `lib` includes `dom.asynciterable`.
 */
type WebProducer<Data> = (context: {
  readonly signal: AbortSignal
}) => WebStream<Data> | PromiseLike<WebStream<Data>>

interface WebStream<Data> {
  getReader(): { read(): Promise<{ done: false; value: Data } | { done: true }> }
}

/**
 * A set of streams, identified by id, which every process can read from any position.
 * `cluster.streams` returns it.
 */
export interface Streams<Data> {
  /**
   * Runs the producer in this process, and resolves once readers can find the stream. The new
   * stream replaces any earlier stream with the same id.
   * @throws HearsayError ERR_NAME, ERR_CONFIG, ERR_OVERLOAD, ERR_CLOSED
   */
  start(id: string, produce: Producer<Data> | WebProducer<Data>): Promise<void>
  /**
   * Returns an iterable of the stream's existing and future chunks, or undefined if the stream is
   * unknown or has expired. Iterating throws if the stream ends before its producer has finished.
   * @throws HearsayError ERR_NAME, ERR_CONFIG, ERR_MEMBER_GONE, ERR_TIMEOUT, ERR_OVERLOAD,
   * ERR_ABORTED, ERR_CLOSED
   */
  read(id: string, options?: ReadOptions): Promise<AsyncIterable<StreamChunk<Data>> | undefined>
  /**
   * Aborts the stream's producer, in whichever process it runs, and resolves with whether one was
   * running. Readers get the chunks produced so far, and then ERR_ABORTED.
   * @throws HearsayError ERR_NAME, ERR_MEMBER_GONE, ERR_TIMEOUT, ERR_CLOSED
   */
  cancel(id: string): Promise<boolean>
}

const SHORTEST_KEEP_MS = 1_000
const LONGEST_KEEP_MS = 86_400_000

export class NamedStreams<Data> implements Streams<Data> {
  private readonly node: ClusterNode
  private readonly name: string
  private readonly keepMs: number
  private readonly store: StreamStore
  private readonly client: StreamClient

  static {
    calls.guard('Streams', NamedStreams.prototype)
  }

  constructor(
    node: ClusterNode,
    { store, client }: Streaming,
    name: string,
    options: StreamsOptions,
  ) {
    checkName(name)
    const copy = calls.copy('Cluster.streams', options)
    checkTiming('streams', copy)
    const { keepMs = 60_000 } = copy
    if (keepMs < SHORTEST_KEEP_MS || keepMs > LONGEST_KEEP_MS) {
      const text = `streams takes keepMs from ${SHORTEST_KEEP_MS} to ${LONGEST_KEEP_MS}, not: ${keepMs}`
      throw new HearsayError('ERR_CONFIG', text)
    }
    this.node = node
    this.name = name
    this.keepMs = keepMs
    this.store = store
    this.client = client
  }

  start(id: string, produce: Producer<Data> | WebProducer<Data>): Promise<void> {
    return this.call('start', id, (wanted, headers) =>
      this.client.admit(wanted, () => this.startJob(wanted, produce, headers)),
    )
  }

  read(id: string, options?: ReadOptions): Promise<AsyncIterable<StreamChunk<Data>> | undefined> {
    const { client } = this
    return this.call('read', id, async (stream) => {
      const copy = calls.copy('Streams.read', options)
      const { after, signal } = copy
      checkTiming('read', copy)
      const wanted = { ...stream, signal }
      const cursor = parseCursor(after)
      const found = await client.admit(wanted, () => client.find(wanted))
      if (found === undefined) return undefined
      const from = cursor?.generation === found.generation ? cursor.count : 0
      if (from > found.count) {
        throw new HearsayError('ERR_CONFIG', `The stream ${wanted.label} has no chunk ${after}.`)
      }
      const chunks = { [Symbol.asyncIterator]: () => client.read(wanted, found, from) }
      return chunks as AsyncIterable<StreamChunk<Data>>
    })
  }

  /** Cancelling reduces the load, so the limits on waiting calls do not apply to this call. */
  cancel(id: string): Promise<boolean> {
    return this.call('cancel', id, async (wanted) => {
      const found = await this.client.find(wanted)
      if (found === undefined) return false
      const stream = { key: wanted.key, generation: found.generation }
      return (await this.node.requests.request(found.member, CANCEL, stream)) === true
    })
  }

  private call<Result>(
    method: string,
    id: string,
    work: (wanted: WantedStream, headers: TraceHeaders) => Promise<Result>,
  ): Promise<Result> {
    const { node } = this
    const headers = {}
    const call = async (): Promise<Result> => {
      node.checkOpen('it cannot use streams')
      const wanted = { key: keyOf(this.name, id), label: labelOf(this.name, id) }
      return await node.keepAlive.during(work(wanted, headers))
    }
    if (!channels.ask.hasSubscribers) return node.lateCalls.paced(call())
    const name = `${this.name}.${method}`
    const context = { member: node.self.name, name, to: undefined, headers }
    return node.lateCalls.paced(trace(channels.ask, context, call))
  }

  /** Starts a stream as a job, so that a shutdown also waits for a stream that is still starting. */
  private async startJob(
    wanted: WantedStream,
    produce: Producer<Data> | WebProducer<Data>,
    headers: TraceHeaders,
  ): Promise<void> {
    const { work } = this.node.leaving
    if (!work.admits(this.name, work.caller)) await work.holdBack(this.name, closed)
    const job = work.begin(this.name, work.caller)
    try {
      await this.replace(job, wanted, produce, headers)
    } catch (error) {
      work.end(job)
      throw error
    }
  }

  private async replace(
    job: Job,
    { key, label }: WantedStream,
    produce: Producer<Data> | WebProducer<Data>,
    headers: TraceHeaders,
  ): Promise<void> {
    const { node, client } = this
    const former = [...(await client.survey(key)), ...client.holders(key)]
    node.checkOpen('it cannot start a stream')
    const latest = former.map(({ generation }) => generation).sort()
    const log = this.store.create(key, latest.at(-1) ?? '', this.keepMs, job)
    const { generation } = log
    const replaced = [...new Set(former.map(({ member }) => member))].map((member) =>
      node.requests.request(member, REPLACE, { key, generation }, { timeoutMs: OWNER_TIMEOUT_MS }),
    )
    void node.leaving.work.run(job, () => this.run(log, label, produce, headers))
    // Ignore failed requests. A process that has the old stream and does not answer will drop it
    // later, when it sees the new stream in our member state.
    await Promise.allSettled(replaced)
  }

  private async run(
    log: StreamLog,
    label: string,
    produce: Producer<Data> | WebProducer<Data>,
    headers: TraceHeaders,
  ): Promise<void> {
    const { name: member } = this.node.self
    const context = { member, name: `${this.name}.produce`, from: member, headers }
    try {
      await trace(channels.handle, context, () => this.consume(log, label, produce))
    } catch (error) {
      this.fail(log, label, 'ERR_HANDLER', error)
    }
  }

  private async consume(
    log: StreamLog,
    label: string,
    produce: Producer<Data> | WebProducer<Data>,
  ): Promise<void> {
    const { slices } = this.node
    const { signal } = log
    const source = await slices.call(() => produce({ signal }))
    for await (const data of chunksOf(source, signal, slices)) {
      if (log.end !== undefined) return
      try {
        this.store.append(log, encodeChunk(data))
      } catch (error) {
        // Fail the stream before throwing. Leaving the loop waits for the producer to clean up, and
        // readers should not have to wait for that.
        this.fail(log, label, error instanceof HearsayError ? error.code : 'ERR_DATA', error)
        throw error
      }
    }
    this.store.finish(log, 'done')
  }

  /**
   * Ends a stream with an error, and reports it. If the stream has already ended, the error is
   * ignored, because a producer often throws when its signal aborts.
   */
  private fail(log: StreamLog, label: string, code: ErrorCode, error: unknown): void {
    // Readers get the same details of the error as the caller of a request handler would.
    const cause = described(error)
    const end = { code, message: cause.message, ...(code === 'ERR_HANDLER' && { cause }) }
    if (!this.store.finish(log, end)) return
    this.store.counts.failed++
    this.node.failed(`The stream ${label}`, error, { kind: 'stream', name: this.name })
  }
}
