import type { Clock } from '@hearsay/memberlist/internal'
import type { LinkNode, LinkNodeOptions } from '@hearsay/memberlist/links'
import type { MemberThread } from './member/member-thread.ts'
import type { FromMember } from './member/messages.ts'

export type { CancelTimer, Clock } from '@hearsay/memberlist/internal'

/**
 * Everything that a node needs from its environment, which is either Node.js or a virtual network.
 */
export interface Runtime {
  readonly clock: Clock
  /** The heap limit, from which the memory budget is derived. */
  readonly heapBytes: number
  /**
   * Starts a timer that outlives a virtual process. A test can still call such a process after its
   * clock has ended, and expects the call to reject.
   */
  readonly afterEvenIfEnded?: (delayMs: number, task: () => void) => void
  /** Returns a number from 0 up to, but not including, 1. */
  random(): number
  /**
   * Runs the task in this turn, after all pending promise callbacks, including those that they
   * schedule.
   */
  readonly afterPromises: (task: () => void) => void
  /** Starts the gossip member, which opens the gossip sockets and resolves DNS names. */
  startMember(receive: (message: FromMember) => void): MemberThread
  /** Opens the port for links. */
  openLinks(options: LinkNodeOptions): Promise<LinkNode>
  /**
   * Reports whether the node is busy. `working` means that one of the application's calls is in
   * progress. `listening` means that only subscriptions, handlers and the like remain. On Node.js,
   * both keep the process alive. A virtual network advances its time while a node is working.
   */
  setActivity(activity: Activity): void
}

export type Activity = 'working' | 'listening' | 'idle' | 'stopped'
