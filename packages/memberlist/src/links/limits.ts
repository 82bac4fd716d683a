/** The limits of the links, and what happens when each is reached. Times are in milliseconds. */
export const linkLimits = {
  /**
   * A publisher keeps its messages in a log, to resend them after an outage. These two limits cap
   * the log's size and the age of its entries. The oldest entry is dropped first, and the newest
   * always stays. If a linked peer is still waiting for an entry, we drop it only when the memory
   * budget runs out.
   */
  logBytes: 16 * 1024 * 1024,
  logMs: 30_000,
  /**
   * The maximum heap size of the index of a publisher's message log. With very small messages, this
   * limit is reached before `logBytes`.
   */
  logHeapBytes: 32 * 1024 * 1024,
  /**
   * A run (a batch of one topic's messages) accepts no more messages once it has this size. Runs
   * share a frame of up to twice this size, and a larger run gets a frame of its own.
   */
  runBytes: 32 * 1024,
  /**
   * We stop sending published messages to a peer while this many bytes are queued in its socket.
   */
  waitingBytes: 256 * 1024,
  /** The maximum size of a published message. A larger one is refused with ERR_TOO_LARGE. */
  publicationBytes: 16 * 1024 * 1024,
  /**
   * The maximum size of a frame, without its length prefix. A larger one closes the link. A frame
   * that is sent in parts has extra room for headers.
   */
  frameBytes: 16 * 1024 * 1024 + 1024,
  /** The maximum size of a message's or request's headers. More is refused with ERR_TOO_LARGE. */
  headersBytes: 8 * 1024,
  /**
   * A frame of more than twice this size is large: it is always split into parts, and other frames
   * may overtake it. Parts have this size, or less on a slow line. A `subscriptions` frame is never
   * split.
   */
  partBytes: 64 * 1024,
  /**
   * The maximum number of unacknowledged bytes of a frame for which the receiver has no memory yet.
   * If a peer sends more, its link is closed.
   */
  windowBytes: 256 * 1024,
  /**
   * How many unconfirmed bytes a link may have in flight: when it is new, and at most. A link to a
   * distant peer, whose line may be thin, starts with half as many.
   */
  firstWindowBytes: 16 * 1024,
  maxWindowBytes: 16 * 1024 * 1024,
  /** The slowest line to a peer that the links are made for. We warn about a slower one. */
  minKbitPerSecond: 64,
  /**
   * A link is closed if an incoming frame falls `trickleAfterMs` behind this rate, so that a peer
   * cannot hold our memory for ever.
   */
  trickleKbitPerSecond: 4,
  trickleAfterMs: 60_000,
  /**
   * How many frames a link can carry in parts at once, in each direction. Each has its own queue (a
   * lane). All topics share one lane, to keep their order, and so do small requests and responses.
   */
  lanes: 5,
  /**
   * The memory for reassembling large frames, for all peers. When it is full, senders have to wait.
   */
  reassemblyBytes: 64 * 1024 * 1024,
  /**
   * The maximum size of a request or response. A larger one is refused with ERR_TOO_LARGE. Binary
   * requests and all responses may exceed it a little, as long as they fit into a frame.
   */
  requestBytes: 16 * 1024 * 1024,
  /** The maximum size of a topic's name, a handler's name or a request's key. */
  nameBytes: 255,
  /** How many topics a publisher tracks before it forgets idle ones. A small heap lowers this. */
  topics: 65_536,
  /**
   * How many topics one process may subscribe to. Further subscriptions fail with ERR_TOO_LARGE.
   */
  subscriptions: 1_000_000,
  /** How many subscriptions we announce to a peer per round trip. */
  subscriptionBatchSize: 2_000,
  /** The longest wait for the peers to confirm a subscription. */
  confirmMs: 2_000,
  /** The maximum number of open links. Opening another closes the least recently used one. */
  links: 1_024,
  /** How long a departed peer is remembered, so that a false failure report loses no messages. */
  absentMs: 30_000,
  /**
   * How many process ids of forgotten publishers we keep, so that we recognize those processes if
   * they come back.
   */
  forgottenPeers: 1_024,
  /**
   * When memory is short, we drop a peer's subscriptions to topics on which we have never
   * published. If we later publish on a new topic, we cannot tell whether that peer wants it. So we
   * reopen the link after this delay, and the peer announces its subscriptions again.
   */
  announceAgainMs: 10_000,
  /**
   * After this long without a frame from a peer, the link closes, and subscribers are notified that
   * they may have missed messages. The link closes sooner if gossip reports the peer as gone.
   */
  silenceMs: 15_000,
  /** How long we keep the connection to an exiting process open, to see when that process ends. */
  exitMs: 60_000,
  /** We send a ping on a link after sending nothing else for this long. */
  pingAfterMs: 5_000,
  /**
   * We probe a link after receiving nothing on it for this long. In a large cluster, an idle link
   * waits longer.
   */
  probeAfterMs: 500,
  /** An idle link is probed only this often, which is enough to keep it in a firewall's table. */
  idleProbeMs: 25_000,
  /**
   * A peer gets this much longer to answer a probe during a transfer on a slow line. Such a line
   * drops packets, and TCP may then deliver nothing for seconds.
   */
  slowAnswerMs: 10_000,
  /** A peer that has not answered a probe or a dial for this long counts as unreachable. */
  overdueMs: 1_000,
  /** A peer that has not answered a probe or a dial for this long counts as lost. */
  unansweredMs: 3_000,
  /**
   * We warn once a peer has been unreachable for this long. If the peer closed the link itself, it
   * has probably crashed, so we wait for `silenceMs` instead.
   */
  reportMs: 8_000,
  /**
   * How long we still wait for an unresponsive link to answer, once a replacement connection is
   * ready. Unless the link was idle, its round-trip time is added, up to `probeAfterMs`.
   */
  replaceAfterMs: 150,
  /**
   * The timeout for a dial, including the link's handshake. It restarts if our own thread was
   * blocked.
   */
  greetingMs: 5_000,
  /**
   * The timeout for the TLS handshake of an incoming connection, and again for the link's own
   * handshake. It is long because the dialling process may be busy, and then needs one slow event
   * loop turn for each of our replies.
   */
  slowGreetingMs: 60_000,
  /** The timeout for the preamble, the first bytes of a connection, which prove the gossip key. */
  preambleMs: 5_000,
  /**
   * The maximum number of incoming connections that have not yet proved the gossip key with their
   * first bytes. A further connection closes the oldest.
   */
  unproven: 1_024,
  /** The maximum number of dials in progress. Further dials wait. */
  attempts: 64,
  /**
   * The maximum number of incoming TLS handshakes in progress. A further handshake closes the
   * oldest.
   */
  handshakes: 64,
  /**
   * The first delay before redialling a lost link. It doubles each time, up to `longestRetryMs`,
   * and jitter is added.
   */
  retryMs: 100,
  longestRetryMs: 5_000,
  /**
   * A peer without a link counts as lost once our connections to it have been failing for this
   * long. A starting process, for example, then stops waiting for that peer.
   */
  lostMs: 1_000,
  /**
   * After a peer has failed, we wait this long before failing our pending requests to it, so that
   * responses which have already arrived are read first. The link's round-trip time is added, up to
   * `probeAfterMs`.
   */
  lastResponsesMs: 100,
  /** A one-way message waits this long for a link, and is then dropped. */
  oneWayMs: 1_000,
  /**
   * The maximum number of requests in flight to one peer. More are refused. A request's `headroom`
   * multiplies this limit, so we accept `MAX_HEADROOM` times as many from a peer.
   */
  inFlightRequests: 16_384,
  /**
   * The maximum total size of the requests in flight to one peer. Further requests are refused. A
   * request's `headroom` multiplies this limit.
   *
   * The limit also applies to the large requests and responses that are queued on a link. While
   * they exceed it, an error is sent in place of each further large response.
   */
  inFlightBytes: 64 * 1024 * 1024,
  /**
   * A publish completes once its messages are written to every peer's connection, and no peer
   * reports that its application is behind. It waits at most this long for a slow or unreachable
   * peer.
   */
  holdUpMs: 1_000,
  /**
   * Once a peer has delayed a publish by `holdUpMs`, later publishes do not wait for it until it
   * has kept up for this long.
   */
  keptUpMs: 60_000,
} as const

export type LinkLimits = { readonly [Name in keyof typeof linkLimits]: number }
