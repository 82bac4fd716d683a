import { Expiring } from '../../common/expiring.ts'
import { text } from '../../common/shapes.ts'
import { repeatWhile } from '../../common/ticks.ts'
import { sleep } from '../../common/timing.ts'
import type { ClusterNode } from '../../node/node.ts'

/**
 * The request that asks a process whether it has recently tried to claim a key. The name is part of
 * the wire format.
 */
const CALLED = 'hearsay:claim-called'
/**
 * The maximum number of keys to remember. If a key is forgotten, the only harm is that a leaving
 * process may warn needlessly that the key's job runs nowhere.
 */
const MAX_KEYS = 10_000
const SWEEP_MS = 60_000
/**
 * How long a leaving process waits for another process to try to claim the same key. That process's
 * scheduler may fire a little later. The wait stays under one second, which may be all that a
 * process gets to shut down after a termination signal.
 */
const TIMEOUT_MS = 800
const POLL_MS = 100

/**
 * Remembers the keys that this process has recently tried to claim. Members need not run the same
 * jobs, so a leaving process checks that some process has tried to claim a key before it assumes
 * that the job runs elsewhere.
 */
export class ClaimCalls {
  private readonly node: ClusterNode
  /** The keys of recent `claim` calls. Each is kept for the call's `ttlMs` plus `TIMEOUT_MS`. */
  private readonly recent = new Expiring(MAX_KEYS)
  private readonly sweepLater: () => void

  constructor(node: ClusterNode) {
    const { clock } = node
    const hasKeys = (): boolean => this.recent.size > 0
    const sweep = (): void => this.recent.sweep(clock.now(), MAX_KEYS)
    this.node = node
    this.sweepLater = repeatWhile(clock, SWEEP_MS, hasKeys, sweep)
    node.requests.handle(CALLED, text, (key) => this.has(key))
  }

  add(key: string, ttlMs: number): void {
    const now = this.node.clock.now()
    this.recent.set(now, key, { endsAt: now + ttlMs + TIMEOUT_MS })
    this.sweepLater()
  }

  /**
   * Resolves with whether any process has recently tried to claim the key. If so, the job that the
   * key guards is not skipped silently. That process either runs the job, finds the key taken, or
   * logs a warning. Calls that a process makes while it is leaving do not count.
   */
  async isCalledAnywhere(key: string, timeoutMs: number): Promise<boolean> {
    const { node } = this
    const deadline = node.clock.now() + Math.min(timeoutMs, TIMEOUT_MS)
    let isCalledAnywhere = this.has(key)
    while (!isCalledAnywhere && !node.isClosed && node.membership.peers.length > 0) {
      const leftMs = deadline - node.clock.now()
      if (leftMs <= 0) break
      const replies = node.membership.peers.map(async ({ name }) => {
        const answer = await node.requests.request(name, CALLED, key, { timeoutMs: leftMs })
        if (answer !== true) throw new Error('That process has not tried to claim the key.')
        return true
      })
      const pause = sleep(node.clock, Math.min(POLL_MS, leftMs))
      isCalledAnywhere = await Promise.any(replies).catch(() => pause.then(() => false))
    }
    return isCalledAnywhere
  }

  private has(key: string): boolean {
    return this.recent.get(this.node.clock.now(), key) !== undefined
  }
}
