/**
 * The limits of the Serf layer. A size in bytes is the size of the encoded message. The maximum
 * sizes of the messages that we send are Serf's defaults.
 */
export const serfLimits = {
  /** The maximum size of a user event that we send. A larger event fails with ERR_TOO_LARGE. */
  eventBytes: 512,
  /**
   * The maximum size of a query that we send, including its filters. A query that is larger, or
   * does not fit into a packet, fails with ERR_TOO_LARGE.
   */
  queryBytes: 1_024,
  /** The maximum size of a response that we send. A larger response fails with ERR_TOO_LARGE. */
  responseBytes: 1_024,
  /**
   * The maximum size of a received message. It is the largest user event that Serf can be
   * configured to send.
   */
  receivedBytes: 9 * 1_024,
  /**
   * The maximum number of msgpack values in the Serf state of a push/pull. Each member takes two
   * values, or three if it has left, and each event up to ten.
   */
  stateValues: 262_144,
  /**
   * How far the Lamport time of an event or a query may be behind our Lamport clock. Older messages
   * are ignored.
   */
  historyTicks: 512,
  /**
   * How many events, and how many queries, are remembered to recognize duplicates. The oldest are
   * forgotten first.
   */
  historyEntries: 2_048,
  /**
   * Keeps a burst of events from being sent faster than gossip can spread them. New events wait in
   * the queue while an event that we are still gossiping is at least this many ticks behind our
   * Lamport clock.
   */
  gossipedTicks: 128,
  /**
   * The maximum number of our events that wait to be gossiped. A further event fails with
   * ERR_OVERLOAD. Before this member has joined a cluster, the new event displaces the oldest
   * waiting event instead.
   */
  waitingEvents: 4_096,
  /**
   * How long a queued event may wait for this member to join a cluster. If the join takes longer,
   * the event is dropped and counted as unsent.
   */
  eventWaitMs: 60_000,
  /**
   * How far a single gossip message may advance a Lamport clock. The state in a push/pull may
   * advance it further.
   */
  clockJump: 2 ** 32,
  /**
   * The maximum number of stored join and leave messages about members that we do not know yet. The
   * oldest messages are dropped first.
   */
  earlyIntents: 4_096,
  /** How many failed and left members are remembered. The oldest are forgotten first. */
  departedMembers: 16_384,
  /**
   * The maximum number of our queries that wait for responses. A further query fails with
   * ERR_OVERLOAD.
   */
  openQueries: 1_024,
  /** The maximum number of replies to one query from unknown members. Further ones are dropped. */
  unknownResponders: 256,
  /**
   * The maximum size of all tag expressions of a query together. The size is roughly their length,
   * with repetitions such as `{3}` written out.
   */
  expressionSize: 4_096,
  /** The maximum number of keys in the keyring. A request to install a further key is refused. */
  keys: 1_024,
} as const
