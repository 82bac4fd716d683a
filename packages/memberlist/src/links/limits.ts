/** What bounds the links, and what happens there. Times are in ms. */
export const linkLimits = {
  /** What a publisher keeps for those that are behind; the oldest goes first, the last one never. */
  logBytes: 16 * 1024 * 1024,
  logMs: 30_000,
  /** Messages of one turn of the event loop go in one frame, up to about this size. */
  runBytes: 32 * 1024,
  /** With more than this waiting in its socket, a peer gets no more of the log until a write ends. */
  waitingBytes: 256 * 1024,
  /** One publication of ours; more is refused with ERR_TOO_LARGE. */
  publicationBytes: 1024 * 1024,
  /** One frame with its type; more closes the link. */
  frameBytes: 16 * 1024 * 1024 + 1024,
  /** A frame of more than twice this size travels as parts of this size, with others in between. */
  partBytes: 64 * 1024,
  /** Bytes of parts that a lane sends ahead of what the peer has taken; more closes the link. */
  untakenBytes: 256 * 1024,
  /** Large frames that travel at the same time on one link. One is for topics, to keep their order. */
  lanes: 4,
  /** Large frames of all peers that are being put together; for more, the peers have to wait. */
  arrivingBytes: 64 * 1024 * 1024,
  /** One question or answer; more is refused with ERR_TOO_LARGE. */
  questionBytes: 16 * 1024 * 1024,
  /** Name of a topic or handler, in bytes. */
  nameBytes: 255,
  /** Topics that we have published on. Beyond it, those that nobody needs are forgotten. */
  topics: 65_536,
  /** Topics that one process may subscribe to; one more is refused with ERR_TOO_LARGE. */
  wishes: 1_000_000,
  /** A peer that speaks version 1 is told of no more subscriptions than this. */
  firstVersionWishes: 65_536,
  /** A peer is told of so many subscriptions in one round trip. */
  wishesAtOnce: 2_000,
  /** Links that are open at the same time. One more, and the one that was not used for longest closes. */
  links: 1_024,
  /** Peers that are gone and remembered, so that a false alarm costs nothing. */
  absentPeers: 1_024,
  /** Without a byte from a peer for so long, the link is closed and a gap is told. */
  silenceMs: 15_000,
  /** A ping goes out after so long without a byte to send. */
  pingAfterMs: 5_000,
  /** A link on which nothing has come for so long gets a probe. */
  probeAfterMs: 500,
  /** So many bytes from a peer earn it a sign of life. */
  acknowledgeBytes: 32 * 1024,
  /** Without an answer to a probe or a dial for so long, the peer counts as unreachable. */
  overdueMs: 1_000,
  /** Without an answer for so long, it counts as lost. */
  unansweredMs: 3_000,
  /** Without an answer for so long, there is a warning. */
  reportMs: 8_000,
  /** Once a second connection is ready, an overdue link has this long to answer after all. */
  replaceAfterMs: 150,
  /** To connect, and for each step of the greeting. */
  greetingMs: 5_000,
  /** The first bytes of a connection, which prove the key, have to come within this. */
  knockMs: 5_000,
  /** Connections that have proved nothing yet; the oldest gives way. */
  unproven: 1_024,
  /** Attempts of ours to connect at the same time; the others wait until some are over. */
  attempts: 64,
  /** Connections that are being encrypted; the oldest gives way. */
  handshakes: 64,
  /** A lost link is tried again after this, doubled each time up to the longest. */
  retryMs: 100,
  longestRetryMs: 5_000,
  /** After so long without success, a new process does not wait for that peer. */
  lostMs: 1_000,
  /** Questions to a peer that failed end after this, so that answers that have come are read first. */
  lastAnswersMs: 100,
  /** Questions under way to one peer, and from one; more are refused. */
  questions: 16_384,
  /**
   * All questions under way to one peer; more are refused. A peer that leaves more than this of our
   * answers waiting loses its link.
   */
  questionsBytes: 64 * 1024 * 1024,
  /** A peer may hold up those who wait for a publication for this long. */
  holdUpMs: 1_000,
  /** It may do so again once it has kept up for this long. */
  keptUpMs: 60_000,
} as const

export type LinkLimits = { readonly [Name in keyof typeof linkLimits]: number }
