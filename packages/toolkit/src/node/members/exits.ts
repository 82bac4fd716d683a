import { Emitter } from '../../common/emitter.ts'
import type { Clock } from '../../runtime/runtime.ts'
import type { MemberState } from './member-state.ts'
import type { Membership } from './membership.ts'

/** A statement that a process has sent can still run in a database after that process has ended. */
const STATEMENT_MS = 1_000
/** The leases of a process that takes longer to end have to run out. */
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
 * Decides when the goodbye of another process counts. `exit` listeners and worker threads still run
 * after it. So if work under a lease was unfinished, the goodbye counts only a second after the process
 * has ended. Its kernel shows that by closing the link, or else by refusing the gossip port.
 */
export class Exits {
  /** Emits, possibly several times, when nothing runs under the leases of that process any more. */
  readonly ended: Emitter<[name: string, instanceId: string, wasAwaited: boolean]>
  /** This process exits with unfinished work under a lease. */
  hasUnfinishedWork = false
  private readonly node: Parts
  /** By instance id: what is going to show the end of a process. */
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
      // A proxy or a firewall can refuse too, so an open link has the last word.
      if (this.watches.get(instanceId) === 'port') this.closed(name, instanceId)
    })
  }

  byeOnLink(name: string, instanceId: string, isExiting: boolean): void {
    if (isExiting) this.watch(instanceId, 'link')
    else this.bye(name, instanceId)
  }

  /**
   * The process seems to have ended. A firewall or a proxy can close its link too, so it is pinged
   * during the wait: its gossip thread answers for as long as it runs.
   * @param travelMs how long the last ping took, since the process may end while one is on its way
   */
  closed(name: string, instanceId: string, travelMs = 0): void {
    const { clock, membership, state } = this.node
    const sentAt = clock.now()
    let isRunning = false
    const stopListening = membership.answeringPorts.add((_name, pinged) => {
      // A restarted process answers to the same name.
      if (pinged !== instanceId || (state.instanceOf(name) ?? instanceId) !== instanceId) return
      isRunning = true
      stopListening()
      if (!this.watches.has(instanceId)) return
      const tookMs = Math.min(clock.now() - sentAt, STATEMENT_MS)
      clock.after(PING_INTERVAL_MS, () => this.closed(name, instanceId, tookMs))
    })
    membership.pingPort({ name, instanceId }, STATEMENT_MS)
    // Timers run before messages are read, and the answer may have come during a block.
    clock.after(STATEMENT_MS + travelMs, () =>
      clock.defer(() => {
        stopListening()
        if (!isRunning) this.ended.emit(name, instanceId, true)
      }),
    )
  }

  /** Another process may have passed it on, and one of release 0.5 does so without waiting. */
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
