import { heapShare } from '@hearsay/memberlist/internal'
import { HearsayError } from '../common/errors.ts'
import { Condition } from '../common/timing.ts'
import type { Feature } from '../node/feature.ts'
import type { ClusterNode } from '../node/node.ts'
import type { CancelTimer } from '../runtime/runtime.ts'
import { handOverStreams } from './handover.ts'
import {
  ADOPT,
  CANCEL,
  type Chunk,
  type End,
  FIND,
  generationAfter,
  isGeneration,
  isPage,
  PULL,
  type Pull,
  REPLACE,
  STREAM,
  type StreamId,
  sizeOf,
  streamLimits,
  type Transfer,
} from './protocol.ts'
import { StreamLog } from './stream-log.ts'

const CANCELLED: End = { code: 'ERR_ABORTED', message: 'It was cancelled.' }
const LEFT: End = { code: 'ERR_MEMBER_GONE', message: 'Its process left before it was finished.' }
export const REPLACED = { code: 'ERR_ABORTED', message: 'It was started again.' } as const
/** Text with one character beyond Latin-1 takes twice its counted size. */
const HEAP_SHARE = 1 / 8

/** The streams that this process holds, and its answers to their readers. */
export class StreamStore implements Feature {
  bytes = 0
  readonly maxBytes = heapShare(HEAP_SHARE, streamLimits.processBytes)
  readonly logs = new Map<string, StreamLog>()
  readonly counts = { producing: 0, started: 0, failed: 0 }
  /** Is notified when a producer has ended. */
  readonly ended: Condition
  private readonly node: ClusterNode
  private readonly expiries = new Map<StreamLog, CancelTimer>()
  private lastGeneration = ''
  private startedAtHandOver = 0
  private isClosing = false

  constructor(node: ClusterNode) {
    this.node = node
    this.ended = new Condition(node.clock)
    const { requests, state } = node
    requests.handle(FIND, (key: string) => {
      const log = this.logs.get(key)
      return log && { generation: log.generation, count: log.chunks.length }
    })
    requests.handle(PULL, (pull: Pull) => {
      if (Number.isSafeInteger(pull.from) && pull.from >= 0) return this.get(pull)?.page(pull.from)
      node.countMalformed()
      return undefined
    })
    requests.handle(CANCEL, (id: StreamId) => {
      const log = this.get(id)
      return log !== undefined && this.finish(log, CANCELLED)
    })
    requests.handle(REPLACE, ({ key, generation }: StreamId) => this.dropBefore(key, generation))
    requests.handle(ADOPT, (transfer: Transfer) => this.adopt(transfer))
    state.watch(STREAM, (_, id, generation) => this.dropBefore(id.slice(STREAM.length), generation))
  }

  /**
   * Begins a stream that replaces the given generation. The caller has to finish it.
   * @throws HearsayError ERR_OVERLOAD, ERR_CLOSED
   */
  create(key: string, former: string, keepMs: number): StreamLog {
    const { clock, instanceId, keepAlive } = this.node
    if (this.isClosing) {
      throw new HearsayError('ERR_CLOSED', 'This process is leaving, so it starts no stream.')
    }
    if (!this.hasRoom(key, streamLimits.chunkOverheadBytes)) {
      throw new HearsayError(
        'ERR_OVERLOAD',
        `A process can hold ${streamLimits.streams} streams with ${this.maxBytes} bytes. Nothing ran. Lower \`keepMs\`.`,
      )
    }
    const known = [former, this.lastGeneration, this.logs.get(key)?.generation ?? ''].sort()
    this.lastGeneration = generationAfter(known[2], clock.wallNow(), instanceId)
    const log = new StreamLog(clock, { key, generation: this.lastGeneration }, keepMs)
    this.add(log)
    this.counts.started++
    this.counts.producing++
    keepAlive.hold()
    return log
  }

