import type { Settings } from '../../config.ts'
import { limits } from '../../limits.ts'
import { suspicionTimeoutMs } from '../formulas.ts'

interface Cluster {
  readonly settings: Settings
  readonly clusterSize: number
  readonly now: number
}

/**
 * The members that recently refuted a suspect or dead message. They may have been cut off from the
 * network, and may then have wrongly suspected healthy members. We remember each one for the
 * longest time that a suspicion can last. Only the newest `limits.reconnectTargets` members are
 * kept.
 */
export class RecentReturns {
  private readonly core: Cluster
  /** When each member last refuted a suspect or dead message, by name, oldest first. */
  private readonly returnedAt = new Map<string, number>()

  constructor(core: Cluster) {
    this.core = core
  }

  add(name: string): void {
    const { returnedAt } = this
    returnedAt.delete(name)
    returnedAt.set(name, this.core.now)
    for (const oldest of returnedAt.keys()) {
      if (this.has(oldest) && returnedAt.size <= limits.reconnectTargets) return
      returnedAt.delete(oldest)
    }
  }

  has(name: string): boolean {
    const at = this.returnedAt.get(name)
    if (at === undefined) return false
    const { settings, clusterSize, now } = this.core
    const { suspicionMultiplier, suspicionMaxTimeoutMultiplier, probeIntervalMs } = settings
    const minMs = suspicionTimeoutMs(suspicionMultiplier, clusterSize, probeIntervalMs)
    return now - at <= suspicionMaxTimeoutMultiplier * minMs
  }
}
