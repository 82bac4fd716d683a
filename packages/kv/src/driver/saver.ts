import type { CancelTimer, Clock } from '@hearsay/memberlist/internal'
import { isError } from '@hearsay/memberlist/internal'
import { KvError, lacksDescriptors } from '../errors.ts'
import type { Storage, StorageBatch } from '../storage/storage.ts'
import { systemRuntime } from './runtime.ts'

const RETRY_MS = 1_000
/**
 * How long new changes are collected while an earlier batch is still being written. After this time
 * they form a batch of their own, even on a slow disk. That keeps batches small, and lets the
 * replica count the changes against its limit on unstored bytes.
 */
const GATHER_MS = 10

export interface Taken<Batch> {
  readonly batch: Batch
  readonly records: StorageBatch
}

/** The methods through which a `Saver` gets batches from a replica and reports their outcome. */
export interface BatchSource<Batch> {
  take(): Taken<Batch>
  /** Takes only the deletes and the local writes. All other changes stay unsaved. */
  takeDeletes(): Taken<Batch> | undefined
  /** Called when a batch is stored, in the order in which the batches were taken. */
  saved(batch: Batch): void
  /**
   * Called when the disk has refused these batches. The changes that are in no batch yet count as
   * refused too. The replica must undo its local writes, since their callers get an error, and must
   * put all other changes into the next batch.
   */
  refused(batches: readonly Batch[]): void
  /**
   * Called with an error when the disk begins to refuse writes, and with undefined when it
   * recovers.
   */
  refusalChanged(refusal: KvError | undefined): void
}

interface Caller {
  readonly resolve: () => void
  readonly reject: (error: unknown) => void
}

interface BatchInFlight<Batch> {
  readonly batch: Batch
  readonly callers: readonly Caller[]
}

/**
 * Writes the changes of a replica to its storage. Changes within one turn of the event loop form
 * one batch. While the disk is writing, changes are collected for up to `GATHER_MS`. While the disk
 * refuses writes, local writes fail too. The saver retries every second, and resumes by itself once
 * the disk works. A full disk still gets the deletes, in batches of their own, since they free room.
 */
export class Saver<Batch> {
  refusal: KvError | undefined
  /** Whether the disk refuses writes because it is full. */
  isDiskFull = false
  private readonly storage: Storage | undefined
  private readonly replica: BatchSource<Batch>
  private readonly clock: Clock
  /**
   * The callers whose writes are in no batch yet. Their number is limited by
   * `kvLimits.waitingWrites`.
   */
  private callers: Caller[] = []
  private sent: BatchInFlight<Batch>[] = []
  private isDue = false
  /** The storage rejects all writes that wait behind a failed one, so deletes wait out a retry. */
  private retrying: Promise<void> | undefined
  private writing: Promise<void> = Promise.resolve()
  private cancelGathering: CancelTimer | undefined
  private cancelRetry: CancelTimer | undefined
  private isClosed = false

  constructor(
    storage: Storage | undefined,
    replica: BatchSource<Batch>,
    clock: Clock = systemRuntime.clock,
  ) {
    this.clock = clock
    this.storage = storage
    this.replica = replica
  }

  get hasDisk(): boolean {
    return this.storage !== undefined
  }

  soon(): void {
    if (this.isDue) return
    this.isDue = true
    if (this.sent.length === 0) this.clock.defer(() => this.save())
    else this.cancelGathering = this.clock.after(GATHER_MS, () => this.save())
  }

  /**
   * Resolves when the next batch is stored. Call this right after a change, which that batch then
   * contains.
   * @throws KvError ERR_KV_STORAGE
   */
  stored(): Promise<void> {
    if (this.refusal !== undefined) this.clock.defer(() => this.save())
    return new Promise((resolve, reject) => {
      this.callers.push({ resolve, reject })
    })
  }

  /** Finds out whether the disk accepts writes, by writing an empty batch. */
  async probe(): Promise<void> {
    try {
      await this.storage?.write({})
    } catch (error) {
      // The deletes that came during a retry have not been tried yet.
      if (this.retrying !== undefined && this.callers.length > 0) this.retryLater()
      else this.refuse(error)
      return
    }
    if (this.refusal === undefined) return
    this.refusal = undefined
    this.isDiskFull = false
    this.replica.refusalChanged(undefined)
    this.save()
  }

  /** Stores the unsaved changes, if the disk accepts them, and closes the storage. */
  async close(): Promise<void> {
    if (this.retrying !== undefined) await this.retrying
    this.save()
    this.isClosed = true
    this.cancelRetry?.()
    await this.writing
    await this.storage?.close()
  }

  /**
   * Starts to store the unsaved changes now, instead of at the end of this turn of the event loop.
   */
  save(): void {
    if (this.refusal !== undefined) {
      if (this.callers.length > 0 && this.retrying === undefined) this.saveDeletes()
      return
    }
    if (!this.isDue) return
    this.isDue = false
    this.cancelGathering?.()
    this.cancelGathering = undefined
    this.send(this.replica.take())
  }

  private saveDeletes(): void {
    const taken = this.replica.takeDeletes()
    if (taken !== undefined) this.send(taken)
  }

  private async retry(): Promise<void> {
    // The deletes of other members free room too.
    if (this.isDiskFull) this.saveDeletes()
    if (this.sent.length > 0) await this.writing
    // A failure of those deletes has set the timer again.
    this.cancelRetry?.()
    await this.probe()
    this.retrying = undefined
    if (this.refusal !== undefined) this.save()
  }

  private retryLater(): void {
    this.cancelRetry?.()
    if (this.isClosed) return
    this.cancelRetry = this.clock.after(RETRY_MS, () => {
      this.retrying = this.retry()
    })
  }

  private send({ batch, records }: Taken<Batch>): void {
    const sent = { batch, callers: this.callers }
    this.callers = []
    this.sent.push(sent)
    if (this.storage === undefined) this.finish(sent)
    else this.writing = this.write(this.storage.write(records), sent, this.writing)
  }

  private async write(
    written: Promise<void>,
    sent: BatchInFlight<Batch>,
    before: Promise<void>,
  ): Promise<void> {
    const [outcome] = await Promise.allSettled([written, before])
    // If the batch is no longer in flight, it was refused together with an earlier batch.
    if (!this.sent.includes(sent)) return
    if (outcome.status === 'fulfilled') this.finish(sent)
    else this.refuse(outcome.reason)
  }

  private finish(sent: BatchInFlight<Batch>): void {
    this.sent.shift()
    if (this.isDue && this.sent.length === 0) this.clock.defer(() => this.save())
    this.replica.saved(sent.batch)
    for (const { resolve } of sent.callers) resolve()
  }

  private refuse(error: unknown): void {
    const why = isError(error) ? error.message : String(error)
    const message = lacksDescriptors(why)
      ? `The store cannot write, because this process has no free file descriptor: ${why} Nothing changed. Raise its limit (\`ulimit -n\`), or look for a leak of files or sockets.`
      : `The store cannot write to its disk: ${why} Nothing changed. Writes are accepted again as soon as the disk works.`
    const refusal = new KvError('ERR_KV_STORAGE', message, {}, error)
    const isNews = this.refusal === undefined
    this.refusal = refusal
    this.isDiskFull = error instanceof KvError && error.data['isFull'] === true
    const { sent } = this
    const callers = [...sent.flatMap((each) => each.callers), ...this.callers]
    this.sent = []
    this.callers = []
    this.replica.refused(sent.map(({ batch }) => batch))
    for (const { reject } of callers) reject(refusal)
    if (isNews) this.replica.refusalChanged(refusal)
    this.retryLater()
  }
}
