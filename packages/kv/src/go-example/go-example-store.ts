import { Buffer } from 'node:buffer'
import type { Delegate, Memberlist, MemberlistEvent, Optional } from '@hearsay/memberlist'
import { globalNow, ownBuffer } from '@hearsay/memberlist/internal'
import { calls } from '../calls.generated.ts'
import { checkCondition } from '../checks.ts'
import { KvError } from '../errors.ts'
import { kvLimits } from '../limits.ts'
import type { CopyEvidence } from '../replica/copy-machine.ts'
import { newCounters } from '../replica/core.ts'
import { checkSettings, type KvSettings } from '../settings.ts'
import { closingOnFailure } from '../storage/closing-on-failure.ts'
import type { Storage } from '../storage/storage.ts'
import type { Entry, KvStats, KvStore, StoreLinks, WriteResult } from '../store.ts'
import { BaseStore, type EntryPage } from '../stores/base-store.ts'
import type { Sender } from '../stores/departure.ts'
import type { StoreCopy } from '../stores/readiness.ts'
import type { AttemptOptions } from '../stores/updates.ts'
import { checkExampleKey, checkOptions, checkText } from './checks.ts'
import {
  decodeState,
  decodeUpdates,
  encodeState,
  encodeUpdate,
  isGoExampleMessage,
  type Update,
} from './message.ts'
import { ExampleReplica } from './replica.ts'
import { Spreader } from './spreader.ts'
import type { MissedListener } from './streamer.ts'

/** The options of `openGoExampleStore`. */
export interface GoExampleStoreOptions extends Optional<Pick<KvSettings, 'maxBytes'>> {
  /**
   * The storage that keeps the entries across restarts. The store closes it. By default nothing is
   * kept, as in the Go example.
   */
  readonly storage?: Storage | undefined
}

/**
 * Opens a store that speaks the protocol of the Go example (github.com/asim/memberlist), and so
 * shares its keys with that program. Use it like `openNativeStore`, and pass its `delegate` to
 * `Memberlist.create`, because the delegate copies the keys during a join.
 *
 * Values must be text. The options `acks`, `ttlMs`, `expiresAt` and `trace` fail with
 * ERR_KV_UNSUPPORTED.
 * @throws KvError ERR_KV_OPTION, ERR_KV_STORAGE
 */
export async function openGoExampleStore(options: GoExampleStoreOptions = {}): Promise<KvStore> {
  const { storage, ...given } = calls.copy('openGoExampleStore', options)
  return await closingOnFailure(storage, async () => {
    calls.check('openGoExampleStore', arguments)
    const replica = new ExampleReplica(checkSettings(given).maxBytes, storage ?? undefined)
    await replica.load()
    await replica.saver.probe()
    return new GoExampleStore(replica)
  })
}

/**
 * A store that uses the Go example's own protocol, and guarantees as little as the example does.
 * Each write is sent to the current members, and a joining member gets the current state. A missed
 * update is not repaired until the next write of that key or a join.
 *
 * Writes have no timestamps. So the last update to arrive wins, and a member that was away brings
 * deleted keys back. Versions are meaningful only on this replica.
 */
class GoExampleStore extends BaseStore implements KvStore {
  readonly wire = 'go-example'
  readonly delegate: Delegate = {
    // The Go example merges state only during a join, so periodic push/pulls need not carry it.
    localState: (join) => (join ? encodeState(this.replica.items.values()) : new Uint8Array(0)),
    mergeRemoteState: (state, join) => {
      if (join && !this.isClosed) this.merge(state)
    },
  }
  readonly copy: StoreCopy = {
    copyAnswer: (search) => this.replica.copy.answer(globalNow(), this.copyEvidence(), search),
    damaged: () => this.replica.copy.damaged(),
  }
  private readonly replica: ExampleReplica
  private readonly counters = newCounters()
  private memberlist: Memberlist | undefined
  /**
   * Whether a join has brought us another member's keys. It is false if the latest join brought
   * keys that this store refused because it was full or overloaded.
   */
  private hasCopied = false
  private isAgent = false
  private spreader: Spreader | undefined
  /** Resolves when the latest write has been stored and passed to the `Spreader`, or has failed. */
  private lastWrite: Promise<void> = Promise.resolve()

