import type { Delegate, MemberLinks, Memberlist } from '@hearsay/memberlist'
import type { DeprecatedStats } from './deprecated.ts'
import type { KvError } from './errors.ts'

/** A key with its value, as this replica has it. */
export interface Entry {
  readonly key: string
  /** The store's own copy: do not change it. */
  readonly value: Uint8Array
  /**
   * Identifies this write in the whole cluster. You can use it as an ETag. Of two versions of a key,
   * the one that is greater as text wins.
   */
  readonly version: string
  /** Name of the member that wrote it. */
  readonly origin: string
  /** When it was written, by the writer's clock, in milliseconds since the epoch. */
  readonly modifiedAt: number
  /** When it expires, in milliseconds since the epoch. Missing if it never does. */
  readonly expiresAt?: number
}

/** An entry in a list: without its value. */
export interface EntryHead extends Omit<Entry, 'value'> {
  /** Size of the value in bytes. */
  readonly bytes: number
}

export interface WriteOptions {
  /** Time to live in milliseconds. Default: the key never expires. */
  readonly ttlMs?: number | undefined
  /** When the key expires, in milliseconds since the epoch. Give this or `ttlMs`, not both. */
  readonly expiresAt?: number | undefined
  /** Write only if the key has this version in the local replica (compare and set). */
  readonly ifVersion?: string | undefined
  /** Write only if the local replica does not have the key. */
  readonly ifAbsent?: boolean | undefined
  /** Resolve when this many other members have stored the write. Default 0. */
  readonly acks?: number | undefined
  /** How long to wait for `acks`. Default 2,000. */
  readonly timeoutMs?: number | undefined
  /** Follow how the write spreads: see `spread(version)` and the event `spread`. */
  readonly trace?: boolean | undefined
  /** Stops waiting for `acks`. */
  readonly signal?: AbortSignal | undefined
}

export interface WriteResult {
  readonly version: string
  /** Whether the key existed before. */
  readonly existed: boolean
  /** The members that have confirmed it so far. Empty without `acks` or `trace`. */
  readonly holders: readonly string[]
}

export interface ListOptions {
  /** Default: all keys. */
  readonly prefix?: string | undefined
  /** Entries on a page, from 1 to 1,000. Default 100. */
  readonly limit?: number | undefined
  /** Start after this key: the `next` of the previous page. */
  readonly after?: string | undefined
}

export interface ReadyOptions {
  /** How long to wait before the call rejects, in milliseconds. Default: 60,000. */
  readonly timeoutMs?: number | undefined
  /** Rejects the call when it fires. Default: none. */
  readonly signal?: AbortSignal | undefined
}

/** `copied`: this member has the keys of all other members. `alone`: no other member has appeared. */
export type ReadyResult = 'copied' | 'alone'

export interface KeyPage {
  /** Sorted by the bytes of the keys' UTF-8. */
  readonly entries: readonly EntryHead[]
  /** Pass this as `after` to get the next page. Undefined on the last page. */
  readonly next: string | undefined
}

/** What happened to a key, as a watcher sees it. */
export type Change =
  | {
      readonly type: 'put'
      readonly key: string
      readonly version: string
      readonly origin: string
      readonly value: Uint8Array
      readonly expiresAt?: number
      /** Set on the put that ends the state after a `reset`. */
      readonly last?: true
      /** Pass this as `since` to continue from here, at the same store. */
      readonly cursor: string
    }
  | {
      readonly type: 'delete' | 'expire'
      readonly key: string
      /** The version of the delete, or of the write that expired. */
      readonly version: string
      readonly origin: string
      readonly cursor: string
    }
  /**
   * The watcher has missed changes: it was too slow, or `since` is too old or from another process.
   * The whole state follows as puts. Forget everything else. The last of these puts has `last`, or
   * the reset itself if there are none.
   */
  | { readonly type: 'reset'; readonly cursor: string; readonly last?: true }

export interface WatchOptions {
  /** Watch one key. Without it, all keys, or those with `prefix`. */
  readonly key?: string | undefined
  readonly prefix?: string | undefined
  /** Continue after this `cursor`. Default: only changes from now on. */
  readonly since?: string | undefined
  readonly signal?: AbortSignal | undefined
}

/** How far a traced write has spread. */
export interface Spread {
  readonly version: string
  readonly key: string
  /** When it was written, in milliseconds since the epoch. */
  readonly startedAt: number
  /** How many other members with a store there were. */
  readonly expected: number
  /** The members that have it, and how long each took to confirm. */
  readonly members: readonly { readonly name: string; readonly afterMs: number }[]
}

/** Something that an operator should know. The same warning comes once a minute at most. */
export interface KvWarning {
  readonly code:
    | 'clock'
    | 'full'
    | 'overload'
    | 'storage'
    | 'malformed'
    | 'damaged'
    | 'forged'
    | 'deleted'
    | 'delete-ignored'
    | 'kept'
    | 'unsent'
    | 'missed'
    | 'links-blocked'
    | 'callback-failed'
    | 'bad-argument'
  /** What happened, and what to do. */
  readonly text: string
  /** With `callback-failed`: what the listener threw. */
  readonly error?: unknown
}

