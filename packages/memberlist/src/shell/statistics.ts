import type { ProtocolStats } from '../core/index.ts'
import type { TransportCounters } from '../transport/counters.ts'
import type { RejectionReason } from '../wire/rejection.ts'

/** A member's statistics. Counters only grow, and the other fields are current values. */
export interface MemberlistStats extends ProtocolStats {
  readonly streams: Readonly<StreamCounters>
  readonly transport: Readonly<TransportCounters>
  /** The number of rejected packets, streams and single messages, by reason. */
  readonly rejected: Readonly<Record<RejectionReason, number>>
}

/** Counters for the streams of a member. The totals only grow. */
export class StreamCounters {
  accepted = 0
  opened = 0
  /**
   * The number of failed streams, including attempts to reach a member that is down. Two kinds of
   * outgoing streams are not counted: crash watches, and packets sent over TCP because UDP is
   * blocked.
   */
  failed = 0
  /** The number of push/pulls that could not reach a member which does answer over UDP. */
  blocked = 0
  /** The number of push/pulls without the application's state, because `localState` failed. */
  localStateFailures = 0
  bytesSent = 0
  bytesReceived = 0
  /**
   * The sizes of the states that we last sent and received in a push/pull (Go:
   * `memberlist.size.local` and `memberlist.size.remote`).
   */
  lastLocalStateBytes = 0
  lastRemoteStateBytes = 0
  pushPulls = 0
  pushPullMs = 0
}
