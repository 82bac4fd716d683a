import { setMaxListeners } from 'node:events'
import { timeoutSignal, within } from '../clock.ts'
import { MemberlistError } from '../errors.ts'
import { abortedError } from '../transport/errors.ts'
import type { Endpoint } from '../transport/transport.ts'
import {
  type JoinOptions,
  type JoinOutcome,
  type JoinResult,
  joinAll,
  joinFailed,
  type Reading,
  resolveAll,
  summaryOf,
} from './join.ts'
import type { MemberlistNode, RejoinRequest } from './node.ts'

/** Joins members, also again when the engine asks for it: while alone, and for missing ones. */
export class Joiner {
  private readonly node: MemberlistNode
  private readonly reading: Reading
  private readonly closing = new AbortController()
  private readonly underWay = new Set<Promise<unknown>>()
  private isRejoining = false
  /** Summary of the last result that was reported, to report only changes. */
  private lastTold = ''

  constructor(node: MemberlistNode, reading: Reading) {
    this.node = node
    this.reading = reading
    node.rejoin = (request) => void this.rejoin(request)
  }

  async join(addresses: readonly string[], options: JoinOptions): Promise<JoinResult> {
    const { signal, timeoutMs } = options
    if (signal?.aborted) throw abortedError(signal, 'Joining')
    const isRetried = options.retry ?? this.node.prepared.settings.reconnectIntervalMs > 0
    if (isRetried) this.node.engine.remember(addresses)
    const signals = [this.closing.signal]
    if (signal !== undefined) signals.push(signal)
    if (timeoutMs !== undefined) signals.push(timeoutSignal(this.node.clock, timeoutMs))
    // Combining signals is expensive, and often there is only one.
    const anySignal = signals.length === 1 ? this.closing.signal : AbortSignal.any(signals)
    const result = await this.attempt(addresses, true, anySignal)
    const isClosed = this.closing.signal.aborted
    if (isRetried && !isClosed) {
      this.lastTold = summaryOf(result)
      this.node.engine.joinTried(this.node.clock.now())
    }
    if (result.joined > 0) {
      await this.node.checkName(result.outcomes)
      return result
    }
    if (isClosed) {
      throw new MemberlistError('ERR_CLOSED', 'The member left or was shut down while it joined.')
    }
    if (signal?.aborted) throw abortedError(signal, 'Joining')
    // If one of the addresses is our own, we may be the first member.
    if (result.outcomes.some(({ local }) => local)) return result
    throw joinFailed(result)
  }

  async resolve(
    addresses: readonly string[],
    signal: AbortSignal = this.closing.signal,
  ): Promise<JoinOutcome[]> {
    // One listener for each address under way, whose number is bounded.
    setMaxListeners(0, signal, this.closing.signal)
    const found = await resolveAll(addresses, this.reading, signal)
    await this.node.ownAddress.choose(found.flatMap(({ resolved }) => resolved?.host ?? []))
    return found
  }

  /** Gives running attempts this time: who may know us already should hear that we leave. */
  async finish(timeoutMs: number): Promise<void> {
    this.node.rejoin = () => undefined
    await within(this.node.clock, timeoutMs, Promise.allSettled(this.underWay), true)
    this.close()
  }

  get isUnderWay(): boolean {
    return this.underWay.size > 0
  }

  close(): void {
    this.closing.abort()
  }

  /** @param isJoin whether to ask for all that a peer knows, and to ask peers that we know */
  private async attempt(
    addresses: readonly string[],
    isJoin: boolean,
    signal: AbortSignal,
  ): Promise<JoinResult> {
    const { engine, exchanges } = this.node
    const reach = async (to: Endpoint): Promise<boolean> => {
      // Lists of seeds often contain the member itself.
      const { host, port } = engine.self.record
      if (host === to.host && port === to.port) return false
      if (!isJoin && engine.isAliveAt(to.host, to.port)) return false
      return await exchanges.pushPull(to, isJoin, signal)
    }
    const attempt = this.resolve(addresses, signal).then((found) => joinAll(found, reach))
    this.underWay.add(attempt)
    try {
      return await attempt
    } finally {
      this.underWay.delete(attempt)
    }
  }

  private async rejoin({ addresses, isAlone }: RejoinRequest): Promise<void> {
    if (this.isRejoining) return
    this.isRejoining = true
    // Others are known: this only finds members that are missing.
    const result = await this.attempt(addresses, isAlone, this.closing.signal)
    this.isRejoining = false
    if (this.closing.signal.aborted) return
    if (isAlone) this.tell(result)
    this.node.engine.joinTried(this.node.clock.now())
  }

  private tell(result: JoinResult): void {
    const told = summaryOf(result)
    if (told !== this.lastTold) this.node.events.emit({ type: 'joined', result })
    this.lastTold = told
  }
}
