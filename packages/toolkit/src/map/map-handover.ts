import type { EmbeddedStore } from '@hearsay/kv/internal'
import { anything } from '../common/shapes.ts'
import { listNames } from '../node/health.ts'
import type { ClusterNode } from '../node/node.ts'

const STAYS = 'hearsay:map-stays'
const STAYS_TIMEOUT_MS = 500

/**
 * The result of transferring the maps to one peer. In two cases the peer has received all data but
 * might not keep it: `leaving` means that it is leaving too, and `silent` that it did not answer
 * whether it is.
 */
type Outcome = 'running' | 'kept' | 'leaving' | 'silent' | 'stalled'

/** Delays a leaving process until all of its map data has reached a peer that is not leaving. */
export class MapHandover {
  private readonly node: ClusterNode
  private readonly store: EmbeddedStore
  private isRunning = false
  /** The peers that have answered that they are leaving too. */
  private readonly leavers = new Set<string>()
  private running: Promise<void> = Promise.resolve()

  constructor(node: ClusterNode, store: EmbeddedStore) {
    this.node = node
    this.store = store
    node.requests.handle(STAYS, anything, () => node.phase !== 'leaving')
  }

  /**
   * Runs a handover after any earlier one has finished, as when `leave()` is called during the
   * handover that SIGTERM started.
   */
  run(deadline: number): Promise<void> {
    this.running = this.running.then(() => this.handOver(deadline))
    return this.running
  }

  /**
   * Whether exiting now could lose map data that a peer could still take over. That is so while a
   * transfer is running. It is also so while all such peers are still joining, because they may
   * have only part of the maps.
   */
  get isUnfinished(): boolean {
    const { successors, store, node } = this
    if (successors.length === 0 || store.stats().keys === 0) return false
    return this.isRunning || !node.view.joined.some(({ name }) => successors.includes(name))
  }

  get isLastCopy(): boolean {
    return this.successors.every((name) => this.leavers.has(name))
  }

  private async handOver(deadline: number): Promise<void> {
    const { leaving, membership } = this.node
    const { bytes, keys } = this.store.stats()
    if (bytes === 0) return
    this.isRunning = true
    const outcomes = new Map<string, Outcome>()
    const has = (outcome: Outcome): boolean => [...outcomes.values()].includes(outcome)
    const begin = async (name: string): Promise<void> => {
      outcomes.set(name, 'running')
      outcomes.set(name, await this.transferTo(name))
    }
    const failed: string[] = []
    const stopWatching = membership.absent.add((name, how) => {
      if (how === 'failed') failed.push(name)
    })
    // This cannot hang on a stalled peer, because the store aborts any transfer that makes no
    // progress.
    await leaving.until(() => {
      if (has('kept')) return true
      for (const name of this.successors) if (!outcomes.has(name)) void begin(name)
      return !has('running')
    }, deadline)
    stopWatching()
    this.isRunning = false
    // Warn only about unfinished transfers to peers that remain or have failed. If all peers left
    // gracefully, the whole cluster is stopping, and losing the maps is expected.
    const lacking = [...this.successors, ...failed].filter((name) => {
      const outcome = outcomes.get(name)
      return outcome === 'running' || outcome === 'stalled'
    })
    if (has('kept') || lacking.length === 0) return
    const why = has('running')
      ? 'ran out of time. Raise drainTimeoutMs'
      : 'stalled. Check the network, and that the maps there are not full'
    leaving.warn(
      `Some of the ${keys} keys of the maps may be lost with this process: their transfer to ${listNames(lacking)} ${why}.`,
    )
  }

  private get successors(): string[] {
    const names = this.store.peers.map(({ name }) => name)
    return this.node.view.successors().filter((name) => names.includes(name))
  }

  /**
   * Transfers the maps to a peer, and then asks whether that peer is leaving too. Two processes
   * that leave together must not each rely on the other to keep the maps. Asking after the transfer
   * prevents that: if the peer starts to leave after it has answered, it asks us in turn and learns
   * that we are leaving.
   */
  private async transferTo(name: string): Promise<Outcome> {
    if (!(await this.store.handOver(name))) return 'stalled'
    if (this.node.view.isAgent(name)) return 'kept'
    try {
      const stays = await this.node.requests.request(name, STAYS, undefined, {
        timeoutMs: STAYS_TIMEOUT_MS,
      })
      if (stays !== true) this.leavers.add(name)
      return stays === true ? 'kept' : 'leaving'
    } catch {
      return 'silent'
    }
  }
}
