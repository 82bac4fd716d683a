import { anything, flag } from '../../common/shapes.ts'
import { every, oncePerTurn } from '../../common/timing.ts'
import type { Feature } from '../../node/feature.ts'
import { type HealthReason, listNames } from '../../node/health.ts'
import type { Joining } from '../../node/lifecycle/joining.ts'
import type { ClusterNode } from '../../node/node.ts'
import type { SharedWrites } from '../../node/shared-writes.ts'
import type { CancelTimer } from '../../runtime/runtime.ts'
import type { HolderClock } from '../store/holder-clock.ts'
import type { History } from './machine/epochs.ts'
import type { Growth, Host, Peer, Status } from './machine/host.ts'
import { Machine } from './machine/machine.ts'
import type { Message, SideReport } from './machine/messages.ts'
import { isHistory } from './machine/validate.ts'
import { Mailbox } from './mailbox.ts'
import { ProcessList } from './process-list.ts'
import {
  ANNOUNCEMENT,
  MERGED,
  nameOf,
  processId,
  SIDE,
  STAYS,
  STORE,
  UNKNOWN_INSTANCE,
} from './protocol.ts'

/**
 * The leader refuses claims of new keys once its log has this many keys, including those of
 * recently expired claims. Claims that are copied from other processes are limited only by memory.
 */
export const MAX_CLAIMS = 2_000_000
/**
 * The fraction of the memory budget for claims and leases that must stay free when an entry is
 * added, by kind of entry. A lease may use up the whole budget, so locks still work when no more
 * claims fit. A claim copied from another process may use more of the budget than a new claim, so
 * the other voting processes have room for every claim that their leader has decided.
 */
const HEADROOM: Readonly<Record<Growth, number>> = { claim: 1 / 16, copy: 1 / 32, lease: 0 }
const TICK_MS = 500
const BUSY_TICK_MS = 100

/**
 * Connects the node to the state machine that decides claims and leases by vote. That machine does
 * no I/O of its own.
 *
 * The driver passes messages, membership changes and ticks to the machine. Other classes pass their
 * inputs mostly through `call` and `run`. The driver is also the machine's `Host`: it provides the
 * clocks and the process list, and sends the machine's messages and announcements.
 */
export class Driver implements Feature, Host {
  readonly leaseMs: number
  readonly keepsMajority: boolean
  readonly processes: ProcessList
  /** This process's id. It is empty until the machine has been created. */
  self = ''
  private readonly node: ClusterNode
  private readonly joining: Joining
  private readonly holderClock: HolderClock
  private readonly mailbox: Mailbox
  private readonly flushSoon: () => void
  private started: Machine | undefined
  private cancelTicks: CancelTimer | undefined
  private cancelBusyTick: CancelTimer | undefined

  constructor(node: ClusterNode, joining: Joining, holderClock: HolderClock, writes: SharedWrites) {
    this.node = node
    this.joining = joining
    this.leaseMs = node.leaseMs
    this.keepsMajority = node.keepsMajority
    this.holderClock = holderClock
    this.processes = new ProcessList(node)
    this.mailbox = new Mailbox(node, writes, () => this.relays())
    this.flushSoon = oncePerTurn(node.clock, () => this.flush())
    node.memory.shares.leases.track(() => this.started?.bytes ?? 0)
  }

  /** The state machine. It is created on first use, because its id needs the node's name. */
  get machine(): Machine {
    if (this.started !== undefined) return this.started
    this.self = processId(this.node.self.name, this.node.instanceId)
    this.started = new Machine(this)
    return this.started
  }

  start(): void {
    const { clock } = this.node
    this.watchMessages()
    this.watchEpochs()
    this.watchMembers()
    this.watchDepartures()
    this.cancelTicks = every(clock, TICK_MS, () => this.tick())
  }

  /**
   * Gives the lease state machine an input. The resulting messages are sent at the end of this turn
   * of the event loop, together with those of other calls.
   */
  call<Result>(input: (machine: Machine) => Result): Result {
    const { machine } = this
    machine.wake()
    this.flushSoon()
    return input(machine)
  }

  /**
   * Gives the lease state machine an input, and sends the resulting messages at once. With `call`
   * they wait for the end of the event loop's turn, and the application may block before then.
   */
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

  /**
   * Sends the lease state machine's queued messages, and schedules an early tick if it has work
   * pending.
   */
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

  minimum(): number {
    return this.node.minimum
  }

  peers(): readonly Peer[] {
    return this.processes.peers
  }

  mayHaveMissedOthers(): boolean {
    return this.joining.mayHaveMissedOthers
  }

  hasGivenUpJoining(): boolean {
    return this.joining.hasTimedOut
  }

  unanswered(): ReturnType<Host['unanswered']> {
    return this.joining.search?.unanswered ?? { addresses: [], isComplete: true }
  }

  isSuspected(id: string): boolean {
    return this.processes.isSuspected(id)
  }

  announceSide(report: SideReport): void {
    this.node.state.set(SIDE, report)
  }