  /** @throws HearsayError ERR_TOO_LARGE, ERR_OVERLOAD */
  append(log: StreamLog, chunk: Chunk): void {
    const { chunkBytes, streamBytes, chunkOverheadBytes } = streamLimits
    const size = sizeOf(chunk)
    const bytes = size + chunkOverheadBytes
    if (size > chunkBytes) {
      throw new HearsayError('ERR_TOO_LARGE', `A chunk may have ${chunkBytes} bytes, not ${size}.`)
    }
    if (log.bytes + bytes > streamBytes) {
      throw new HearsayError('ERR_TOO_LARGE', `A stream may have ${streamBytes} bytes.`)
    }
    if (this.bytes + bytes > this.maxBytes) {
      const text = `The streams of a process may have ${this.maxBytes} bytes. Lower \`keepMs\`.`
      throw new HearsayError('ERR_OVERLOAD', text)
    }
    this.bytes += bytes
    log.append(chunk, bytes)
  }

  /** Ends a stream whose producer still runs, and says whether it did. */
  finish(log: StreamLog, end: End): boolean {
    if (log.end !== undefined) return false
    this.counts.producing--
    this.node.keepAlive.release()
    this.keep(log, end)
    this.ended.notify()
    return true
  }

  abortAll(): void {
    for (const log of this.logs.values()) this.finish(log, LEFT)
  }

  handOver(_graceMs: number, deadline: number): Promise<void> {
    this.startedAtHandOver = this.counts.started
    return handOverStreams(this.node, this, deadline)
  }

  /** A stream may have started while other features were handing over. */
  async completeWork(deadline: number): Promise<void> {
    this.isClosing = true
    if (this.counts.started > this.startedAtHandOver) await this.handOver(0, deadline)
  }

  losses(): string[] {
    const { length } = [...this.logs.values()].filter((log) => !log.isHandedOver)
    return length > 0 ? [`${length} streams`] : []
  }

  stop(): void {
    this.abortAll()
    for (const cancel of this.expiries.values()) cancel()
  }

  private get({ key, generation }: StreamId): StreamLog | undefined {
    const log = this.logs.get(key)
    return log?.generation === generation ? log : undefined
  }

  private hasRoom(key: string, bytes: number): boolean {
    const former = this.logs.get(key)
    const hasPlace = former !== undefined || this.logs.size < streamLimits.streams
    return hasPlace && this.bytes - (former?.bytes ?? 0) + bytes <= this.maxBytes
  }

  private add(log: StreamLog): void {
    this.dropBefore(log.key, log.generation)
    this.logs.set(log.key, log)
    this.node.state.set(STREAM + log.key, log.generation)
    // The next thing that runs may block this thread, and then only the entry tells of the stream.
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

  private adopt(transfer: Transfer): boolean {
    const { key, generation, chunks, end, keepMs } = transfer
    const isValid = typeof key === 'string' && isGeneration(generation) && isPage(transfer)
    if (!isValid || end === undefined || !(keepMs >= 0)) {
      this.node.countMalformed()
      return false
    }
    if (this.node.phase === 'leaving') return false
    if ((this.logs.get(key)?.generation ?? '') >= generation) return true
    const log = new StreamLog(this.node.clock, transfer, keepMs)
    for (const chunk of chunks) log.append(chunk, sizeOf(chunk) + streamLimits.chunkOverheadBytes)
    if (!this.hasRoom(key, log.bytes)) return false
    this.add(log)
    this.bytes += log.bytes
    this.keep(log, end)
    return true
  }

  private dropBefore(key: string, generation: unknown): void {
    const log = this.logs.get(key)
    if (log !== undefined && isGeneration(generation) && log.generation < generation) this.drop(log)
  }

  private drop(log: StreamLog): void {
    this.logs.delete(log.key)
    this.bytes -= log.bytes
    this.node.state.set(STREAM + log.key, undefined)
    this.finish(log, REPLACED)
    this.expiries.get(log)?.()
    this.expiries.delete(log)
  }
}
