import { nextTurn } from '../../common/timing.ts'
import type { ClusterNode } from '../../node/node.ts'
import type { LastSeen } from '../seen/last-seen.ts'
import { MAX_BATCH } from './batcher.ts'
import type { Keyed, Kind, Table } from './kind.ts'
import type { OwnerPeers } from './peers.ts'
import { decode, encode, keyCodec } from './wire.ts'

/**
 * A key's new owner may have to fetch the count from the former owner while a caller waits. The
 * fetch gets only this fraction of `answerMs`, plus time for the network, so that the caller is
 * still answered before it times out.
 */
const FETCH_PART = 0.6
const STORE_MS = 2_000
/** A leaving process gives up its handover if no entry has moved to a new owner for this long. */
const STALLED_MS = 4_000

/**
 * Moves rate limit entries to the owners of their keys.
 *
 * When the set of owners changes, each process sends the entries that it no longer owns to their
 * new owners, and forgets them once they are acknowledged. `Progress` tracks which processes have
 * finished. Until all have, an owner fetches a key's entry from them before it counts, so a blocked
 * key stays blocked during the move.
 */
export class CountHandover<Copy extends Keyed> {
  /** The number of entries that other processes have taken over. */
  moved = 0
  private readonly node: ClusterNode
  private readonly peers: OwnerPeers
  private readonly kind: Kind<unknown, unknown, Copy>
  private readonly table: Table<unknown, unknown, Copy>
  private readonly seen: LastSeen
  /**
   * The hash of the list of key owners when the latest handover pass began. If the current hash
   * differs, `run` checks every local key for a new owner.
   */
  private checkedView: string | undefined
  /**
   * The keys that may have to be handed over to another process, because they were written after
   * the last handover pass or could not be sent.
   */
  private pending = new Set<string>()
  /** The owners to which a batch of entries is on its way. */
  private readonly receivers = new Set<string>()
  private isRunning = false
  private progressAt = Number.NEGATIVE_INFINITY

  constructor(
    node: ClusterNode,
    peers: OwnerPeers,
    kind: Kind<unknown, unknown, Copy>,
    seen: LastSeen,
  ) {
    const { table, copies: codec } = kind
    this.node = node
    this.peers = peers
    this.kind = kind
    this.table = table
    this.seen = seen
    const copiesOf = (keys: string[]): Copy[] => keys.flatMap((key) => table.copy(key) ?? [])
    peers.respond(
      peers.handlers.fetch,
      (data) => decode(keyCodec, data),
      (keys) => encode(codec, copiesOf(keys)),
    )
    peers.listen(
      peers.handlers.store,
      (data) => decode(codec, data),
      (copies) => {
        for (const copy of copies) table.merge(copy)
        this.check(copies)
      },
    )
  }

  /**
   * Fetches the entries of these keys from the reachable processes that may not have handed them
   * over yet.
   */
  async fetch(takes: readonly Keyed[]): Promise<void> {
    const { kind, node, peers } = this
    const keys = [...new Set(takes.map(({ key }) => key))]
    const data = encode(keyCodec, keys)
    const fetchFrom = async (member: string): Promise<void> => {
      const timeoutMs = FETCH_PART * kind.answerMs + 1.5 * peers.roundTrips.msTo(member)
      const answer = await peers.request(member, peers.handlers.fetch, data, timeoutMs)
      for (const copy of (answer && decode(kind.copies, answer)) ?? []) this.table.merge(copy)
    }
    await Promise.all(
      peers.progress.unsettled.filter((member) => node.canReach(member)).map(fetchFrom),
    )
  }

  /**
   * Saves the counts that this process has as the keys' former owner in `LastSeen`. If the new
   * owner stalls or crashes, this process continues counting from the saved counts, which no other
   * process may have.
   */
  remember(keys: readonly Keyed[], knownTo: string | undefined): void {
    for (const { key } of keys) {
      const state = this.table.keyStateOf(key)
      if (state !== undefined) this.seen.keepOwn(key, state, knownTo)
    }
  }

  /**
   * Call this before sending operations to their keys' owner, which may not have received our
   * counts for those keys yet. It copies the counts to `LastSeen`, so that we can continue from
   * them if the owner does not answer.
   * @param view the hash of the list of owners when the operations were queued. If it has changed,
   * we may have owned the keys in between, which moves their counts from `LastSeen` to our table.
   */
  overtaken(takes: readonly Keyed[], view: string): void {
    if (!this.isDone || view !== this.peers.view) this.remember(takes, undefined)
  }

  /**
   * Call this after writing keys to our table. Keys that another process owns are queued for a
   * handover.
   */
  check(written: readonly Keyed[]): void {
    for (const { key } of written) {
      if (this.peers.otherOwner(key) !== undefined) this.pending.add(key)
    }
    this.announce()
  }

  announce(): void {
    const { progress } = this.peers
    // Report `empty` if this process has no rate limit entries. Other processes then need not ask
    // about its handover, so a membership change causes no messages in an application without
    // limiters.
    if (this.table.size === 0) progress.report('empty')
    else if (this.pending.size > 0) progress.report('left over')
    else progress.report(this.isDone ? 'done' : 'sending')
  }