  static {
    calls.guard('KvStore', GoExampleStore.prototype)
  }

  constructor(replica: ExampleReplica) {
    super(replica.listeners, replica.saver)
    this.replica = replica
    // Loading skips the keys that do not fit.
    if (replica.isFull) this.lackedRoom()
  }

  get(key: string): Entry | undefined {
    checkExampleKey(key)
    const entry = this.replica.items.get(key)
    return entry && { ...entry, value: ownBuffer(entry.value) }
  }

  /**
   * Does nothing for a key that this member lacks. The Go example's protocol has no versions, so a
   * busy member could apply the delete after a later write of the key, and would lose that value
   * for good.
   */
  deleteAbsent(): Promise<boolean> {
    return Promise.resolve(false)
  }

  /** Always returns undefined, because this protocol has no acknowledgements to trace. */
  spread(): undefined {
    return undefined
  }

  /** Returns the store's statistics. The figures that do not apply to this protocol are 0. */
  stats(): KvStats {
    const { bytes, isFull, items, maxBytes, waitingBytes } = this.replica
    return {
      ...this.ownStats,
      ...this.counters,
      refused: { ...this.counters.refused },
      keys: items.size,
      bytes,
      maxBytes,
      full: isFull,
      waitingBytes,
      peers: this.spreader?.peers ?? 0,
      peersAhead: 0,
      tombstones: 0,
      expired: 0,
      purged: 0,
      dropped: 0,
      origins: 0,
      clockErrorMs: 0,
    }
  }

  protected connect(list: Memberlist, links: StoreLinks | undefined): Promise<Sender> {
    this.isAgent = links !== undefined && 'isAgent' in links
    const spreader = new Spreader(list, this.missed)
    this.memberlist = list
    this.spreader = spreader
    list.on('message', this.received)
    return Promise.resolve({
      isRelayed: false,
      noticesStall: false,
      peers: () => spreader.others().map(({ name }) => name),
      handOver: async (member) => {
        await this.lastWrite
        return await spreader.handOver(member)
      },
    })
  }

  private copyEvidence(): CopyEvidence {
    const { items, isFull } = this.replica
    const peers = this.spreader?.others().map(({ name }) => name) ?? []
    return {
      peers,
      // This protocol copies keys only during a join, and from one member. An agent would wait in
      // vain for a peer that it has met in another way.
      awaited: this.hasCopied || this.isAgent ? [] : peers,
      ahead: [],
      lost: [],
      idleMs: Infinity,
      // Entries have no stamps here, so every entry that this process did not write counts as old.
      oldestEntryAgeMs: items.size > this.ownStats.writes ? Infinity : -Infinity,
      isFull,
    }
  }

  /** This protocol has no comparisons, so no peer can show that a full store has all keys. */
  private lackedRoom(): void {
    this.replica.copy.refused(globalNow())
    this.replica.copy.sourceGone()
  }

  protected async stop(): Promise<void> {
    this.memberlist?.off('message', this.received)
    await this.replica.saver.close()
  }

  protected page(prefix: string, after: string | undefined, max: number): EntryPage {
    return this.replica.items.page(prefix, after, max)
  }

  protected async write(
    key: string,
    given: Uint8Array | undefined,
    options: AttemptOptions,
  ): Promise<WriteResult> {
    checkExampleKey(key)
    if (given !== undefined) checkText(given)
    checkOptions(options)
    this.checkWritable(given === undefined ? key : undefined)
    this.checkLoad()
    const current = this.replica.items.get(key)
    checkCondition(key, current?.version, options)
    const value = given && ownBuffer(given)
    if (value !== undefined && !this.replica.checkRoom(key, value)) throw this.replica.fullError()
    options.onWrite?.()
    const version = this.replica.write(key, value, this.memberlist?.local.name ?? '')
    const sent = this.stored().then(() => {
      const text = value === undefined ? '' : Buffer.from(value).toString()
      this.send({ action: value === undefined ? 'del' : 'add', key, value: text })
    })
    this.lastWrite = sent.catch(() => undefined)
    await sent
    return { version, existed: current !== undefined, holders: [] }
  }

