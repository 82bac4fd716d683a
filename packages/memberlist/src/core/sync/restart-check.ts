import type { Settings } from '../../config.ts'

interface Cluster {
  readonly settings: Settings
  readonly now: number
  readonly hasLivePeers: boolean
}

/**
 * For this long after startup, a probe from an unknown member suggests that this process has
 * restarted. Members that still list us probe us within a few intervals, even with WAN settings.
 */
const AFTER_START_MS = 60_000

const LONG_AGO = Number.NEGATIVE_INFINITY

/**
 * Detects that this process has restarted in a cluster that still lists it. The sign is a probe
 * from an unknown member soon after startup. We stop watching for such probes once we have fetched
 * another member's table.
 *
 * A probe does not count while one of our joins waits for its reply. The seed may have announced us
 * to other members before that reply reaches us.
 */
export class RestartCheck {
  private readonly core: Cluster
  private endsAt = LONG_AGO
  private answerDueAt = LONG_AGO

  constructor(core: Cluster) {
    this.core = core
  }

  get isOpen(): boolean {
    const { now } = this.core
    return now < this.endsAt && now >= this.answerDueAt
  }

  start(): void {
    this.endsAt = this.core.now + AFTER_START_MS
  }

  joinSent(): void {
    this.answerDueAt = this.core.now + this.core.settings.tcpTimeoutMs
  }

  /**
   * Records that one of our push/pulls was answered. If we now know another live member, we have
   * found the cluster, and later probes are no sign of a restart. Otherwise, as when we have joined
   * only our own address, we keep watching for such probes.
   */
  answered(): void {
    this.answerDueAt = LONG_AGO
    if (this.core.hasLivePeers) this.endsAt = LONG_AGO
  }
}
