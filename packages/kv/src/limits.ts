const KiB = 1_024
const MiB = 1_024 * KiB

/** The store's fixed limits, and what happens when each is reached. */
export const kvLimits = {
  /**
   * The maximum size of a key in UTF-8. A longer key fails with ERR_KV_KEY, or counts as
   * `malformed` if a peer sends it.
   */
  keyBytes: 512,
  /**
   * The maximum size of a value. A larger value fails with ERR_KV_TOO_LARGE. If a peer sends one,
   * it counts as `malformed`, or as `full` with the Go example's protocol.
   */
  valueBytes: 16 * MiB,
  /**
   * The bytes that each entry counts against `maxBytes` in addition to its key and value. The real
   * overhead in memory is about twice as much.
   */
  entryOverheadBytes: 112,
  /** The longest time to live, a hundred years. A longer one fails with ERR_KV_OPTION. */
  ttlMs: 100 * 365 * 86_400_000,
  /**
   * The maximum number of local writes that are waiting to be stored. Further writes fail with
   * ERR_KV_OVERLOAD.
   */
  waitingWrites: 16_384,
  /**
   * The maximum size of all local and replicated entries that are waiting to be stored. Further
   * entries are refused.
   */
  waitingBytes: 64 * MiB,
  /**
   * The maximum number of writes that are traced or are waiting for acknowledgements. Further such
   * writes are refused. As many conditional writes may wait for the other members' answers, and as
   * many updates may be unfinished.
   */
  askedWrites: 16_384,
  /** In a small heap, one update may be unfinished for each part of the heap that has this size. */
  heapPerUpdateBytes: 32 * KiB,
  /**
   * For how long a member keeps asking the other members to confirm a write. This is also the
   * highest `timeoutMs` of a write.
   */
  askMs: 30_000,
  /** How many traced writes `spread` remembers. Beyond that, it forgets the oldest. */
  spreads: 256,
  /** How many changes a watcher may fall behind before it gets a reset and the whole state. */
  changes: 8_192,
  /** How many bytes of changes a watcher may fall behind before it gets a reset. */
  changeBytes: 32 * MiB,
  /** The maximum number of entries on one page of `list`. */
  pageEntries: 1_000,
  /**
   * The maximum number of members that a write is pushed to. The remaining members get the write
   * when they next compare their entries with a peer's.
   */
  pushPeers: 512,
  /**
   * The maximum number of local writes that are waiting to be pushed. If there are more, the queue
   * is emptied, and peers get those writes when they next compare entries.
   */
  pushedWrites: 20_000,
  /**
   * Values up to this size are pushed along with their write. Peers fetch larger values separately.
   */
  pushValueBytes: 96 * KiB,
  /**
   * The maximum size of one message that pushes new writes to a member. It stays below 128 KiB to
   * keep messages in order. Larger messages are sent in parts, and later ones can overtake them.
   */
  pushBytes: 120 * KiB,
  /**
   * The maximum size of the writes in one reply to another member's request, unless a single write
   * is larger. On a fast line to a distant member, the replies in flight add up to 16 times this size.
   */
  messageBytes: 512 * KiB,
  /**
   * The maximum number of digests (hashes of writes) in one request while two members compare their
   * entries. A request is larger if a single leaf of the hash tree has more.
   */
  questionDigests: 8_192,
  /**
   * The maximum number of large values that are fetched at a time. A later comparison finds the
   * remaining ones again.
   */
  fetches: 1_024,
  /**
   * The maximum number of members to which a reply is in flight. A request from a further member
   * gets no reply, and that member retries it.
   */
  answers: 16,
  /**
   * The maximum number of outgoing messages that are waiting for the storage. Further messages are
   * dropped, and the peers retry.
   */
  waitingMessages: 4_096,
  /**
   * The maximum number of writing processes (origins) that a replica remembers. It needs their past
   * writes to recognize deleted keys. With more origins, a key that was deleted long ago can
   * reappear.
   */
  origins: 1_024,
  /**
   * A replica records which writes it has received from each writing process, as ranges of sequence
   * numbers. This is the maximum number of ranges for one process. A write that does not fit into
   * these ranges is still accepted.
   */
  ranges: 1_024,
  /** The maximum size of a member's name in UTF-8. */
  nameBytes: 255,
} as const
