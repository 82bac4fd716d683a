/** The bounds of Serf's layer. Sizes are those of the encoded message, and are Serf's defaults. */
export const serfLimits = {
  /** A user event of ours. A larger one fails with ERR_TOO_LARGE. */
  eventBytes: 512,
  /** A query of ours, with its filters. A larger one fails with ERR_TOO_LARGE. */
  queryBytes: 1_024,
  /** A response of ours. A larger one fails with ERR_TOO_LARGE. */
  responseBytes: 1_024,
  /** A message from the network. This is the most that Serf can be configured to send. */
  receivedBytes: 9 * 1_024,
  /** Msgpack values in the state of a push/pull: two for each member, up to ten for each event. */
  stateValues: 262_144,
  /** How far behind the Lamport clock an event or a query may be. Older ones are ignored. */
  historyTicks: 512,
  /** Events, and queries, that are remembered to recognize duplicates. The oldest go first. */
  historyEntries: 2_048,
  /** Our events wait while one that is still being gossiped is this far behind the clock. */
  gossipedTicks: 128,
  /** Our events that wait to be gossiped. A further one fails with ERR_OVERLOAD. */
  waitingEvents: 4_096,
  /** How long an event waits for this member to join a cluster. Then it is counted as unsent. */
  eventWaitMs: 60_000,
  /** How far one message may move a Lamport clock. The state of a push/pull may move it further. */
  clockJump: 2 ** 32,
  /** Intents that wait for their member to appear. The oldest go first. */
  earlyIntents: 4_096,
  /** Failed and left members that are remembered. The oldest go first. */
  departedMembers: 16_384,
  /** Queries of ours that wait for responses. A further one fails with ERR_OVERLOAD. */
  openQueries: 1_024,
  /** Replies to one query from names that are no members. Further ones are dropped. */
  unknownResponders: 256,
  /** All tag expressions of a query: about their length, with counted repetitions written out. */
  expressionSize: 4_096,
  /** Keys in the keyring. Installing a further one is refused. */
  keys: 1_024,
} as const