  reportOf(id: string): SideReport | undefined {
    return this.processes.reportOf(id)
  }

  statusOf(id: string): Status {
    return id === this.self ? 'up' : this.processes.statusOf(id)
  }

  hasClaims(id: string): boolean {
    return this.processes.hasClaims(id)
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
    return this.processes.mergedInto(id)
  }

  recovered(lost: readonly string[]): void {
    if (this.isUnused) return
    this.node.logger.warn(
      `A majority of the acceptors was lost (${listNames(lost.map(nameOf))}), so the other processes go on with what they know. A claim whose winner is gone too may be won again.`,
    )
  }

  /**
   * Whether claims and leases are stored in a coordinator, so that the peers' own records of claims
   * can be lost without a warning. False while any joined process reports that it is switching
   * between the peers and a coordinator.
   */
  private get isUnused(): boolean {
    const { self, state, view } = this.node
    const storeOf = ({ name }: { readonly name: string }): unknown => state.get(name, STORE)
    return storeOf(self) === 'coordinator' && !view.joined.map(storeOf).includes('switching')
  }

  private watchMessages(): void {
    this.mailbox.listen((from, messages) =>
      this.run((machine) => {
        for (const message of messages) machine.receive(from, message)
      }),
    )
  }

  /**
   * Watches the epoch histories that other processes announce, and passes each to the lease state
   * machine, including those announced before this call. An epoch is an agreed set of the processes
   * that vote on claims and leases.
   */
  private watchEpochs(): void {
    const { node } = this
    const announced = (member: string, _id: string, history: History | undefined): void => {
      if (member !== node.self.name && history) this.call((machine) => machine.learn(history))
    }
    node.state.watch(ANNOUNCEMENT, isHistory, announced)
    for (const { member, id, value } of node.state.list(ANNOUNCEMENT)) {
      if (isHistory(value)) announced(member, id, value)
    }
  }

  /**
   * Keeps the process list current, and lets the lease state machine react to changes in that list.
   */
  private watchMembers(): void {
    const { clock, state, view } = this.node
    const { processes } = this
    const reconsider = (): void => this.run((machine) => machine.reconsider())
    const reconsiderSoon = oncePerTurn(clock, reconsider)
    const listAgain = (): void => {
      processes.invalidate()
      reconsiderSoon()
    }
    view.watchProcesses(listAgain)
    state.watch(STAYS, flag, listAgain)
    state.watch(SIDE, anything, reconsiderSoon)
    view.changes.add(reconsider)
    view.provisional.began.add((name) => processes.beginProvisionalFailure(name))
    view.provisional.ended.add((name) => processes.endProvisionalFailure(name))
  }

  /**
   * Tells the state machine when gossip has removed a process for good, and when that process
   * itself confirms that it has ended.
   */
  private watchDepartures(): void {
    const { exits, goodbyes, state, view } = this.node
    view.provisional.confirmed.add((name, instanceId, how) => {
      // Ignore a report that a member has left if we do not know its instance id. Recorded under
      // the name alone, the report would also apply to the next process with that name.
      if (instanceId === undefined && how === 'left') return
      const id = processId(name, instanceId ?? UNKNOWN_INSTANCE)
      const isReplaced = (state.instanceOf(name) ?? instanceId) !== instanceId
      this.run((machine) => machine.onDeparture(id, how, isReplaced))
    })
    goodbyes.verdicts.add((name, instanceId, how) => {
      if (how === 'left' && instanceId !== undefined) this.noteEnded(name, instanceId)
    })
    exits.ended.add((name, instanceId, wasAwaited) => {
      // Normally the listener on `goodbyes.verdicts` reports that a process has ended. But that
      // event is not emitted if a restarted process took over the name while we waited for the old
      // process to exit. So report the exit from this listener too.
      if (wasAwaited) this.noteEnded(name, instanceId)
    })
  }

  private noteEnded(name: string, instanceId: string): void {
    const { membership, self, view } = this.node
    this.run((machine) => machine.onEnded(processId(name, instanceId)))
    // Forward the departed process's `bye` message, which confirms that it has ended, to the
    // acceptors (the processes that vote on leases). An acceptor that had no link to the process
    // has only heard from gossip that it left. That acceptor needs the confirmation to free the
    // process's leases before they expire.
    const acceptors = (this.machine.epochs.current?.acceptors ?? []).map(nameOf)
    const to = acceptors.filter((each) => each !== self.name && view.isProcess(each))
    membership.passOn({ name, instanceId, to })
  }

  private tick(): void {
    if (!this.node.isClosed) this.run((machine) => machine.tick())
  }

  /**
   * The names of the reachable acceptors (voting processes). They can forward our messages to a
   * process to which our own link is down.
   */
  private relays(): string[] {
    const acceptors = this.machine.epochs.current?.acceptors ?? []
    return acceptors.filter((id) => id !== this.self && this.statusOf(id) === 'up').map(nameOf)
  }
}
