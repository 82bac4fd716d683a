import type { Clock } from '../../runtime/runtime.ts'
import type { OwnerPeers } from './peers.ts'

/**
 * The maximum number of rate limit operations in one request, which keeps the request far below the
 * size limit.
 */
export const MAX_BATCH = 1_000

/**
 * A callback for the result of a rate limit operation. It receives undefined if the key's owner
 * gave no usable answer in time.
 */
export type ResultCallback<Result> = (result: Result | undefined) => void
/**
 * Sends a batch to a member. The function must call `deliver` exactly once for the whole batch. It
 * takes a callback instead of returning the results, so that after a timeout all of the batch's
 * operations are counted locally before any other code runs.
 */
type Send<Take, Result> = (
  member: string,
  takes: readonly Take[],
  view: string,
  deliver: ResultCallback<readonly (Result | undefined)[]>,
) => Promise<void>

interface Batch<Take, Result> {
  /** A hash of the list of key owners, taken when this batch was created. */
  readonly view: string
  readonly takes: Take[]
  readonly callbacks: ResultCallback<Result>[]
}

/**
 * Batches rate limit operations by the process that owns their key. An operation is sent at once if
 * no other is in flight or waiting, and otherwise at the end of the turn of the event loop, or as
 * soon as a batch is full. So the busier a server is, the more operations share a request.
 */
export class TakeBatcher<Take, Result> {
  private readonly clock: Clock
  private readonly peers: Pick<OwnerPeers, 'view'>
  private readonly send: Send<Take, Result>
  private underWay = 0
  /** The batches to send at the end of this turn of the event loop, by owner. */
  private waiting = new Map<string, Batch<Take, Result>>()

  constructor(clock: Clock, peers: Pick<OwnerPeers, 'view'>, send: Send<Take, Result>) {
    this.clock = clock
    this.peers = peers
    this.send = send
  }

  has(member: string): boolean {
    return this.waiting.has(member)
  }

  add(member: string, take: Take, answered: ResultCallback<Result>): void {
    if (this.underWay + this.waiting.size === 0) {
      void this.run(member, { view: this.peers.view, takes: [take], callbacks: [answered] })
      return
    }
    if (this.waiting.size === 0) this.clock.defer(() => this.flush())
    let batch = this.waiting.get(member)
    if (batch === undefined) {
      batch = { view: this.peers.view, takes: [], callbacks: [] }
      this.waiting.set(member, batch)
    }
    batch.callbacks.push(answered)
    if (batch.takes.push(take) === MAX_BATCH) this.flush()
  }

  private flush(): void {
    const { waiting } = this
    this.waiting = new Map()
    for (const [member, batch] of waiting) void this.run(member, batch)
  }

  private run(member: string, { view, takes, callbacks }: Batch<Take, Result>): Promise<void> {
    this.underWay++
    return this.send(member, takes, view, (results) => {
      this.underWay--
      for (let index = 0; index < callbacks.length; index++) callbacks[index](results?.[index])
    })
  }
}
