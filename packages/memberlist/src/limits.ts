/** The longest delay that Node's timers support: some 24 days. */
export const LONGEST_TIMEOUT_MS = 2 ** 31 - 1

/**
 * Every bound that is not a setting, and what happens at it. (The settings have theirs in
 * `config.ts`: members, queued broadcasts, streams, the hand-off queue.)
 */
export const limits = {
  /**
   * Name of a member; ours is refused with ERR_CONFIG, a peer's as `bad-member`: a ping that carries
   * it twice would fit no packet.
   */
  nameBytes: 255,
  /** Metadata of a member; more is refused, ours with ERR_TOO_LARGE, a peer's as `bad-member`. */
  metaBytes: 512,
  /** Members in one push/pull; more is refused as `too-large`. */
  pushPullNodes: 1_048_576,
  /** Parts that a push/pull's digest may have; a larger one is ignored, and all is sent. */
  digestParts: 4_096,
  /** User state in one push/pull; more is refused as `too-large`. */
  userStateBytes: 20 * 1024 * 1024,
  /** One user message by stream; ours fails with ERR_TOO_LARGE, a peer's is refused. */
  userMessageBytes: 20 * 1024 * 1024,
  /** A peer's reason for refusing a stream; the rest of a longer one is not read. */
  refusalBytes: 1_024,
  /** Length of an encrypted stream; more is refused before anything is read. */
  encryptedStreamBytes: 20 * 1024 * 1024,
  /** One message after decompression; more is refused as `too-large`. */
  decompressedBytes: 40 * 1024 * 1024,
  /**
   * Memory of all streams together. A stream that needs more than is left waits, or another one is
   * closed for it: see `shell/streams/stream-limiter.ts`.
   */
  streamBytes: 128 * 1024 * 1024,
  /** Streams from the hosts of members that count as one towards `maxStreams`. */
  streamsPerPlace: 16,
  /** Streams beyond `maxStreams` that are being closed; a further one is refused. */
  closingStreams: 1_024,
  /** Push/pulls from peers at a time; a further one gets an error and is closed. */
  concurrentPushPulls: 127,
  /** Label, in bytes. */
  labelBytes: 255,
  /** Messages in one compound. v0.1.5 and v0.2.2 misread more. */
  compoundParts: 127,
  /** Indirect pings for others that wait for an ack at a time; a further one is not relayed. */
  relayedPings: 4_096,
  /** New names of each kind that wait for their liveness check; the oldest is dropped. */
  candidates: 1_024,
  /** New names of each kind whose liveness is checked at the same time. */
  candidatesPinged: 32,
  /** Names said to be at another address than we know that are remembered; the oldest goes. */
  conflicts: 1_024,
  /** How many members that we suspected first are told at each probe; the others have to wait. */
  accusationsAgain: 8,
  /** Watches that other members keep on this one; the oldest is released. */
  watchers: 16,
  /** Members that get an early verdict straight from the watcher; gossip tells the others. */
  toldDirectly: 100,
  /** Early verdicts that are repeated to their members at a time; a further one is only gossiped. */
  provisionalVerdicts: 64,
  /** Pings of the application that wait for an answer; a further one fails with ERR_OVERLOAD. */
  pingsUnderWay: 4_096,
  /**
   * Messages of the application that are under way by stream to one member, and half of those to all
   * members; a further one fails with ERR_OVERLOAD.
   */
  userStreams: 1_024,
  /** How many of those are sent to one member at a time while their backlog grows; the others wait. */
  backlogStreams: 128,
  /** The same for a distant member, with or without a growing backlog. */
  distantStreams: 256,
  /** Packets on their way over TCP because UDP is blocked; a further one goes as a datagram. */
  tunnelledPackets: 256,
  /** Addresses that `join` tries at a time while they answer; the others wait. */
  joinConcurrency: 16,
  /** Addresses that it tries at a time while they are silent; the others wait for their time-out. */
  joinAttempts: 512,
  /** Events that an iterator may be behind; the oldest are dropped, and it gets their number. */
  bufferedEvents: 4_096,
  /** Failed members and join addresses that are kept for another attempt; oldest go first. */
  reconnectTargets: 1_024,
  /** Distinct peers that warnings are remembered for; after that they share one. */
  warnedPeers: 1_024,
} as const
