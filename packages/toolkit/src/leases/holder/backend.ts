import { HearsayError, messageOf } from '../../common/errors.ts'
import { within } from '../../common/timing.ts'
import type { Discovery } from '../../discovery/discovery.ts'
import type { Feature } from '../../node/feature.ts'
import { type HealthReason, listNames } from '../../node/health.ts'
import type { Joining } from '../../node/lifecycle/joining.ts'
import type { ClusterNode } from '../../node/node.ts'
import { OtherStoreError, type StoreAgreement } from '../identity/store-agreement.ts'
import { NoQuorumError } from '../peers/errors.ts'
import { ClaimsFullError, type PeerStore } from '../peers/peer-store.ts'
import { STORE, usesPeers } from '../peers/protocol.ts'
import { ATTEMPT_MS, attempt } from '../store/attempt.ts'
import type { CoordinatorConnection } from '../store/coordinator.ts'
import type { HeldLease, LeaseStore } from '../store/lease-store.ts'
import type { CoordinatedStore } from '../switch/coordinated-store.ts'
import type { PeersGate } from '../switch/peers-gate.ts'
import { othersWith, type StoreSwitch } from '../switch/store-switch.ts'

/** Shorter failures are normal while the acceptors change. */
const TRANSIENT_MS = 1_000
/** A failure that nobody has run into for this long no longer counts. */
const FORGET_MS = 6_000
const REGISTER_MS = 300
/** A coordinator that takes longer than this to answer may be out of reach. */
const SILENT_MS = 1_000

/** The calls of a store that give a decision. */
export type Decider = Omit<LeaseStore, 'release' | 'releaseAll'>

export interface Releaser {
  /** It never rejects: a lease that cannot be released runs out. */
  release(lease: HeldLease): Promise<void>
  /** The peers need none, because they take the goodbye as the release of all leases. */
  releaseAtExit?(leases: readonly HeldLease[]): void
}

interface Connected {
  readonly name: string
  readonly switch: StoreSwitch
  readonly agreement: StoreAgreement | undefined
  close(): Promise<void>
}

/** The store that claims, singletons and locks use, and how it is doing. They never ask which it is. */
export class Backend implements Feature {
  /** The addresses of the processes that the coordinator listed last, and that have not left since. */
  listed: readonly string[] = []
  private readonly node: ClusterNode
  private readonly joining: Joining
  private readonly peers: PeerStore
  private readonly gate: PeersGate
  private store: Decider
  private releaser: Releaser
  private coordinator: Connected | undefined
  private failure:
    | { readonly error: unknown; readonly since: number; readonly at: number }
    | undefined
  /** Lookups go on in an idle process too, so they show an outage that nobody has run into. */
  private lookupProblem: string | undefined
  private calls = 0
  /** A turn at a lock that ends in a timeout holds up all waiters, so they get twice that time back. */
  private skipsTurnsUntil = Number.NEGATIVE_INFINITY
  /** Since when calls have been waiting for the store without any of them being settled. */
  private awaitedSince: number | undefined

  constructor(node: ClusterNode, joining: Joining, peers: PeerStore, gate: PeersGate) {
    this.node = node
    this.joining = joining
    this.peers = peers
    this.gate = gate
    this.store = peers
    this.releaser = peers
  }

  /** Makes a coordinator the store, and returns its discovery. */
  switchTo(
    name: string,
    connection: CoordinatorConnection,
    store: CoordinatedStore,
    agreement: StoreAgreement | undefined,
    releaser: Releaser,
  ): Discovery {
    const { discovery } = connection
    let withdrawal: unknown
    // Features stop side by side, and the connection has to outlive the withdrawal.
    const withdraw = async (): Promise<void> => {
      withdrawal ??= Promise.resolve(discovery.withdraw?.()).catch(() => undefined)
      await withdrawal
    }
    const close = async (): Promise<void> => {
      store.switch.stop()
      agreement?.stop()
      store.switch.warnIfStillMarked()
      await withdraw()
      await connection.close()
    }
    this.store = store
    this.releaser = releaser
    this.coordinator = { name, switch: store.switch, agreement, close }
    return {
      description: discovery.description,
      get warning() {
        return discovery.warning
      },
      lookup: async (context) => {
        const addresses = await discovery.lookup(context).catch((error: unknown) => {
          // The engine has answered, and only cannot tell which processes belong together.
          if (error instanceof HearsayError && error.code === 'ERR_DISCOVERY') this.recovered()
          else this.lookupProblem = messageOf(error)
          throw error
        })
        this.recovered()
        this.listed = addresses
        return addresses
      },
      withdraw,
    }
  }

  start(): void {
    if (this.coordinator) this.coordinator.switch.announce()
    else this.gate.becomeVoter()
    this.node.state.set(STORE, this.coordinator === undefined ? 'peers' : 'coordinator')
  }

  /** Updates the coordinator's record, and waits a moment for that: a script may exit right away. */
  async register(): Promise<void> {
    const { coordinator, node } = this
    if (coordinator?.agreement === undefined) return
    const read = coordinator.agreement.identify().catch(() => undefined)
    const marked = read.then(() => coordinator.switch.updateMark())
    await within(node.clock, REGISTER_MS, marked)
  }

  /** Whether the peers have a say, so that a change of the members concerns the leases. */
  get involvesPeers(): boolean {
    return this.coordinator?.switch.asksPeers ?? true
  }

