import { endpointText } from '@hearsay/memberlist/internal'
import { share } from '../../codec/values.ts'
import { list, text, tuple } from '../../common/shapes.ts'
import { sleep } from '../../common/timing.ts'
import type { Feature } from '../../node/feature.ts'
import { LONGEST_EXIT_MS } from '../../node/members/exits.ts'
import type { ClusterNode } from '../../node/node.ts'
import { Batcher } from '../store/batcher.ts'
import { type HeldLease, MAX_NAMES } from '../store/lease-store.ts'
import type { CoordinatedStore } from '../switch/coordinated-store.ts'
import type { Backend, Releaser } from './backend.ts'

/** The topic on which an exiting process lists its leases. It is part of the wire. */
const EXITED = 'hearsay:leases-exited'
const LEASES_PER_MESSAGE = 100
/** So many processes release the leases of one that exits, in case some cannot reach the store. */
const HELPERS = 3
const RETRY_MS = 500
/** How long a leaving process stays, in order to release the leases of one that is exiting. */
const HELP_MS = 2_000
/** The second batch keeps one call that hangs from holding up all others. */
const BATCHES = { size: MAX_NAMES, concurrency: 2 }

type Listed = readonly [name: string, holder: string, token: string, resource: string]

const isToken = (value: unknown): value is string => text(value) && /^-?\d{1,100}$/.test(value)
const isListing = list<Listed>(tuple(text, text, isToken, text))

/** Frees leases at a coordinator: those of this process, and those of processes that have exited. */
export class Releases implements Feature, Releaser {
  private readonly node: ClusterNode
  private readonly backend: Backend
  private readonly store: CoordinatedStore
  private readonly batcher: Batcher<HeldLease, boolean>
  /** The leases whose release the store has not confirmed yet. */
  private readonly pending = new Set<HeldLease>()
  /** The listings of exiting processes that this one has yet to release. */
  private readonly listings = new Set<readonly Listed[]>()
  private hasStopped = false

  constructor(node: ClusterNode, backend: Backend, store: CoordinatedStore) {
    this.node = node
    this.backend = backend
    this.store = store
    this.batcher = new Batcher(BATCHES, async (leases) => {
      const releasing = backend.decide((_, signal) => store.releaseAll(leases, signal))
      const isDone = await releasing.then(
        () => true,
        () => false,
      )
      return leases.map(() => isDone)
    })
    // The next lookup may be seconds away.
    node.membership.on('leave', ({ member }) => {
      const address = endpointText(member.host, member.port)
      backend.listed = backend.listed.filter((each) => each !== address)
    })
    node.pubsub.subscribe(EXITED, {
      deliver: (value) => {
        const listing = share(value)
        if (isListing(listing)) this.releaseListed(listing)
        else node.countMalformed()
      },
      gap: () => undefined,
    })
  }

  /** Retries go on in the background, so that a short outage does not cost others a whole lease. */
  async release(lease: HeldLease): Promise<void> {
    if (this.hasStopped) return
    const expiresAt = this.node.clock.now() + this.store.leaseMs
    this.pending.add(lease)
    if (await this.batcher.add(lease)) this.pending.delete(lease)
    else void this.retry(lease, expiresAt)
  }

  /**
   * An exiting process cannot wait for its store, so the others release for it once it has ended. They
   * get the list after its last writes to maps. Without others, it sends what its driver can send at once.
   */
  releaseAtExit(held: readonly HeldLease[]): void {
    const { node, store } = this
    const leases = [...held, ...this.pending]
    if (leases.length === 0 || this.hasStopped) return
    if (node.view.successors('youngest').every((name) => name === node.self.name)) {
      const own = this.isAlone ? leases : [...this.pending]
      if (own.length > 0) store.releaseAll(own, new AbortController().signal).catch(() => undefined)
    }
    while (leases.length > 0) {
      const listing = leases
        .splice(0, LEASES_PER_MESSAGE)
        .map(({ name, holder, token, resource }) => [name, holder, String(token), resource ?? ''])
      void node.pubsub.publish(EXITED, listing, false)
    }
  }

  async completeWork(deadline: number): Promise<void> {
    const { clock, leaving } = this.node
    await leaving.until(() => this.listings.size === 0, Math.min(deadline, clock.now() + HELP_MS))
  }

  stop(): void {
    this.hasStopped = true
  }

  /** A process that is leaving, or that gossip does not reach, could begin while this one still runs. */
  private get isAlone(): boolean {
    const { membership, self } = this.node
    const own = endpointText(self.host, self.port)
    return membership.peers.length === 0 && this.backend.listed.every((each) => each === own)
  }

  private async retry(lease: HeldLease, expiresAt: number): Promise<void> {
    const { clock } = this.node
    do await sleep(clock, RETRY_MS)
    while (!this.hasStopped && clock.now() < expiresAt && !(await this.batcher.add(lease)))
    this.pending.delete(lease)
  }

  private releaseListed(listing: readonly Listed[]): void {
    const { node } = this
    if (node.view.successors('youngest').indexOf(node.self.name) >= HELPERS) return
    this.listings.add(listing)
    // The goodbye follows the listing on the link, and each holder begins with its instance id.
    const stopWaiting = node.exits.ended.add((_name, instanceId) => {
      if (!listing.some(([, holder]) => holder.startsWith(instanceId))) return
      stopWaiting()
      const releases = listing.map((listed) => this.release(leaseOf(listed)))
      void Promise.all(releases).then(() => this.listings.delete(listing))
    })
    node.clock.after(LONGEST_EXIT_MS, () => {
      stopWaiting()
      this.listings.delete(listing)
    })
  }
}

function leaseOf([name, holder, token, resource]: Listed): HeldLease {
  return { name, holder, token: BigInt(token), ...(resource !== '' && { resource }) }
}
