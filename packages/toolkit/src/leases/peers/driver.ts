import { flag } from '../../common/shapes.ts'
import { every, oncePerTurn } from '../../common/timing.ts'
import type { Feature } from '../../node/feature.ts'
import { type HealthReason, listNames } from '../../node/health.ts'
import type { Joining } from '../../node/lifecycle/joining.ts'
import { UNSURE } from '../../node/members/view.ts'
import type { ClusterNode } from '../../node/node.ts'
import { StoreUse } from '../../runtime/member/messages.ts'
import type { CancelTimer } from '../../runtime/runtime.ts'
import type { HolderClock } from '../store/holder-clock.ts'
import type { History } from './machine/epochs.ts'
import type { Growth, Host, Peer, Status } from './machine/host.ts'
import { Machine } from './machine/machine.ts'
import type { Message } from './machine/messages.ts'
import { isHistory } from './machine/validate.ts'
import { Mailbox } from './mailbox.ts'
import {
  ANNOUNCEMENT,
  instanceOf,
  MERGED,
  nameOf,
  processId,
  STAYS,
  STORE,
  UNKNOWN_INSTANCE,
} from './protocol.ts'

/** The number of claims that an acceptor remembers, recently expired ones included. */
export const MAX_CLAIMS = 2_000_000
/**
 * The part of the memory share that each kind leaves free. A full log then stops no lock, and the
 * other acceptors have room for all that their leader has decided.
 */
const HEADROOM: Readonly<Record<Growth, number>> = { claim: 1 / 16, copy: 1 / 32, lease: 0 }
const TICK_MS = 500
const BUSY_TICK_MS = 100

interface LastKnown {
  readonly peer: Peer
  readonly merged: number | undefined
  readonly hasClaims: boolean
}

/** Runs the state machine on the node: it feeds it the view, the time and the messages. */
export class Driver implements Feature, Host {
  readonly leaseMs: number
  self = ''
  /** The joined processes of releases without epochs, the oldest first. */
  older: readonly string[] = []
  private readonly node: ClusterNode
  private readonly joining: Joining
  private readonly holderClock: HolderClock
  private readonly mailbox: Mailbox
  private readonly flushSoon: () => void
  /** By name: the processes whose failure is provisional. The machine takes them for unreachable. */
  private readonly provisional = new Map<string, LastKnown>()
  private started: Machine | undefined
  private cachedPeers: { readonly of: unknown; readonly peers: readonly Peer[] } | undefined
  private cancelTicks: CancelTimer | undefined
  private cancelBusyTick: CancelTimer | undefined

  constructor(node: ClusterNode, joining: Joining, holderClock: HolderClock) {
    this.node = node
    this.joining = joining
    this.leaseMs = node.leaseMs
    this.holderClock = holderClock
    this.mailbox = new Mailbox(node, () => this.relays())
    this.flushSoon = oncePerTurn(node.clock, () => this.flush())
    node.memory.shares.leases.track(() => this.started?.bytes ?? 0)
  }

  /** It exists once the node has its name. */
  get machine(): Machine {
    if (this.started !== undefined) return this.started
    this.self = processId(this.node.self.name, this.node.instanceId)
    this.started = new Machine(this)
    return this.started
  }

