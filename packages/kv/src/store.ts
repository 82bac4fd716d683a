import type { Delegate, LinkContent, Memberlist } from '@hearsay/memberlist'
import type { KvError } from './errors.ts'

/** A key and its value in this member's copy of the map. */
export interface Entry {
  readonly key: string
  /** A copy of the value, which you may change. */
  readonly value: Buffer
  /**
   * Identifies this write in the whole cluster. You can use it as an ETag. Of two versions of a
   * key, the one that is greater as text wins. In the Go example's store, a version is meaningful
   * only on this member.
   */
  readonly version: string
  /**
   * The name of the member that wrote this value. In the Go example's store, it is empty if the
   * writer is unknown.
   */
  readonly origin: string
  /**
   * When the value was written, in milliseconds since the epoch. The time comes from the writer's
   * clock, but the store may adjust it, for example if that clock disagrees with the other
   * members'. In the Go example's store, it is when this member got the value.
   */
  readonly modifiedAt: number
  /**
   * When the key expires, in milliseconds since the epoch. The field is missing if the key never
   * expires.
   */
  readonly expiresAt?: number
}

/** An entry as `list` returns it, with the size of the value in place of the value. */
export interface EntryHead extends Omit<Entry, 'value'> {
  /** Size of the value in bytes. */
  readonly bytes: number
}

/** The options of `put` and `delete`. */
export interface WriteOptions {
  /** Time to live in milliseconds. Default: the key never expires. */
  readonly ttlMs?: number | undefined
  /**
   * When the key expires, in milliseconds since the epoch. Give this or `ttlMs`, not both. Default:
   * the key never expires.
   */
  readonly expiresAt?: number | undefined
  /**
   * Writes only if the key has this version (compare and set). The other members are asked first.
   * `undefined` is refused unless `ifAbsent` is true, so use `update` for a key that may not exist.
   * Default: no condition.
   */
  readonly ifVersion?: string | undefined
  /**
   * Writes only if the key does not exist. The other members are asked first, so wait for `ready`
   * until they are found. Default: false.
   */
  readonly ifAbsent?: boolean | undefined
  /**
   * How many other members must store the write before the call resolves. If this store has a disk,
   * programs that keep the keys only in memory do not count. Default: 0, but a conditional write
   * waits for one other store, as long as there is one that can take the write.
   */
  readonly acks?: number | undefined
  /**
   * How long to wait for the other members to answer about a condition, and then again for `acks`,
   * in milliseconds, at most 30,000. Default: 2,000.
   */
  readonly timeoutMs?: number | undefined
  /**
   * Records which members receive the write, for `spread(version)` and the event `spread`. Default:
   * false.
   */
  readonly trace?: boolean | undefined
  /**
   * Stops the wait for other members when it fires. A write that was already made stays. Default:
   * none.
   */
  readonly signal?: AbortSignal | undefined
}

/** The result of `put` and `delete`. */
export interface WriteResult {
  readonly version: string
  /** Whether the key existed before this write. */
  readonly existed: boolean
  /**
   * The members that have confirmed the write so far. The list is empty for a write without a
   * condition, `acks` or `trace`.
   */
  readonly holders: readonly string[]
}

/** The options of `update`. */
export interface UpdateOptions extends Pick<WriteOptions, 'acks' | 'trace' | 'signal'> {
  /** A new time to live in milliseconds, counted from this write. Default: the expiry is kept. */
  readonly ttlMs?: number | undefined
  /**
   * A new expiry time, in milliseconds since the epoch. Give this or `ttlMs`, not both. Default: the
   * expiry is kept.
   */
  readonly expiresAt?: number | undefined
  /**
   * How long all attempts together may take, in milliseconds, at most 30,000. The write then waits
   * for confirmations as long as a `put` with the same options would. Default: 10,000.
   */
  readonly timeoutMs?: number | undefined
}

/** The result of `update`. */
export interface UpdateResult extends WriteResult {
  /** The value that was written. */
  readonly value: Buffer
}