  /**
   * Sends the entries that belong to other processes. Entries that are not accepted stay for the
   * next call.
   */
  async run(): Promise<void> {
    this.peers.progress.inquire()
    if (this.isRunning || this.isDone) return
    this.isRunning = true
    do {
      const { view } = this.peers
      const keys = view === this.checkedView ? this.pending : this.table.keys()
      this.pending = new Set()
      this.checkedView = view
      this.announce()
      await this.send(keys)
    } while (this.checkedView !== this.peers.view && !this.node.isClosed)
    this.isRunning = false
    this.announce()
  }

  /**
   * Hands over this leaving process's entries. Resolves when none is left that another process
   * could take, or warns if the handover does not finish.
   */
  async finish(deadline: number): Promise<void> {
    const { clock, leaving } = this.node
    const { table } = this
    const isFinished = (): boolean => table.size === 0 || this.isDone || !this.hasSuccessor
    this.progressAt = clock.now()
    if (!isFinished()) void this.run()
    const stallsAt = (): number =>
      Math.max(this.progressAt, clock.now() - this.node.requests.stalledMs(...this.receivers)) +
      STALLED_MS
    if (await leaving.until(isFinished, deadline, stallsAt)) return
    if (table.entries.size === 0) return
    leaving.warn(
      `The rate limit counts of ${table.entries.size} keys could not be handed over, and start again from zero.`,
    )
  }

  /**
   * Whether another owner can take over the entries. The last process to leave has none, which is
   * not an error.
   */
  get hasSuccessor(): boolean {
    const { view, self } = this.node
    const { owners } = this.peers
    return view.successors().some((name) => name !== self.name && owners.includes(name))
  }

  private get isDone(): boolean {
    return !this.isRunning && this.pending.size === 0 && this.checkedView === this.peers.view
  }

  /**
   * Sends the keys in batches and yields between them, so that a large table does not block the
   * event loop.
   */
  private async send(keys: Iterable<string>): Promise<void> {
    const silent = new Set<string>()
    let slice: string[] = []
    let weight = 0
    for (const key of keys) {
      slice.push(key)
      weight += this.table.weightOf?.(key) ?? 1
      if (weight < MAX_BATCH) continue
      await this.sendSlice(slice, silent)
      await nextTurn(this.node.clock)
      slice = []
      weight = 0
      if (this.checkedView === this.peers.view && !this.node.isClosed) continue
      this.checkedView = undefined
      return
    }
    await this.sendSlice(slice, silent)
  }

  /**
   * Sends the entries of one batch of keys to their owners.
   * @param silent the owners to which an earlier batch of this pass could not be delivered. They
   * are skipped, so that the other owners' keys do not wait for another timeout.
   */
  private async sendSlice(keys: readonly string[], silent: Set<string>): Promise<void> {
    const byOwner = new Map<string, Copy[]>()
    for (const key of keys) {
      const owner = this.peers.otherOwner(key)
      const copy = owner === undefined ? undefined : this.table.copy(key)
      if (owner === undefined || copy === undefined) continue
      byOwner.getOrInsert(owner, []).push(copy)
    }
    const sendTo = async ([owner, copies]: [string, Copy[]]): Promise<void> => {
      if (!silent.has(owner) && !(await this.store(owner, copies))) silent.add(owner)
      const { moved } = this
      // Save the counts in `LastSeen` before we forget the entries below. `store` saved them before
      // its request, but `LastSeen` drops a key's count if we become the key's owner again
      // meanwhile.
      this.remember(copies, this.peers.instanceOf(owner))
      for (const copy of copies) {
        // Forget an entry only if its owner has acknowledged it and still owns the key, and the
        // entry has not been written since. A receiver that sees different owners may have sent the
        // entry back to us meanwhile, and forgetting it would then lose the count.
        const isSafe =
          !silent.has(owner) &&
          !this.pending.has(copy.key) &&
          this.peers.otherOwner(copy.key) === owner
        if (isSafe && this.table.release(copy)) this.moved++
        else this.pending.add(copy.key)
      }
      if (this.moved > moved) this.progressAt = this.node.clock.now()
    }
    await Promise.all(Array.from(byOwner, sendTo))
  }

  private async store(owner: string, copies: readonly Copy[]): Promise<boolean> {
    const { peers } = this
    this.remember(copies, peers.instanceOf(owner))
    // An owner that was away may return with a reset from before these keys used up their limits.
    const usedUp = copies.flatMap(({ key }) => this.table.usedUpTally?.(key) ?? [])
    if (usedUp.length > 0) {
      peers.send([owner], peers.handlers.restore, encode(this.seen.codec, usedUp))
    }
    const data = encode(this.kind.copies, copies)
    this.receivers.add(owner)
    const isStored = await this.node.requests.transferBytes(
      owner,
      peers.handlers.store,
      data,
      STORE_MS,
    )
    this.receivers.delete(owner)
    return isStored
  }
}
