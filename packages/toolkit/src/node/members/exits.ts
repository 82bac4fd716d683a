import { Emitter } from '../../common/emitter.ts'
import type { Clock } from '../../runtime/runtime.ts'
import type { MemberState } from './member-state.ts'
import type { Membership } from './membership.ts'

/** How long a database may still execute a statement after the process that sent it has ended. */
const STATEMENT_MS = 1_000
/**
 * How long we wait for a process to exit after its goodbye. If it takes longer, its leases are not
 * freed early, and expire as usual.
 */
export const LONGEST_EXIT_MS = 60_000
const PING_INTERVAL_MS = 100
const MAX_EXITING = 1_000

interface Parts {
  readonly clock: Clock
  readonly membership: Membership
  readonly state: MemberState
  failed(what: string, error: unknown): void
}

/**
 * Decides when the leases of a process that has said goodbye can be freed.
 *
 * A goodbye does not prove that all work has stopped, because `exit` listeners and worker threads
 * keep running. If the process had unfinished work under a lease, we wait for its real exit, and
 * then one more second. We detect the exit when its link closes. Without a link, its leases expire.
 */
export class Exits {
  /**
   * Emits when no more work can run under the leases of a process. It may emit several times for
   * one process.
   */
  readonly ended: Emitter<[instanceId: string]>
  /** True if this process is exiting with unfinished work under a lease. */
  hasUnfinishedWork = false
  private readonly node: Parts
  /** The instance ids of the processes whose exit we are waiting for. */
  private readonly exiting = new Set<string>()

  constructor(node: Parts) {
    this.node = node
    this.ended = new Emitter((error) => node.failed('Removing a member', error))
  }

  bye(instanceId: string, isExiting: boolean): void {
    const { exiting } = this
    if (!isExiting) this.ended.emit(instanceId)
    else if (exiting.size < MAX_EXITING) {
      exiting.add(instanceId)
      this.node.clock.after(LONGEST_EXIT_MS, () => exiting.delete(instanceId))
    }
  }

  /**
   * Called when a process that said goodbye seems to have exited. We wait `STATEMENT_MS` before we
   * emit `ended`. A firewall or proxy could also have closed the connection, so we ping the process
   * during that wait. Its gossip thread answers for as long as the process runs, and an answer
   * restarts the wait.
   * @param travelMs how long the previous ping took. It is added to the wait, since the process may
   * exit while a ping is in flight.
   */
  closed(name: string, instanceId: string, travelMs = 0): void {
    const { clock, membership, state } = this.node
    const sentAt = clock.now()
    let isRunning = false
    const stopListening = membership.answeringPorts.add((_name, pinged) => {
      // Ignore replies from a restarted process, which answers to the same name.
      if (pinged !== instanceId || (state.instanceOf(name) ?? instanceId) !== instanceId) return
      isRunning = true
      stopListening()
      if (!this.exiting.has(instanceId)) return
      const tookMs = Math.min(clock.now() - sentAt, STATEMENT_MS)
      clock.after(PING_INTERVAL_MS, () => this.closed(name, instanceId, tookMs))
    })
    membership.pingPort({ name, instanceId }, STATEMENT_MS)
    // Decide only after pending messages have been read. If this thread was blocked, the timer
    // fires before a reply that has already arrived is handled.
    clock.after(STATEMENT_MS + travelMs, () =>
      clock.defer(() => {
        stopListening()
        if (!isRunning) this.ended.emit(instanceId)
      }),
    )
  }
}