/** The options of `list`. */
export interface ListOptions {
  /** Lists only the keys that begin with this text. Default: all keys. */
  readonly prefix?: string | undefined
  /** The maximum number of entries on the page, from 1 to 1,000. Default: 100. */
  readonly limit?: number | undefined
  /**
   * Starts after this key. Pass the `next` of the previous page. Default: starts at the first key.
   */
  readonly after?: string | undefined
}

/** The options of `ready`. */
export interface ReadyOptions {
  /**
   * How long to wait for members that this one does not know yet, in milliseconds. With 0, the call
   * still waits for the keys of every member that it knows, which suits tests. In production, a short
   * search can end before the cluster has found a restarted seed. Default: 6,000, or six probe
   * intervals if those are longer.
   */
  readonly searchMs?: number | undefined
  /** How long to wait before the call rejects, in milliseconds. Default: 60,000. */
  readonly timeoutMs?: number | undefined
  /** Rejects the call when it fires. Default: none. */
  readonly signal?: AbortSignal | undefined
}

/** `copied`: this member has the keys of all other members. `alone`: no other member has appeared. */
export type ReadyResult = 'copied' | 'alone'

/** The result of `forget`. */
export interface ForgetResult {
  /** Whether any store waited for that member's keys, or any agent listed the member. */
  readonly wasKnown: boolean
  /** The members that did not answer within 3 s, and so may still wait. */
  readonly notTold: readonly string[]
}

export interface KeyPage {
  /** The entries, sorted by the UTF-8 bytes of their keys. */
  readonly entries: readonly EntryHead[]
  /** Pass this as `after` to get the next page. Undefined on the last page. */
  readonly next: string | undefined
}

/** A change of a key, as `watch` and the event `change` report it. */
export type Change =
  | {
      readonly type: 'put'
      readonly key: string
      readonly version: string
      readonly origin: string
      /** A copy of the value, which you may change. */
      readonly value: Buffer
      readonly expiresAt?: number
      /**
       * After a `reset`, all current keys follow as puts. This flag marks the last of those puts.
       */
      readonly last?: true
      /**
       * Pass this as `since` to resume watching after this change. It is valid only for the same
       * store, and not after a restart.
       */
      readonly cursor: string
    }
  | {
      readonly type: 'delete' | 'expire'
      readonly key: string
      /**
       * The version of the delete, or of the write that expired. Sometimes the store removes a
       * value by itself, for example because the disk refused the write. This field then has the
       * version of the removed value.
       */
      readonly version: string
      readonly origin: string
      readonly cursor: string
    }
  /**
   * The watcher has missed changes, because it was too slow, or `since` is too old or from another
   * process. Discard your copy of the keys: the whole state follows as puts. The final put has
   * `last` set. If there are no keys, the reset itself has it.
   */
  | { readonly type: 'reset'; readonly cursor: string; readonly last?: true }

/** The options of `watch`. */
export interface WatchOptions {
  /** Watches only this key. Default: all keys that match `prefix`. */
  readonly key?: string | undefined
  /** Watches only the keys that begin with this text. Default: all keys. */
  readonly prefix?: string | undefined
  /**
   * Resumes after the change with this `cursor`. With `'0'`, you first get a `reset` and the present
   * keys. Default: only changes from now on.
   */
  readonly since?: string | undefined
  /** Ends the iteration when it fires. Default: none. */
  readonly signal?: AbortSignal | undefined
}

/** How far a traced write has spread. */
export interface Spread {
  readonly version: string
  readonly key: string
  /** When the write was made, in milliseconds since the epoch. */
  readonly startedAt: number
  /** How many other members had a store when the write was made. */
  readonly expected: number
  /** The members that have confirmed the write, and how long each took. */
  readonly members: readonly { readonly name: string; readonly afterMs: number }[]
}

/**
 * A problem that an operator should know about. Each code is reported at most once a minute, and
 * `callback-failed` has that limit for each event name.
 */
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
    | 'replaced'
  /** What happened, and what to do. */
  readonly text: string
  /** The error that a listener threw, if the code is `callback-failed`. */
  readonly error?: unknown
}

