import { HearsayError } from '../common/errors.ts'
import { text } from '../common/shapes.ts'
import type { Feature } from '../node/feature.ts'
import type { Job } from '../node/lifecycle/running-work.ts'
import type { Share } from '../node/load/memory.ts'
import type { ClusterNode } from '../node/node.ts'
import type { Asking } from '../node/requests/requests.ts'
import type { CancelTimer } from '../runtime/runtime.ts'
import { handOverStreams, pullAll } from './handover.ts'
import {
  ADOPT,
  CANCEL,
  type Chunk,
  COPY,
  type End,
  FIND,
  generationAfter,
  isGeneration,
  isOffer,
  isPull,
  isStreamId,
  isTransfer,
  memoryOf,
  type Offer,
  PULL,
  REPLACE,
  STREAM,
  type StreamId,
  sizeOf,
  streamLimits,
  type Transfer,
} from './protocol.ts'
import { LOG_BYTES, StreamLog } from './stream-log.ts'

const CANCELLED: End = { code: 'ERR_ABORTED', message: 'It was cancelled.' }
const LEFT: End = { code: 'ERR_MEMBER_GONE', message: 'Its process left before it was finished.' }
export const REPLACED = { code: 'ERR_ABORTED', message: 'It was started again.' } as const
/** The weight of each finished stream in the moving average of stream sizes. */
const WEIGHT = 1 / 16
/**
 * The memory that a running stream uses in addition to its log, for the loop that reads its
 * producer.
 */
const PRODUCER_BYTES = 2_560

/** Stores the streams that this process holds, and answers their readers' requests. */
export class StreamStore implements Feature {
  readonly share: Share
  readonly logs = new Map<string, StreamLog>()
  readonly counts = { producing: 0, started: 0, failed: 0 }
  private readonly node: ClusterNode
  private readonly expiries = new Map<StreamLog, CancelTimer>()
  private usualBytes = 0
  private lastGeneration = ''
  private readonly jobs = new Map<StreamLog, Job>()
  /** How many of the streams that this process started had ended at the latest handover. */
  private endedAtHandOver = 0

  constructor(node: ClusterNode) {
    this.node = node
    this.share = node.memory.shares.streams
    const { requests, state } = node
    requests.handle(FIND, text, (key) => {
      const log = this.logs.get(key)
      return log && { generation: log.generation, count: log.chunks.length }
    })
    requests.handle(PULL, isPull, (pull) => this.get(pull)?.page(pull), { isSliced: true })
    requests.handle(CANCEL, isStreamId, (id) => {
      const log = this.get(id)
      return log !== undefined && this.finish(log, CANCELLED)
    })
    requests.handle(REPLACE, isStreamId, ({ key, generation }) => this.dropBefore(key, generation))
    requests.handle(ADOPT, isTransfer, (transfer) => this.adopt(transfer))
    requests.handle(COPY, isOffer, (offer, context) => this.copy(offer, context))
    state.watch(STREAM, isGeneration, (_, id, generation) =>
      this.dropBefore(id.slice(STREAM.length), generation),
    )
  }

  /**
   * Starts a stream that replaces the generation `former`. The caller must `finish` it, which
   * also ends the job.
   * @throws HearsayError ERR_OVERLOAD, ERR_CLOSED
   */
  create(key: string, former: string, keepMs: number, job: Job): StreamLog {
    const { clock, instanceId, keepAlive } = this.node
    if (this.node.leaving.work.isClosed) throw closed()
    if (!this.hasRoom(key, LOG_BYTES + PRODUCER_BYTES)) {
      throw new HearsayError(
        'ERR_OVERLOAD',
        `A process can hold ${streamLimits.streams} streams with ${this.share.maxBytes} bytes. Nothing ran. Lower \`keepMs\`.`,
      )
    }
    const known = [former, this.lastGeneration, this.logs.get(key)?.generation ?? ''].sort()
    this.lastGeneration = generationAfter(known[2], clock.wallNow(), instanceId)
    const log = new StreamLog(clock, { key, generation: this.lastGeneration }, keepMs)
    this.add(log)
    this.share.add(PRODUCER_BYTES)
    this.jobs.set(log, job)
    this.counts.started++
    this.counts.producing++
    keepAlive.hold()
    return log
  }

  /** @throws HearsayError ERR_TOO_LARGE, ERR_OVERLOAD */
  append(log: StreamLog, chunk: Chunk): void {
    const { smallStreamBytes, chunkOverheadBytes } = streamLimits
    const chunkBytes = Math.min(streamLimits.chunkBytes, this.node.pubsub.messageBytes)
    const halfBytes = Math.floor(this.share.maxBytes / 2)
    const streamBytes = Math.min(streamLimits.streamBytes, halfBytes)
    const size = sizeOf(chunk)
    const memoryBytes = memoryOf(chunk)
    if (size > chunkBytes) {
      throw new HearsayError('ERR_TOO_LARGE', `A chunk may have ${chunkBytes} bytes, not ${size}.`)
    }
    const isSmall = log.bytes + size + chunkOverheadBytes <= smallStreamBytes
    if (!isSmall && log.memoryBytes + memoryBytes > streamBytes) {
      const max = Math.max(smallStreamBytes, streamBytes)
      throw new HearsayError('ERR_TOO_LARGE', `A stream may have ${max} bytes.`)
    }
    // A large stream may grow only while half of the memory budget for streams is free, which
    // leaves that half to small streams.
    const isCrowding = !isSmall && this.share.bytes + memoryBytes > halfBytes
    if (isCrowding || !this.share.reserve(memoryBytes)) {
      const message = `The streams of a process may have ${this.share.maxBytes} bytes, and large ones half of that. Lower \`keepMs\`.`
      throw new HearsayError('ERR_OVERLOAD', message)
    }
    log.append(chunk)
  }

