import { deprecatedLimits } from './deprecated.ts'

const KiB = 1_024
const MiB = 1_024 * KiB

/** All bounds of the store that are not settings, and what happens at each of them. */
export const kvLimits = {
  /** A key in UTF-8. A longer one is refused with ERR_KV_KEY; from a peer, as `malformed`. */
  keyBytes: 512,
  /** A value. A larger one is refused with ERR_KV_TOO_LARGE; from a peer, as `malformed`. */
  valueBytes: 16 * MiB,
  /** What an entry counts against `maxBytes` besides key and value: about half of its memory. */
  entryOverheadBytes: 112,
  /** Time to live: a hundred years. More is refused with ERR_KV_OPTION. */
  ttlMs: 100 * 365 * 86_400_000,
  /** Local writes that are not stored yet. Further ones are refused with ERR_KV_OVERLOAD. */
  waitingWrites: 16_384,
  /** Bytes of entries from anywhere that are not stored yet. Further ones are refused. */
  waitingBytes: 64 * MiB,
  /** Writes that wait for acknowledgements or are traced. Further ones are refused. */
  askedWrites: 16_384,
  /** How long we ask other members to confirm a write. */
  askMs: 30_000,
  /** Traced writes that `spread` remembers; the oldest is forgotten. */
  spreads: 256,
  /** How far a watcher may fall behind before it starts again with the whole state. */
  changes: 8_192,
  changeBytes: 32 * MiB,
  /** Entries on one page of a list. */
  pageEntries: 1_000,
  /** How many members a write is pushed to. The others get it by comparing. */
  pushPeers: 512,
  /** Our own writes that wait to be pushed. If there are more, the others get them by comparing. */
  pushedWrites: 20_000,
  /** Values up to this size are sent with their write. Members fetch the larger ones. */
  pushValueBytes: 96 * KiB,
  /** Size of one push. A link would send a frame of over 128 KiB in parts, and let others overtake it. */
  pushBytes: 120 * KiB,
  /** Size of one message with writes, unless a single write is larger. */
  messageBytes: 512 * KiB,
  /** Digests in one request of a comparison, unless a single leaf has more. */
  questionDigests: 8_192,
  /** Values that are being fetched. Others are found again by comparing. */
  fetches: 1_024,
  /** Answers that are on their way. A further request is not answered, and the peer asks again. */
  answers: 16,
  /** Messages that wait for the storage. Further ones are dropped, and the peers ask again. */
  waitingMessages: 4_096,
  /** Processes whose writes we tell apart. Beyond, a key that was deleted long ago can return. */
  origins: 1_024,
  /** Ranges of write numbers to remember of each origin. Writes beyond are still accepted. */
  ranges: 1_024,
  nameBytes: 255,
  ...deprecatedLimits,
} as const