/** The reasons for which a store refuses an entry or a message from another member. */
export const refusalReasons = [
  /** The entry or message is malformed, or exceeds a limit. */
  'malformed',
  /** The message has an unknown protocol version. */
  'version',
  /** The sender is not a member at the moment. */
  'unknown-member',
  /** The write's timestamp is more than ten years in the future. */
  'clock',
  /** The store is full. The native store fetches the entry again when it has room. */
  'full',
  /**
   * The store is overloaded: too much data is waiting to be stored or sent. The native store
   * fetches a refused entry again later.
   */
  'overload',
  /**
   * The entry's key was deleted so long ago that its tombstone is gone. The store tells the sender
   * about the deletion.
   */
  'deleted',
] as const

export type RefusalReason = (typeof refusalReasons)[number]

/** A store's statistics. A number that is not marked as a gauge is a counter, which only grows. */
export interface KvStats {
  /** Gauge: keys with a value. */
  readonly keys: number
  /** Gauge: bytes that count against `maxBytes`, including overhead. */
  readonly bytes: number
  /** Gauge: the limit for `bytes`. */
  readonly maxBytes: number
  /** Gauge: deleted or expired keys that are still remembered. */
  readonly tombstones: number
  /** Gauge: whether writes are refused because there is no room. */
  readonly full: boolean
  /** The number of puts and deletes made on this member. */
  readonly writes: number
  /**
   * Puts and deletes on this member that failed, by error code. After some failures, such as
   * `ERR_KV_ACKS`, the key is written all the same.
   */
  readonly writesRefused: Readonly<Record<string, number>>
  /** Entries accepted from other members. */
  readonly replicated: number
  /**
   * Entries from other members that were ignored, because this member already had the same or a
   * newer version. Tombstones that were too old to keep count as well.
   */
  readonly superseded: number
  /** Refused entries and messages of other members, by reason. */
  readonly refused: Readonly<Record<RefusalReason, number>>
  /** Keys that expired. */
  readonly expired: number
  /** Tombstones that were forgotten, because they were old enough or the store needed the room. */
  readonly purged: number
  /** Gauge: writes of this member that are not on disk yet. */
  readonly waitingWrites: number
  /** Gauge: bytes of entries that are not on disk yet. */
  readonly waitingBytes: number
  /** Gauge: other members with a store. */
  readonly peers: number
  /**
   * Gauge: members that may have entries which this member lacks. To wait for their keys, use
   * `ready`.
   */
  readonly peersAhead: number
  /** The number of times that this member compared its entries with another member's. */
  readonly comparisons: number
  /**
   * How often this member failed to compare its entries with another member's, for example because
   * that member did not answer in time or restarted.
   */
  readonly comparisonsFailed: number
  /** Keys that this member dropped because the other members had deleted them long ago. */
  readonly dropped: number
  /**
   * Keys that this member wrote again to restore them on another member. That member seemed to have
   * lost the keys, and there was no evidence that anyone had deleted them.
   */
  readonly rewritten: number
  /**
   * Writes that the Go example's store may have failed to deliver over TCP. A write counts once for
   * each member that may have missed it.
   */
  readonly missed: number
  /**
   * The number of messages sent to other stores. The next three fields count the bytes sent, the
   * messages received and the bytes received.
   */
  readonly messagesSent: number
  readonly bytesSent: number
  readonly messagesReceived: number
  readonly bytesReceived: number
  /**
   * Gauge: the number of writing processes that this member keeps track of, to know which of their
   * writes it has received. Each restart of a member counts as a new process.
   */
  readonly origins: number
  /**
   * Gauge: how far this machine's clock is ahead of the other members', in milliseconds. Negative if
   * it is behind, 0 if the difference is within `maxSkewMs`.
   */
  readonly clockErrorMs: number
  /** Gauge: open iterators of `watch`. */
  readonly watchers: number
  /**
   * How often a watcher fell so far behind that it got a reset and had to start again with the
   * whole state.
   */
  readonly watcherResets: number
}