  start(): void {
    const { node } = this
    const { capabilities, state } = node
    capabilities.announce('epochs')
    this.mailbox.listen((from, messages) =>
      this.run((machine) => {
        for (const message of messages) machine.receive(from, message)
      }),
    )
    const announced = (member: string, _id: string, history: History | undefined): void => {
      if (member !== node.self.name && history) this.call((machine) => machine.learn(history))
    }
    state.watch(ANNOUNCEMENT, isHistory, announced)
    for (const { member, id, value } of state.list(ANNOUNCEMENT)) {
      if (isHistory(value)) announced(member, id, value)
    }
    const reconsider = (): void => this.run((machine) => machine.reconsider())
    const reconsiderSoon = oncePerTurn(node.clock, reconsider)
    const listAgain = (): void => {
      this.cachedPeers = undefined
      reconsiderSoon()
    }
    capabilities.watch('epochs', listAgain)
    state.watch(STAYS, flag, listAgain)
    node.view.changes.add(reconsider)
    const { began, ended, confirmed } = node.view.provisional
    began.add((name) => {
      const peer = this.peers().find(({ id }) => nameOf(id) === name)
      if (peer === undefined) return
      const { id } = peer
      this.provisional.set(name, {
        peer,
        merged: this.mergedInto(id),
        hasClaims: this.hasClaims(id),
      })
    })
    ended.add((name) => this.provisional.delete(name))
    confirmed.add((name, instanceId, how) => {
      // A goodbye without the instance would also count for the next process of that name.
      if (instanceId === undefined && how === 'left') return
      const id = processId(name, instanceId ?? UNKNOWN_INSTANCE)
      const isReplaced = (state.instanceOf(name) ?? instanceId) !== instanceId
      this.run((machine) => machine.onDeparture(id, how, isReplaced))
    })
    node.goodbyes.verdicts.add((name, instanceId, how) => {
      if (how === 'left' && instanceId !== undefined) this.noteEnded(name, instanceId)
    })
    node.exits.ended.add((name, instanceId, wasAwaited) => {
      // No verdict follows if a restart has taken the name during the wait.
      if (wasAwaited) this.noteEnded(name, instanceId)
    })
    this.cancelTicks = every(node.clock, TICK_MS, () => this.tick())
  }

  /** Gives the machine an input. What it sends goes out with that of the other calls of this turn. */
  call<Result>(input: (machine: Machine) => Result): Result {
    const { machine } = this
    machine.wake()
    this.flushSoon()
    return input(machine)
  }

  /** Like `call`, but sends at once, because the application may block before the turn ends. */
  run<Result>(input: (machine: Machine) => Result): Result {
    const { machine } = this
    machine.wake()
    const result = input(machine)
    this.flush()
    return result
  }

  reasons(): HealthReason[] {
    const until = this.started?.acceptor.table.incompleteUntil
    if (until === undefined || until <= this.now() || this.isUnused) return []
    const message =
      'A majority of the acceptors was lost. A claim whose winner is gone too may be won again.'
    return [{ code: 'claims-incomplete', message }]
  }

  flush(): void {
    const { started: machine, node } = this
    if (machine === undefined || node.isClosed) return
    this.mailbox.flush(this.self, (message) => {
      machine.wake()
      machine.receive(this.self, message)
    })
    if (this.cancelBusyTick !== undefined || !machine.isBusy) return
    this.cancelBusyTick = node.clock.after(BUSY_TICK_MS, () => {
      this.cancelBusyTick = undefined
      this.tick()
    })
  }

  stop(): void {
    this.flush()
    this.cancelTicks?.()
  }

  now(): number {
    return this.node.clock.now()
  }

  holderNow(): number {
    return this.holderClock.now()
  }

  wallNow(): number {
    return this.node.clock.wallNow()
  }

  hasRoom(kind: Growth, bytes = 0): boolean {
    const share = this.node.memory.shares.leases
    if (kind === 'claim' && this.machine.log.size >= MAX_CLAIMS) return false
    return share.room > bytes + HEADROOM[kind] * share.maxBytes || share.refuse()
  }

  /** Processes of older releases make up the rest of the minimum, by their own votes. */
  minimum(): number {
    this.peers()
    return Math.max(1, this.node.minimum - this.older.length)
  }

  peers(): readonly Peer[] {
    const { joined } = this.node.view
    if (this.cachedPeers?.of !== joined) this.cachedPeers = { of: joined, peers: this.listPeers() }
    return this.cachedPeers.peers
  }

  mayHaveMissedOthers(): boolean {
    return this.joining.mayHaveMissedOthers
  }

