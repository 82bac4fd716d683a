/** The engine's counters, which only increase. `Memberlist.stats` adds the transport's counters. */
export class Counters {
  packetsReceived = 0
  bytesReceived = 0
  packetsSent = 0
  bytesSent = 0
  sendFailures = 0
  /**
   * How many alive, suspect and dead messages have changed our table. A change also counts if we
   * made it ourselves, as when a failed probe makes us suspect a member. Go:
   * `memberlist.msg.alive`, `.suspect` and `.dead`.
   */
  aliveMessages = 0
  suspectMessages = 0
  deadMessages = 0
  userMessages = 0
  /** The number of membership messages that contained nothing new. */
  known = 0
  refutations = 0
  probes = 0
  /** Total duration of the probes that have ended, in ms: Go's `memberlist.probeNode`. */
  probeMs = 0
  probesFailed = 0
  indirectProbes = 0
  streamPings = 0
  /** Probes made longer by bad local health: Go's `memberlist.degraded.probe`. */
  degradedProbes = 0
  /** Suspicions that timed out with too few confirmations: Go's `memberlist.degraded.timeout`. */
  degradedTimeouts = 0
  pauses = 0
  conflicts = 0
  gossipRounds = 0
}

/**
 * The engine's statistics. The counters in `protocol` and `queue.shed` are cumulative, and the rest
 * are current values.
 */
export interface ProtocolStats {
  readonly members: {
    readonly alive: number
    readonly suspect: number
    readonly failed: number
    readonly left: number
  }
  /** The local health score, where 0 is healthy. */
  readonly health: number
  readonly queue: {
    /** The number of membership messages in the gossip queue. */
    readonly membership: number
    /** The number of user broadcasts in the gossip queue. */
    readonly user: number
    readonly userBytes: number
    /**
     * The number of user broadcasts that were dropped, because the queue was full, they no longer
     * fitted into a packet, or the member stopped.
     */
    readonly shed: number
  }
  readonly protocol: Readonly<Record<keyof Counters, number>>
}