export interface KvEventMap {
  /** A member acknowledged a traced write. */
  spread: Spread
  /**
   * A key has changed, for example through a write on this member or another one, or by expiring.
   */
  change: Exclude<Change, { readonly type: 'reset' }>
  /**
   * This member has dropped `entries`, because a comparison with `member` showed that they were
   * deleted long ago and that their tombstones are gone. A tombstone lasts for `tombstoneLifeMs`,
   * or less in a full store.
   *
   * The listener runs before the drop is stored, so it can keep a copy. Unlike with other events,
   * an error that the listener throws synchronously becomes an uncaught exception.
   */
  dropped: { readonly member: string; readonly entries: readonly Entry[] }
  /** The store became full, or has room again. */
  full: { readonly full: boolean; readonly bytes: number; readonly maxBytes: number }
  /** The disk has stopped (false) or resumed (true) accepting writes. `refusal` has the reason. */
  writable: boolean
  warning: KvWarning
}

export type KvEventName = keyof KvEventMap

/** The methods of `MemberLinks` that a store uses. */
export interface StoreLinks {
  answer(name: string, answer: (question: LinkContent, from: string) => LinkContent): void
  ask(
    member: string,
    name: string,
    content: LinkContent,
    timeoutMs?: number,
  ): Promise<LinkContent | undefined>
}

/**
 * The basic calls of a store. The stores that you open have the type `KvStore`, which adds
 * `update`, `ready`, `forget` and `close`. Implement this smaller type if you need a stand-in for tests.
 *
 * When its member leaves or the store is closed, a store first sends its writes to the other
 * members. If the writes do not arrive in time, it emits the warning `unsent`. A native store only
 * needs to reach one remaining member, which passes the writes on.
 */
export interface KeyValueStore extends AsyncDisposable {
  readonly wire: 'native' | 'go-example'

  /** Only the Go example's store needs this passed to `Memberlist.create({ delegate })`. */
  readonly delegate: Delegate

  /** The error with which the disk currently refuses writes, or undefined while the disk works. */
  readonly refusal: KvError | undefined

  /**
   * Starts to replicate. Call it once, right after `Memberlist.create`. The native store uses the
   * links that you pass, or else shares the member's links. If those are not open yet, it tries 100
   * ports, starting at the gossip port + 1000, and then any free port.
   * @throws KvError ERR_KV_OPTION, ERR_KV_CLOSED; MemberlistError, for example when the port cannot
   * be opened
   */
  attach(list: Memberlist, links?: StoreLinks): Promise<void>

  /**
   * Returns the key's entry in this member's copy, or undefined if there is none.
   * @throws KvError ERR_KV_KEY
   */
  get(key: string): Entry | undefined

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
   * - `ERR_KV_INCOMPLETE` if there is a condition, and this store is out of touch with the others
   * - `ERR_KV_TIMEOUT` if a member does not answer about the condition in time. Nothing is written
   * - `ERR_KV_ACKS` if too few members confirm in time. The key is written all the same
   * - `ERR_KV_FULL`, `ERR_KV_OVERLOAD` or `ERR_KV_STORAGE` if the store cannot take the write now
   * - `ERR_KV_KEY`, `ERR_KV_TOO_LARGE`, `ERR_KV_OPTION` or `ERR_KV_UNSUPPORTED` if an argument is
   *   invalid
   * - `ERR_KV_ABORTED` if the signal fires, or `ERR_KV_CLOSED` after `close`
   */
  put(key: string, value: Uint8Array | string, options?: WriteOptions): Promise<WriteResult>

  /**
   * Deletes a key, even if it has not reached this member yet. The delete wins over earlier writes
   * of the key. The option `ttlMs` does not apply.
   * @throws KvError with the same codes as `put`
   */
  delete(key: string, options?: WriteOptions): Promise<WriteResult>

  /**
   * Returns one page of keys without their values, sorted by their UTF-8 bytes.
   * @throws KvError ERR_KV_OPTION, or ERR_KV_KEY if the prefix is invalid
   */
  list(options?: ListOptions): KeyPage

  /**
   * Returns an iterator over the changes from now on. It ends when the signal fires or the store
   * closes.
   * @throws KvError ERR_KV_KEY
   */
  watch(options?: WatchOptions): AsyncIterableIterator<Change>

  /**
   * Returns which members have received a write that this store made with `trace`. The store
   * remembers the last 256 such writes.
   */
  spread(version: string): Spread | undefined

