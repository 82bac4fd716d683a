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
 * then one more second. We detect the exit when its link closes. Without a link, we wait until its
 * gossip port refuses connections.
 */
export class Exits {
  /**
   * Emits when no more work can run under the leases of a process. It may emit several times for
   * one process.
   */
  readonly ended: Emitter<[name: string, instanceId: string, wasAwaited: boolean]>
  /** True if this process is exiting with unfinished work under a lease. */
  hasUnfinishedWork = false
  private readonly node: Parts
  /**
   * How we will detect each exit, by instance id: its link closes, or its gossip port refuses
   * connections.
   */
  private readonly watches = new Map<string, 'link' | 'port'>()

  constructor(node: Parts) {
    const { membership } = node
    this.node = node
    this.ended = new Emitter((error) => node.failed('Removing a member', error))
    membership.byes.add((name, instanceId, isExiting) => {
      if (!isExiting) this.bye(name, instanceId)
      else if (!this.watches.has(instanceId) && this.watch(instanceId, 'port')) {
        membership.watchPort({ name, instanceId }, LONGEST_EXIT_MS)
      }
    })
    membership.closedPorts.add((name, instanceId) => {
      // If we are waiting for the process's link to close, ignore a refusal at its gossip port. The
      // link is the better evidence, because a proxy or firewall can also refuse connections.
      if (this.watches.get(instanceId) === 'port') this.closed(name, instanceId)
    })
  }

  byeOnLink(name: string, instanceId: string, isExiting: boolean): void {
    if (isExiting) this.watch(instanceId, 'link')
    else this.bye(name, instanceId)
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
      if (!this.watches.has(instanceId)) return
      const tookMs = Math.min(clock.now() - sentAt, STATEMENT_MS)
      clock.after(PING_INTERVAL_MS, () => this.closed(name, instanceId, tookMs))
    })
    membership.pingPort({ name, instanceId }, STATEMENT_MS)
    // Decide only after pending messages have been read. If this thread was blocked, the timer
    // fires before a reply that has already arrived is handled.
    clock.after(STATEMENT_MS + travelMs, () =>
      clock.defer(() => {
        stopListening()
        if (!isRunning) this.ended.emit(name, instanceId, true)
      }),
    )
  }

  /**
   * Handles a goodbye that reports no unfinished work. It may have been forwarded by a peer, so the
   * process's own report of unfinished work on its link overrides it.
   */
  private bye(name: string, instanceId: string): void {
    if (this.watches.get(instanceId) !== 'link') this.ended.emit(name, instanceId, false)
  }

  private watch(instanceId: string, by: 'link' | 'port'): boolean {
    const { watches } = this
    if (!watches.has(instanceId)) {
      if (watches.size >= MAX_EXITING) return false
      this.node.clock.after(LONGEST_EXIT_MS, () => watches.delete(instanceId))
    }
    watches.set(instanceId, by)
    return true
  }
}
