import { type EmbeddedStore, kvLimits } from '@hearsay/kv/internal'
import { shown } from '@hearsay/memberlist/internal'
import { RESERVED } from '../common/checks.ts'
import { HearsayError } from '../common/errors.ts'
import { WarningInterval } from '../common/warning-interval.ts'
import { tooManyCalls, type Wait, WaitBudget } from '../node/load/wait-budget.ts'
import type { ClusterNode } from '../node/node.ts'
import type { SetOptions } from './replicated-map.ts'

const DEFAULT_TIMEOUT_MS = 1_000
const ACKS_TIMEOUT_MS = 5_000

export const MAPS_FULL =
  'The maps of this cluster are full. Delete what is not needed, or raise the heap limit.'

/** Validates this process's writes to maps, and waits until other processes confirm them. */
export class MapWriter {
  readonly counts = { writes: 0, unconfirmed: 0 }
  /** The number of writes that wait for other processes. */
  waiting = 0
  private readonly node: ClusterNode
  private readonly store: EmbeddedStore
  private readonly waits: WaitBudget
  private isClosed = false
  private readonly warnings = new WarningInterval()
  private hasWarnedOfTtl = false
  /**
   * True if the last peer to disappear failed instead of leaving. It may still be running behind a
   * partition.
   */
  private mayBeCutOff = false

  constructor(node: ClusterNode, store: EmbeddedStore) {
    this.node = node
    this.store = store
    this.waits = new WaitBudget(node)
    node.membership.absent.add((_name, how) => {
      this.mayBeCutOff = how === 'failed'
    })
  }

  async write(
    map: string,
    key: string,
    value: Uint8Array | undefined,
    options: SetOptions,
  ): Promise<void> {
    const { store, node } = this
    checkSizes(key, value)
    this.check(map, options)
    const wait = this.admit(map, options)
    const { ttlMs = 0, acks = wait === undefined ? 0 : 1 } = options
    const { timeoutMs = options.acks === undefined ? DEFAULT_TIMEOUT_MS : ACKS_TIMEOUT_MS } =
      options
    let holders: number
    this.waiting++
    node.keepAlive.began()
    try {
      holders = await store.write(key, value, { ttlMs, acks, timeoutMs })
      // Many unconfirmed writes may time out at the same moment. Complete them in time slices, so
      // that they do not block the event loop.
      if (holders < acks) await new Promise<void>((resolve) => this.waits.endings.run(resolve))
    } catch (cause) {
      node.memory.shares[map.startsWith(RESERVED) ? 'records' : 'maps'].refuse()
      throw new HearsayError('ERR_TOO_LARGE', `${MAPS_FULL} Nothing changed.`, cause)
    } finally {
      wait?.end()
      node.keepAlive.finished()
      this.waiting--
    }
    this.counts.writes++
    if (options.acks === undefined) {
      const isMissed = store.peers.length === 0 ? this.mayBeCutOff : acks > 0
      if (holders === 0 && isMissed) this.warnUnconfirmed(map)
    } else if (holders < acks) {
      this.counts.unconfirmed++
      throw new HearsayError(
        'ERR_TIMEOUT',
        `Only ${holders} of ${acks} other processes confirmed a write to the map ${JSON.stringify(map)} in time. It has taken effect here, and may still spread.`,
      )
    }
  }

  /** Rejects further writes, and waits briefly for pending writes to be confirmed. */
  async close(): Promise<void> {
    this.isClosed = true
    await this.node.leaving.until(
      () => this.waiting === 0,
      this.node.clock.now() + DEFAULT_TIMEOUT_MS,
    )
  }

  /**
   * Registers a write that waits for confirmation. Returns undefined if the write will not wait.
   * @throws HearsayError ERR_OVERLOAD
   */
  private admit(map: string, { acks }: SetOptions): Wait | undefined {
    const { store } = this
    if (acks === 0 || (acks === undefined && store.peers.length === 0)) return undefined
    const wait = store.isBusy ? undefined : this.waits.begin(map)
    // If too many writes are waiting, a write without `acks` goes ahead without waiting for
    // confirmation. If the peers do not respond, the writes that are already waiting will time out
    // and report that.
    if (wait !== undefined || acks === undefined) return wait
    throw tooManyCalls(`other processes to confirm writes to the map ${JSON.stringify(map)}`)
  }

  private check(map: string, { ttlMs, acks = 0, timeoutMs }: SetOptions): void {
    if (this.isClosed) throw closedError(map)
    checkAtMost('ttlMs', ttlMs, kvLimits.ttlMs)
    checkAtMost('timeoutMs', timeoutMs, kvLimits.askMs)
    if (!Number.isInteger(acks) || acks < 0) {
      throw new HearsayError('ERR_CONFIG', 'acks must be a whole number of processes, 0 or more.')
    }
    if (ttlMs !== 0 || this.hasWarnedOfTtl) return
    this.hasWarnedOfTtl = true
    this.node.logger.warn(
      `A key of the map ${JSON.stringify(map)} was set with ttlMs: 0, so it never expires. Leave ttlMs out if you mean that, or else delete the key.`,
    )
  }

  private warnUnconfirmed(map: string): void {
    const { clock, logger } = this.node
    this.counts.unconfirmed++
    if (!this.warnings.admit(clock.now())) return
    // Reset the flag. Otherwise a process whose last peer has crashed would repeat this warning
    // every minute, for as long as it writes.
    this.mayBeCutOff = false
    logger.warn(
      `No other process confirmed a write to the map ${JSON.stringify(map)}, so it may be lost if this one ends. Check the network; with { acks: 1 } such a write rejects.`,
    )
  }
}

export function closedError(map: string): HearsayError {
  return new HearsayError(
    'ERR_CLOSED',
    `This process has left the cluster, so "${map}" cannot be changed.`,
  )
}

function checkSizes(key: string, value: Uint8Array | undefined): void {
  const { keyBytes, valueBytes } = kvLimits
  const keyLength = Buffer.byteLength(key)
  if (keyLength <= keyBytes && (value?.length ?? 0) <= valueBytes) return
  const what =
    keyLength > keyBytes
      ? `The key has ${keyLength} bytes with the name of its map, but the limit is ${keyBytes}`
      : `The value has ${value?.length} bytes, but the limit is ${valueBytes}`
  throw new HearsayError('ERR_TOO_LARGE', `${what}. Nothing changed.`)
}

function checkAtMost(name: string, given: number | undefined, max: number): void {
  if (given === undefined || given <= max) return
  throw new HearsayError('ERR_CONFIG', `${name} is ${shown(given)}; it may be ${max} at most.`)
}