  /** Adds a listener for one of the events in `KvEventMap`. */
  on<Name extends KvEventName>(name: Name, listener: (event: KvEventMap[Name]) => void): this
  /** Removes a listener that was added with `on`. */
  off<Name extends KvEventName>(name: Name, listener: (event: KvEventMap[Name]) => void): this

  /** Returns a snapshot of the store's counters and gauges. */
  stats(): KvStats
}

/**
 * The store that `openNativeStore` and `openGoExampleStore` return: a map that all members of a
 * cluster share. Use this type for your variables and parameters.
 */
export interface KvStore extends KeyValueStore, AsyncDisposable {
  /**
   * Changes a key without losing a concurrent write. It calls `change` with the key's entry, or with
   * `undefined` if the key does not exist, and writes the returned value unless the key has changed
   * or expired meanwhile. Otherwise it calls `change` again, until `timeoutMs` has passed. No other
   * failure is retried, so a change is never applied twice. The key keeps its expiry, unless you
   * give a new one.
   *
   * `change` may be async, and should have no side effects. It must return a string or a
   * `Uint8Array`, so it cannot delete the key. If it throws, nothing is written, and the call rejects
   * with that error. The entry that it saw may then have been out of date.
   *
   * A store runs the updates of one key in the order of their calls, but a later `put` or `delete`
   * can overtake them. The Go example's store notices only the changes that have reached it.
   * @example
   * ```ts
   * const { value } = await store.update('visits', (entry) => `${Number(entry?.value ?? 0) + 1}`)
   * ```
   * @throws KvError with the same codes as `put`, except `ERR_KV_CONDITION`, and with
   * - `ERR_KV_TIMEOUT` if no attempt succeeds in time. Nothing is written
   * - `ERR_KV_OPTION` if `change` returns anything else, such as `undefined`. Nothing is written
   * - `ERR_KV_CLOSED` if the store is closed before the last attempt begins
   */
  update(
    key: string,
    change: (entry: Entry | undefined) => Uint8Array | string | PromiseLike<Uint8Array | string>,
    options?: UpdateOptions,
  ): Promise<UpdateResult>

  /**
   * Waits until this member has the cluster's keys. Call it after `attach` and `join`, and before
   * you rely on a key being absent, as `ifAbsent` does.
   *
   * It resolves with `copied` once it has copied the keys of every member that it knows. If there
   * is no other member, or no key is 6 s old yet, it first waits up to 6 s, because a running
   * cluster needs a few seconds to find a restarted seed. That wait lasts six probe intervals if
   * those are longer, and the option `searchMs` changes it. The call then resolves with `alone` if
   * there is still no other member.
   *
   * `alone` does not prove that no cluster exists: the network may be down, or the key wrong.
   * @example
   * ```ts
   * if ((await store.ready()) === 'alone') console.warn('No member answered. Keys may be missing.')
   * ```
   * @throws KvError with the code
   * - `ERR_KV_TIMEOUT` after `timeoutMs`, for example if a member cannot be reached, or if a member
   *   went away in the middle of the copy, and no other has its keys. You can call `ready` again
   * - `ERR_KV_FULL` if the keys do not fit into `maxBytes`
   * - `ERR_KV_ABORTED` if the signal fires
   * - `ERR_KV_CLOSED` if the store is closed, or its member leaves or shuts down
   * - `ERR_KV_OPTION` if the store is not attached, or `searchMs` or `timeoutMs` is invalid
   */
  ready(options?: ReadyOptions): Promise<ReadyResult>

  /**
   * Gives up on a member that is gone for good, as `hearsay forget` does. This store and all others
   * stop waiting for its keys, so `ready` resolves without them, and it no longer holds up conditional
   * writes. The member can still rejoin.
   * @throws KvError ERR_KV_CLOSED, or ERR_KV_OPTION if the store is not attached
   */
  forget(name: string): Promise<ForgetResult>

  /**
   * Closes the store, as `await using` does. It refuses further writes, waits until the other
   * members have all its keys, closes the storage, and ends all watches. It gives up on a member whose
   * copy has stalled for 5 s. The Go example's store waits 3 s at most.
   *
   * The memberlist keeps running. Close it afterwards, because its timeout would cut a long copy
   * short. A second call waits for the first.
   */
  close(): Promise<void>
}
