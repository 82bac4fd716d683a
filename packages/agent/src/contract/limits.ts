const KiB = 1_024
const MiB = 1_024 * KiB

/** Limits for clients of the HTTP API. `npm run docs` copies them into the documents. */
export const httpLimits = {
  /** Beyond this, a new connection replaces the one that has waited longest for its client. */
  connections: 4_096,
  headerBytes: 16 * KiB,
  headersMs: 10_000,
  requestMs: 60_000,
  keepAliveMs: 10_000,
  /**
   * How long a client may stop reading before it is disconnected, also in a stream of events. Node
   * checks only once in this time whether anything moved, so it may take twice as long.
   */
  stuckAnswerMs: 30_000,
  /** Memory for the bodies of all requests and for large answers together. Further ones wait. */
  bodyBytes: 48 * MiB,
  /** Only answers larger than this count. The number of connections bounds the smaller ones. */
  smallAnswerBytes: 64 * KiB,
  /** While others wait for memory, clients that transfer less in a second are disconnected. */
  slowestBytes: 64 * KiB,
  /** Simultaneous readers of one kind of stream. Each has a connection and a buffer. */
  streamReaders: 64,
  /** Simultaneous watchers of keys. Like other readers, they do not count as `connections`. */
  watchers: 10_000,
  /** How much may wait for all readers of one kind of stream, if there are over `streamReaders`. */
  allBehindBytes: 64 * MiB,
  /** For how long after its start an agent holds requests for keys that it has not copied yet. */
  firstCopyMs: 10_000,
  /** Requests that wait while an agent loads its store from disk. Further ones are refused. */
  heldAtStart: 1_024,
  /** How long an export waits for the store to catch up with the other members. */
  exportWaitMs: 15_000,
  /** Keys in one call of an export or import: some milliseconds of work. */
  batchKeys: 1_000,
  /** Such a call takes no further key once it has this size. A larger entry has a call of its own. */
  batchBytes: 512 * KiB,
  /** The body of one call of an import. */
  importBytes: 2 * MiB,
  /** How often a stream on which nothing happens shows that it is alive. */
  heartbeatMs: 5_000,
  /** How much may wait for a reader. Then it is disconnected, and can go on by its last id. */
  behindBytes: MiB,
} as const
