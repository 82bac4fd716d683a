import {
  type Clock,
  heapLimit,
  isBytes,
  onAbort,
  ownBuffer,
  withInherited,
} from '@hearsay/memberlist/internal'
import { abortedError, checkWriteOptions, valueBytes } from '../checks.ts'
import { KvError } from '../errors.ts'
import { kvLimits } from '../limits.ts'
import type {
  Entry,
  KvStore,
  UpdateOptions,
  UpdateResult,
  WriteOptions,
  WriteResult,
} from '../store.ts'

/** An update needs longer than a single write, because it may wait for many others of its key. */
const DEFAULT_TIMEOUT_MS = 10_000
const OPTIONS = [
  'ttlMs',
  'expiresAt',
  'acks',
  'timeoutMs',
  'trace',
  'signal',
  'ifVersion',
  'ifAbsent',
]

export type ChangeValue = Parameters<KvStore['update']>[1]

/** The options of a write that may be one attempt of an update. */
export interface AttemptOptions extends WriteOptions {
  /** Replaces `timeoutMs` for the check of the condition, but not for the confirmations. */
  readonly checkMs?: number
  /** Called when the condition holds, as the key is changed in memory. */
  readonly onWrite?: () => void
}

interface Store {
  get(key: string): Entry | undefined
  write(key: string, value: Uint8Array, options: AttemptOptions): Promise<WriteResult>
}

/** One call of `update`. */
interface Update {
  readonly key: string
  readonly change: ChangeValue
  readonly options: UpdateOptions
  readonly timeoutMs: number
  readonly deadline: number
}

/**
 * Runs `store.update`. The updates of one key take turns, because they would otherwise all read the
 * same version, and all but one would have to retry after each write. A turn ends as soon as the key
 * is changed in memory, so the updates still wait for the disk and for confirmations together.
 */
export class Updates {
  private readonly store: Store
  private readonly clock: Clock
  /** By key, the function that starts each update's turn. The first update has its turn now. */
  private readonly queues = new Map<string, Set<() => void>>()
  private size = 0

  constructor(store: Store, clock: Clock) {
    this.store = store
    this.clock = clock
  }

  async run(key: string, change: ChangeValue, given: UpdateOptions): Promise<UpdateResult> {
    const options = checkedOptions(given)
    const { timeoutMs = DEFAULT_TIMEOUT_MS } = options
    const update = { key, change, options, timeoutMs, deadline: this.clock.now() + timeoutMs }
    if (this.size >= Math.min(kvLimits.askedWrites, heapLimit() / kvLimits.heapPerUpdateBytes)) {
      const text = `${this.size} updates are waiting; nothing changed. Try again in a moment.`
      throw new KvError('ERR_KV_OVERLOAD', text, { waiting: this.size })
    }
    const { turn, endTurn } = this.enqueue(key)
    this.size++
    try {
      if (turn !== undefined) await this.within(update, turn, 'earlier updates of it were waiting')
      for (;;) {
        const result = await this.attempt(update, endTurn)
        if (result !== undefined) return result
        // A conflict can be found without any I/O, and retrying at once could block the event loop.
        const nextTurn = new Promise<void>((resolve) => this.clock.defer(resolve))
        await this.within(update, nextTurn, 'other writes kept changing it')
      }
    } finally {
      this.size--
      endTurn()
    }
  }

  /** Resolves with undefined after a conflict, which is the only failure that allows a retry. */
  private async attempt(update: Update, onWrite: () => void): Promise<UpdateResult | undefined> {
    const { key, change, options, deadline } = update
    if (options.signal?.aborted === true) throw abortedError(key, undefined)
    const entry = this.store.get(key)
    // The entry is read before `change` gets it, because `change` may modify the entry.
    const condition = entry === undefined ? { ifAbsent: true } : { ifVersion: entry.version }
    const expiry = options.ttlMs === undefined && {
      expiresAt: options.expiresAt ?? entry?.expiresAt,
    }
    const returned = change(entry)
    const value = bytesOf(
      isValue(returned)
        ? returned
        : await this.within(update, Promise.resolve(returned), 'change() did not finish'),
    )
    const checkMs = Math.max(1, Math.ceil(deadline - this.clock.now()))
    try {
      const attempt = { ...options, ...expiry, ...condition, checkMs, onWrite }
      return { ...(await this.store.write(key, value, attempt)), value }
    } catch (error) {
      if (error instanceof KvError && error.code === 'ERR_KV_CONDITION') return undefined
      throw error
    }
  }

  /** `turn` is undefined if no earlier update of the key waits. `endTurn` may be called twice. */
  private enqueue(key: string): { turn: Promise<void> | undefined; endTurn: () => void } {
    const queue = this.queues.getOrInsertComputed(key, () => new Set())
    const { promise, resolve: start } = Promise.withResolvers<void>()
    queue.add(start)
    const endTurn = (): void => {
      if (!queue.delete(start)) return
      const [first] = queue
      if (queue.size > 0) first()
      else this.queues.delete(key)
    }
    return { turn: queue.size > 1 ? promise : undefined, endTurn }
  }

  /** Waits for a step that comes before the write, unless the timeout or the signal comes first. */
  private async within<Result>(
    update: Update,
    step: Promise<Result>,
    why: string,
  ): Promise<Result> {
    const { key, options, timeoutMs, deadline } = update
    const { promise: ended, reject } = Promise.withResolvers<never>()
    const abort = (): void => reject(abortedError(key, undefined))
    const timeOut = (): void => {
      const text = `"${key}" could not be updated within ${timeoutMs} ms, because ${why}. Nothing was written. Try again, or raise timeoutMs.`
      reject(new KvError('ERR_KV_TIMEOUT', text, { key, awaited: [] }))
    }
    const leftMs = deadline - this.clock.now()
    const cancel = this.clock.after(Math.max(0, leftMs), timeOut, true)
    const unwatch = onAbort(options.signal, abort)
    if (options.signal?.aborted === true) abort()
    if (leftMs <= 0) timeOut()
    try {
      return await Promise.race([ended, step])
    } finally {
      cancel()
      unwatch()
    }
  }
}

/** Returns a checked copy of the options, so that every attempt uses the same values. */
function checkedOptions(given: UpdateOptions): UpdateOptions {
  const { ifVersion, ifAbsent, ...options } = withInherited<WriteOptions>(given, OPTIONS)
  if (ifVersion !== undefined || ifAbsent === true) {
    const text =
      'update() sets its own condition. Check the entry in change(), and throw to cancel.'
    throw new KvError('ERR_KV_OPTION', text)
  }
  checkWriteOptions(options)
  return options
}

function isValue(value: unknown): value is Uint8Array | string {
  return typeof value === 'string' || isBytes(value)
}

/** Returns a copy of the value that `change` returned, or throws if it is not a value. */
function bytesOf(value: unknown): Buffer {
  if (isValue(value)) return ownBuffer(valueBytes(value))
  const advice =
    value === undefined || value === null
      ? `${value}. Is \`return\` missing? To leave the key as it is, throw an error`
      : `a value of type ${typeof value}. Convert it with String() or JSON.stringify()`
  throw new KvError(
    'ERR_KV_OPTION',
    `Nothing was written, because change() must return a string or a Uint8Array, and returned ${advice}.`,
    { name: 'change' },
  )
}