/** Why we refused an entry or a message from another member. */
export const refusalReasons = [
  /** It is malformed, or exceeds a limit. */
  'malformed',
  /** It has a version of the protocol that we do not know. */
  'version',
  /** The sender is not a member at the moment. */
  'unknown-member',
  /** Its time is more than ten years in the future. */
  'clock',
  /** The store is full. The entry comes again when there is room. */
  'full',
  /** Too much waits to be stored or sent. It comes again. */
  'overload',
  /** Its key was deleted so long ago that the tombstone is gone. We tell the sender. */
  'deleted',
  /** @deprecated Its count is always 0. */
  'stale',
] as const

export type RefusalReason = (typeof refusalReasons)[number]

/** Statistics of a store. Numbers that are not marked as a gauge only grow. */
export interface KvStats extends DeprecatedStats {
  /** Gauge: keys with a value. */
  readonly keys: number
  /** Gauge: bytes that count against `maxBytes`, including overhead. */
  readonly bytes: number
  /** The limit for `bytes`. */
  readonly maxBytes: number
  /** Gauge: deleted or expired keys that are still remembered. */
  readonly tombstones: number
  /** Gauge: whether writes are refused because there is no room. */
  readonly full: boolean
  /** Writes and deletes of this member. */
  readonly writes: number
  /** Writes of this member that were refused, by error code. */
  readonly writesRefused: Readonly<Record<string, number>>
  /** Entries accepted from other members. */
  readonly replicated: number
  /** Entries from other members that we already had, or had something newer for. */
  readonly superseded: number
  /** Refused entries and messages of other members, by reason. */
  readonly refused: Readonly<Record<RefusalReason, number>>
  /** Keys that expired. */
  readonly expired: number
  /** Tombstones that were forgotten, because they were old enough. */
  readonly purged: number
  /** Gauge: writes of this member that are not on disk yet. */
  readonly waitingWrites: number
  /** Gauge: bytes of entries that are not on disk yet. */
  readonly waitingBytes: number
  /** Gauge: other members with a store. */
  readonly peers: number
  /** Gauge: members with entries that we do not have yet. */
  readonly peersAhead: number
  /** Comparisons with other members. */
  readonly comparisons: number
  /** Comparisons that failed, because no answer came in time. */
  readonly comparisonsFailed: number
  /** Keys that we dropped because the others had deleted them long ago. */
  readonly dropped: number
  /** Keys that we wrote again, because another member took them for deleted without evidence. */
  readonly rewritten: number
  /** On the Go example's wire: writes that could not be delivered by stream, once for each member. */
  readonly missed: number
  /** Messages between stores, and their bytes. */
  readonly messagesSent: number
  readonly bytesSent: number
  readonly messagesReceived: number
  readonly bytesReceived: number
  /** Gauge: processes whose writes we tell apart, including earlier ones of a member. */
  readonly origins: number
  /**
   * Gauge: how far this machine's clock is ahead of the other members', in milliseconds. Negative if
   * it is behind, 0 if the difference is within `maxSkewMs`.
   */
  readonly clockErrorMs: number
  /** Gauge: watchers. Below: how often one was too slow and had to start again. */
  readonly watchers: number
  readonly watcherResets: number
}

export interface KvEventMap {
  /** A member acknowledged a traced write. */
  spread: Spread
  /** A key changed, here or elsewhere. */
  change: Exclude<Change, { readonly type: 'reset' }>
  /**
   * These entries were dropped, because `member` says that they were deleted longer ago than
   * tombstones live. The listener runs before the drop is stored, so it can keep a copy. What
   * it throws is an uncaught exception, unlike with the other events.
   */
  dropped: { readonly member: string; readonly entries: readonly Entry[] }
  /** The store became full, or has room again. */
  full: { readonly full: boolean; readonly bytes: number; readonly maxBytes: number }
  /** Whether the disk takes writes. If not, `refusal` says why. */
  writable: boolean
  warning: KvWarning
}

export type KvEventName = keyof KvEventMap

/** What a store needs of the links of its member. */
export type StoreLinks = Pick<MemberLinks, 'answer' | 'ask'>

/**
 * A map that all members of a cluster share. Write to it anywhere, and read it everywhere.
 *
 * When its member leaves or the store is closed, it first brings its writes to the other members. If
 * that does not finish in time, it emits the warning `unsent`.
 */
export interface KeyValueStore extends AsyncDisposable {
  readonly wire: 'native' | 'go-example'

  /** Pass this to `Memberlist.create({ delegate })`. */
  readonly delegate: Delegate

  /** Why the disk refuses writes at the moment. Undefined while it works. */
  readonly refusal: KvError | undefined

  /**
   * The present members whose map this store cannot read, because they run the first release.
   * Undefined unless this is a native store that is attached.
   */
  readonly unreadableMembers?: readonly string[] | undefined