  /** Ends a stream. Returns false if it had already ended. */
  finish(log: StreamLog, end: End): boolean {
    if (log.end !== undefined) return false
    this.counts.producing--
    this.share.release(PRODUCER_BYTES)
    if (end === 'done') this.usualBytes += WEIGHT * (log.memoryBytes - this.usualBytes)
    this.node.keepAlive.release()
    this.keep(log, end)
    const job = this.jobs.get(log)
    this.jobs.delete(log)
    if (job !== undefined) this.node.leaving.work.end(job)
    return true
  }

  abortAll(): void {
    for (const log of this.logs.values()) this.finish(log, LEFT)
  }

  async handOver(deadline: number): Promise<void> {
    this.endedAtHandOver = await handOverStreams(this.node, this, deadline)
  }

  /** Repeats the handover if the last one has left streams running, or more have started since. */
  async completeWork(deadline: number): Promise<void> {
    if (this.counts.started > this.endedAtHandOver) await this.handOver(deadline)
  }

  exit(): string | undefined {
    const { length } = [...this.logs.values()].filter((log) => !log.isHandedOver)
    return length > 0 ? `${length} streams` : undefined
  }

  stop(): void {
    this.abortAll()
    for (const cancel of this.expiries.values()) cancel()
  }

  private get({ key, generation }: StreamId): StreamLog | undefined {
    const log = this.logs.get(key)
    return log?.generation === generation ? log : undefined
  }

  /**
   * Whether there is room for another stream. Running streams will grow, so we reserve the average
   * size of a finished stream for each of them. This reserve is only a guess, so we cap it at the
   * memory in use. With that cap, the reserve causes no refusal until about half of the budget is
   * in use.
   */
  private hasRoom(key: string, bytes: number): boolean {
    const { share, logs } = this
    const former = logs.get(key)
    if (former === undefined && logs.size >= streamLimits.streams) return false
    const keptBytes = Math.min(share.bytes, this.counts.producing * this.usualBytes)
    const isRunning = former !== undefined && former.end === undefined
    const freedBytes = (former?.memoryBytes ?? 0) + (isRunning ? PRODUCER_BYTES : 0)
    return bytes + keptBytes <= share.room + freedBytes || share.refuse()
  }

  private add(log: StreamLog): void {
    this.dropBefore(log.key, log.generation)
    this.logs.set(log.key, log)
    this.share.add(log.memoryBytes)
    this.node.state.set(STREAM + log.key, log.generation)
    // Announce the stream in our member state now, because the code that runs next may block this
    // thread. We could then answer no requests, so other processes could learn of the stream only
    // from that announcement.
    this.node.state.flush()
  }

  private keep(log: StreamLog, end: End): void {
    const { clock } = this.node
    log.expiresAt = clock.now() + log.keepMs
    this.expiries.set(
      log,
      clock.after(log.keepMs, () => this.drop(log)),
    )
    log.finish(end)
  }

  private adopt(transfer: Transfer & { readonly end: End }): boolean {
    const { key, generation, chunks, end, keepMs } = transfer
    if (this.node.phase === 'leaving') return false
    if ((this.logs.get(key)?.generation ?? '') >= generation) return true
    const log = new StreamLog(this.node.clock, transfer, keepMs)
    for (const chunk of chunks) log.append(chunk)
    if (!this.hasRoom(key, log.memoryBytes)) return false
    this.add(log)
    this.keep(log, end)
    return true
  }

  private async copy(offer: Offer, context: Asking): Promise<boolean> {
    const { node, share } = this
    if (node.phase === 'leaving' || !this.hasRoom(offer.key, offer.memoryBytes)) return false
    share.add(offer.memoryBytes)
    const page = await pullAll(node, offer, context).finally(() => share.release(offer.memoryBytes))
    return page !== undefined && this.adopt({ ...offer, ...page })
  }

  private dropBefore(key: string, generation = ''): void {
    const log = this.logs.get(key)
    if (log !== undefined && log.generation < generation) this.drop(log)
  }

  private drop(log: StreamLog): void {
    this.logs.delete(log.key)
    this.share.release(log.memoryBytes)
    this.node.state.set(STREAM + log.key, undefined)
    this.finish(log, REPLACED)
    this.expiries.get(log)?.()
    this.expiries.delete(log)
  }
}

export function closed(): HearsayError {
  return new HearsayError('ERR_CLOSED', 'This process is leaving, so it cannot start a stream.')
}