  /**
   * Whether this user of a coordinator has to queue for locks at the peers' leader, as the processes
   * without one do. Like them, it lets holders register their leases first, or those would be lost.
   */
  get sharesQueue(): boolean {
    if (this.coordinator?.switch.machine.state !== 'registered') return false
    if (this.node.clock.now() < this.skipsTurnsUntil) return false
    return (this.gate.obstacle ?? this.obstacle) === undefined
  }

  get needsNoPeers(): boolean {
    return this.coordinator?.switch.needsNoPeers === true
  }

  get leaseMs(): number {
    return this.store.leaseMs
  }

  /** Says why this process may not win anything now, whatever the store would answer. */
  get obstacle(): string | undefined {
    const { view, self, minimum } = this.node
    const hasJoined = view.standingOf(self.name)?.rank !== undefined
    const { isUnsure, hasResolved } = this.joining
    // Even then it gets the time until `joinCluster` resolves, to meet those that it can reach.
    const mayDecide = (hasJoined && !isUnsure) || (this.needsNoPeers && hasResolved)
    if (!mayDecide) return this.lookupProblem ?? 'This process has not joined yet.'
    const present = view.active.length + (hasJoined ? 0 : 1)
    if (present >= minimum) return this.coordinator ? undefined : this.gate.obstacle
    return `Only ${present} of the ${minimum} processes that \`minimum\` asks for are present.`
  }

  get isFailing(): boolean {
    const failure = this.recentFailure
    return failure !== undefined && failure.at - failure.since >= TRANSIENT_MS
  }

  /** Whether other processes may reach the store although this one does not. The peers fail for all. */
  get isCutOff(): boolean {
    if (this.coordinator === undefined) return false
    const { awaitedSince = Number.POSITIVE_INFINITY, lookupProblem, recentFailure } = this
    const isSilent = this.node.clock.now() - awaitedSince >= SILENT_MS
    return isSilent || lookupProblem !== undefined || recentFailure !== undefined
  }

  newHolder(): string {
    return `${this.node.instanceId}-${(++this.calls).toString(36)}`
  }

  /** Makes one attempt, and rejects if the store did not decide. */
  async decide<Result>(
    call: (store: Decider, signal: AbortSignal) => Promise<Result>,
    timeoutMs?: number,
  ): Promise<Result> {
    const { clock } = this.node
    const beganAt = clock.now()
    this.awaitedSince ??= beganAt
    try {
      const result = await attempt(clock, (signal) => call(this.store, signal), timeoutMs)
      this.failure = undefined
      this.recovered()
      return result
    } catch (error) {
      if (error instanceof OtherStoreError) throw error
      const at = clock.now()
      this.failure = { error, since: this.recentFailure?.since ?? beganAt, at }
      this.skipsTurnsUntil = Math.max(
        this.skipsTurnsUntil,
        at + 2 * Math.min(at - beganAt, ATTEMPT_MS),
      )
      throw error
    } finally {
      this.awaitedSince = undefined
    }
  }

  /** It never rejects. */
  release(lease: HeldLease): Promise<void> {
    return this.releaser.release(lease)
  }

  /** @param leases those whose work has not ended */
  releaseAtExit(leases: readonly HeldLease[]): void {
    this.node.exits.hasUnfinishedWork = leases.length > 0
    this.releaser.releaseAtExit?.(leases)
  }

  reasons(): HealthReason[] {
    const { recentFailure: failure, coordinator, isFailing, lookupProblem } = this
    const message = messageOf(failure?.error)
    if (failure?.error instanceof ClaimsFullError) return [{ code: 'claims-full', message }]
    const failing: HealthReason[] = isFailing ? [{ code: 'no-quorum', message }] : []
    if (coordinator !== undefined) {
      const conflicts = coordinator.agreement?.reasons() ?? []
      if (conflicts.length > 0) return conflicts
      const isOfPeers = failure?.error instanceof NoQuorumError
      if ((isFailing && !isOfPeers) || lookupProblem !== undefined) {
        const waiting = `Claims, singletons and locks wait for ${coordinator.name}. ${lookupProblem ?? message}`
        return [{ code: 'coordinator-unavailable', message: waiting }]
      }
      return [...failing, ...this.mixedReasons(coordinator.name)]
    }
    if (this.node.phase !== 'ready') return failing
    const { obstacle } = this.peers
    if (obstacle !== undefined) return [obstacle]
    const wait = this.gate.obstacle ?? this.gate.obstacleToClaims
    return wait === undefined ? failing : [{ code: 'coordinator-mixed', message: wait }]
  }

  async stop(): Promise<void> {
    this.gate.stop()
    await this.coordinator?.close()
  }

  handOver(): Promise<void> {
    return this.register()
  }

  exit(): undefined {
    this.coordinator?.switch.warnIfStillMarked()
  }

  private recovered(): void {
    if (this.lookupProblem === undefined) return
    this.lookupProblem = undefined
    this.node.logger.info(`${this.coordinator?.name} answers again.`)
  }

  /** A misspelt variable in one process would otherwise weaken the guarantee unnoticed. */
  private mixedReasons(engine: string): HealthReason[] {
    const without = othersWith(this.node, usesPeers)
    if (without.length === 0) return []
    const message = `Jobs are not strict until every process uses ${engine}. Set HEARSAY_COORDINATOR for ${listNames(without)}.`
    return [{ code: 'coordinator-mixed', message }]
  }

  private get recentFailure(): Backend['failure'] {
    const { failure } = this
    return failure !== undefined && this.node.clock.now() - failure.at < FORGET_MS
      ? failure
      : undefined
  }
}
