import { sleep } from '../common/timing.ts'
import type { ClusterNode } from '../node/node.ts'

/** Asks whether a process has called `claim` with a key. It is part of the wire. */
const CALLED = 'hearsay:claim-called'
/** Between this many and twice as many keys are remembered. Forgetting one only costs a warning. */
const GENERATION_KEYS = 5_000
/** The others' schedulers may be a little later than ours. A process gets a second at a signal. */
const PATIENCE_MS = 800
const POLL_MS = 100

/**
 * The keys that this process has recently tried to claim. Members need not run the same jobs, so a
 * leaving process asks for them before it counts a job as another's.
 */
export class ClaimCalls {
  private readonly node: ClusterNode
  /** When the claim of each key would end. */
  private recent = new Map<string, number>()
  private older = new Map<string, number>()

  constructor(node: ClusterNode) {
    this.node = node
    node.requests.handle(CALLED, (key: unknown) =>
      typeof key === 'string' ? this.has(key) : node.countMalformed(),
    )
  }

  add(key: string, ttlMs: number): void {
    if (this.recent.size === GENERATION_KEYS) {
      ;[this.older, this.recent] = [this.recent, new Map<string, number>()]
    }
    this.recent.set(key, this.node.clock.now() + ttlMs)
  }

  /** Whether some process has taken the job on: it runs it, finds it taken, or warns. */
  async isTakenOn(key: string, timeoutMs: number): Promise<boolean> {
    const { node } = this
    const deadline = node.clock.now() + Math.min(timeoutMs, PATIENCE_MS)
    let isTakenOn = this.has(key)
    while (!isTakenOn && !node.isClosed && node.membership.peers.length > 0) {
      const leftMs = deadline - node.clock.now()
      if (leftMs <= 0) break
      const asking = node.membership.peers.map(async ({ name }) => {
        const answer = await node.requests.request(name, CALLED, key, { timeoutMs: leftMs })
        if (answer !== true) throw new Error('It has not called.')
        return true
      })
      const pause = sleep(node.clock, Math.min(POLL_MS, leftMs))
      isTakenOn = await Promise.any(asking).catch(() => pause.then(() => false))
    }
    return isTakenOn
  }

  private has(key: string): boolean {
    const until = this.recent.get(key) ?? this.older.get(key)
    return until !== undefined && until + PATIENCE_MS > this.node.clock.now()
  }
}