  private send(update: Update): void {
    if (this.spreader === undefined) return
    const bytes = encodeUpdate(update)
    this.counters.messagesSent++
    this.counters.bytesSent += bytes.length
    this.spreader.spread(update.key, bytes)
  }

  private readonly missed: MissedListener = (member, updates, reason) => {
    this.counters.missed += updates
    this.listeners.warn(
      'missed',
      `${member} may have missed writes, and this protocol does not repair that. ` +
        `Write those keys again, or restart ${member} with an empty store. ${reason}`,
    )
  }

  private readonly received = ({
    bytes,
    host,
    port,
  }: Extract<MemberlistEvent, { type: 'message' }>): void => {
    if (!isGoExampleMessage(bytes)) return
    this.counters.messagesReceived++
    this.counters.bytesReceived += bytes.length
    const updates = decodeUpdates(bytes)
    if (updates === undefined) {
      this.malformed(`A message from ${host}:${port}`)
      return
    }
    // The message does not name its author, so look the author up by the sender's address. That
    // works because members of the Go example send only their own writes, from the port that they
    // listen on.
    const sender = this.memberlist?.members.find(
      (member) => member.port === port && member.host === host,
    )
    for (const update of updates) this.take(update, sender?.name ?? '')
  }

  /**
   * Merges another member's state during a join. Both members do this, each with the other's state.
   *
   * The two may have different values for a key. A Go member always adopts the other value, so two
   * Go members just swap values. To make both sides agree, this store picks the greater value and
   * sends it as an update.
   */
  private merge(state: Uint8Array): void {
    this.counters.bytesReceived += state.length
    const theirs = decodeState(state)
    if (theirs === undefined) {
      this.malformed('The state of a member')
      return
    }
    const { refused } = this.counters
    const refusedBefore = refused.full + refused.overload
    for (const [key, value] of theirs) {
      const ours = this.replica.items.get(key)?.value
      const order = ours === undefined ? -1 : Buffer.compare(ours, Buffer.from(value))
      if (order < 0) this.take({ action: 'add', key, value }, '')
      if (ours === undefined || order === 0) continue
      const text = order < 0 ? value : Buffer.from(ours).toString()
      this.send({ action: 'add', key, value: text })
    }
    this.hasCopied = refused.full + refused.overload === refusedBefore
  }

  private take({ action, key, value }: Update, origin: string): void {
    const current = this.replica.items.get(key)
    const bytes = action === 'add' ? Buffer.from(value) : undefined
    // An update that changes nothing is skipped. Gossip delivers each update several times.
    const isKnown =
      bytes === undefined ? current === undefined : current && bytes.equals(current.value)
    if (isKnown) this.counters.superseded++
    else if (Buffer.byteLength(key) > kvLimits.keyBytes || !key.isWellFormed())
      this.counters.refused.malformed++
    else if (bytes !== undefined && !this.replica.checkRoom(key, bytes)) {
      this.counters.refused.full++
      this.lackedRoom()
    } else if (this.isBusy) this.counters.refused.overload++
    else {
      this.replica.apply(key, bytes, origin)
      this.counters.replicated++
    }
  }

  private get isBusy(): boolean {
    const { waitingBytes } = this.replica
    return this.waitingWrites >= kvLimits.waitingWrites || waitingBytes > kvLimits.waitingBytes
  }

  private checkLoad(): void {
    this.spreader?.checkLoad()
    if (!this.isBusy) return
    throw new KvError(
      'ERR_KV_OVERLOAD',
      'Too many writes wait to be stored; nothing changed. Try again in a moment.',
    )
  }

  private malformed(what: string): void {
    this.counters.refused.malformed++
    const text = `${what} does not follow the Go example's protocol, and was dropped.`
    this.listeners.warn('malformed', text)
  }
}