  statusOf(id: string): Status {
    if (id === this.self) return 'up'
    const { node } = this
    const name = nameOf(id)
    const instanceId = node.state.instanceOf(name)
    if (instanceId !== undefined && !id.endsWith(instanceId)) return 'absent'
    if (node.membership.get(name) === undefined) {
      const former = this.provisional.get(name)?.peer.id
      const mayRun = former === id || (former && instanceOf(former) === UNKNOWN_INSTANCE)
      return mayRun ? 'unreachable' : 'absent'
    }
    if (node.membership.isStuck(name)) return 'stuck'
    const isKnown = instanceId !== undefined || instanceOf(id) !== UNKNOWN_INSTANCE
    return isKnown && node.canReach(name) ? 'up' : 'unreachable'
  }

  hasClaims(id: string): boolean {
    const member = this.node.membership.peers.find(({ name }) => name === nameOf(id))
    if (member !== undefined) return member.storeUse === StoreUse.peersWithClaims
    return this.provisional.get(nameOf(id))?.hasClaims === true
  }

  send(to: string, message: Message): void {
    this.mailbox.add(to, message)
  }

  announce(history: History | undefined): void {
    this.node.state.set(ANNOUNCEMENT, history)
  }

  announceMerged(lineage: number): void {
    this.node.state.set(MERGED, lineage)
  }

  mergedInto(id: string): number | undefined {
    const name = nameOf(id)
    const lineage = this.node.state.get(name, MERGED) ?? this.provisional.get(name)?.merged
    return typeof lineage === 'number' ? lineage : undefined
  }

  recovered(lost: readonly string[]): void {
    if (this.isUnused) return
    this.node.logger.warn(
      `A majority of the acceptors was lost (${listNames(lost.map(nameOf))}), so the other processes go on with what they know. A claim whose winner is gone too may be won again.`,
    )
  }

  /** A coordinator decides alone. */
  private get isUnused(): boolean {
    const { self, state, view } = this.node
    const storeOf = ({ name }: { readonly name: string }): unknown => state.get(name, STORE)
    return storeOf(self) === 'coordinator' && !view.joined.map(storeOf).includes('switching')
  }

  private noteEnded(name: string, instanceId: string): void {
    const { capabilities, membership, self } = this.node
    this.run((machine) => machine.onEnded(processId(name, instanceId)))
    // Gossip reaches an acceptor that the leaver cannot reach, so the bye has to as well.
    const acceptors = (this.machine.epochs.current?.acceptors ?? []).map(nameOf)
    const to = acceptors.filter((each) => each !== self.name && capabilities.has(each, 'epochs'))
    membership.passOn({ name, instanceId, to })
  }

  private tick(): void {
    if (!this.node.isClosed) this.run((machine) => machine.tick())
  }

  private relays(): string[] {
    const acceptors = this.machine.epochs.current?.acceptors ?? []
    return acceptors.filter((id) => id !== this.self && this.statusOf(id) === 'up').map(nameOf)
  }

  /** A member whose state has not arrived may be a process, so it is listed too. */
  private listPeers(): Peer[] {
    const { capabilities, view, state, membership, self } = this.node
    const joined = new Map(view.joined.map((each) => [each.name, each]))
    const others = membership.peers.map(({ name }) => name).sort()
    const names = [...new Set([...joined.keys(), ...others, self.name])]
    const hasEpochs = (name: string): boolean => !capabilities.lacks(name, 'epochs')
    this.older = names.filter((name) => joined.has(name) && !hasEpochs(name))
    const isListed = (name: string): boolean => hasEpochs(name) && !this.provisional.has(name)
    const listed = names.filter(isListed).map((name) => ({
      id: processId(name, state.instanceOf(name) ?? UNKNOWN_INSTANCE),
      host: membership.get(name)?.host ?? '',
      isReady: joined.has(name) && state.get(name, UNSURE) === undefined,
      isLeaving:
        (joined.get(name) ?? view.standingOf(name))?.isLeaving === true && !state.get(name, STAYS),
    }))
    return [...listed, ...Array.from(this.provisional.values(), ({ peer }) => peer)]
  }
}