  /**
   * Starts to replicate. Call it once, right after `Memberlist.create`. The native store uses the
   * links that you pass, or opens its own, on the gossip port + 1000 or any free port.
   * @throws KvError ERR_KV_OPTION, ERR_KV_CLOSED; MemberlistError when the port cannot be opened
   */
  attach(list: Memberlist, links?: StoreLinks): Promise<void>

  /** The entry in this replica. @throws KvError ERR_KV_KEY */
  get(key: string): Entry | undefined

  /**
   * Writes a key. Resolves when the write is on disk here, and `acks` others have it. The value is
   * copied during the call, so you can reuse its buffer right away.
   * @throws KvError ERR_KV_KEY, ERR_KV_TOO_LARGE, ERR_KV_FULL, ERR_KV_CONDITION, ERR_KV_OVERLOAD,
   * ERR_KV_ACKS, ERR_KV_ABORTED, ERR_KV_STORAGE, ERR_KV_CLOSED, ERR_KV_UNSUPPORTED,
   * ERR_KV_OPTION
   */
  put(key: string, value: Uint8Array, options?: WriteOptions): Promise<WriteResult>

  /**
   * Deletes a key, even if it has not arrived here yet. Earlier writes of the key lose against this.
   * @throws KvError as `put`; `ttlMs` does not apply
   */
  delete(key: string, options?: WriteOptions): Promise<WriteResult>

  /** One page of keys, sorted by the bytes of their UTF-8. @throws KvError ERR_KV_OPTION */
  list(options?: ListOptions): KeyPage

  /** Changes as they happen, until the signal aborts or the store closes. @throws KvError ERR_KV_KEY */
  watch(options?: WatchOptions): AsyncIterableIterator<Change>

  /** Who has a write that this store made with `trace`. It remembers the last 256. */
  spread(version: string): Spread | undefined

  on<Name extends KvEventName>(name: Name, listener: (event: KvEventMap[Name]) => void): this
  off<Name extends KvEventName>(name: Name, listener: (event: KvEventMap[Name]) => void): this

  stats(): KvStats
}

/**
 * The store that `openNativeStore` and `openGoExampleStore` return: a map that all members of a
 * cluster share. Use this type for your variables and parameters.
 */
export interface KvStore extends KeyValueStore, AsyncDisposable {
  /**
   * Waits until this member has the cluster's keys. Call it after `attach` and `join`, and before
   * you rely on a key being absent, as `ifAbsent` does.
   *
   * It resolves with `copied` once it has copied the keys of every member that it knows. If there
   * is no other member, or none has any keys, it first waits 6 s, because a running cluster needs a
   * few seconds to find a restarted seed. That wait lasts six probe intervals if those are longer.
   * It then resolves with `alone` if there is still no other member.
   *
   * `alone` does not prove that no cluster exists: the network may be down, or the key wrong.
   * @example
   * ```ts
   * if ((await store.ready()) === 'alone') console.log('This is the first member.')
   * ```
   * @throws KvError with the code
   * - `ERR_KV_TIMEOUT` after `timeoutMs`, for example if a member cannot be reached, or if the only
   *   other member went away in the middle of the copy. You can call `ready` again
   * - `ERR_KV_FULL` if the keys do not fit into `maxBytes`
   * - `ERR_KV_ABORTED` if the signal fires
   * - `ERR_KV_CLOSED` if the store is closed, or its member leaves or shuts down
   * - `ERR_KV_OPTION` if the store is not attached, or `timeoutMs` is invalid
   */
  ready(options?: ReadyOptions): Promise<ReadyResult>

  /**
   * Writes a key. A string is stored as UTF-8, and a value may have up to 16 MiB. The call resolves
   * when this member has stored the write, and `acks` other members have too. It copies the value,
   * so you can reuse a buffer right away.
   * @example
   * ```ts
   * await store.put('config/timeout', '30s', { acks: 1 })
   * ```
   * @throws KvError with the code
   * - `ERR_KV_CONDITION` if `ifAbsent` or `ifVersion` is not met
   * - `ERR_KV_ACKS` if too few members confirm in time. The key is written all the same
   * - `ERR_KV_FULL`, `ERR_KV_OVERLOAD` or `ERR_KV_STORAGE` if the store cannot take the write now
   * - `ERR_KV_KEY`, `ERR_KV_TOO_LARGE`, `ERR_KV_OPTION` or `ERR_KV_UNSUPPORTED` if an argument is
   *   invalid
   * - `ERR_KV_ABORTED` if the signal fires, or `ERR_KV_CLOSED` after `close`
   */
  put(key: string, value: Uint8Array | string, options?: WriteOptions): Promise<WriteResult>

  /**
   * Closes the store, as `await using` does. It refuses further writes, waits up to 3 s until the
   * other members have the earlier ones, closes the storage, and ends all watches. The memberlist
   * keeps running. A second call waits for the first.
   */
  close(): Promise<void>
}
