import { text } from '../../common/shapes.ts'
import { every, oncePerTurn } from '../../common/timing.ts'
import type { Joining } from '../../node/lifecycle/joining.ts'
import type { ClusterNode } from '../../node/node.ts'
import {
  announcesPeers,
  coordinatorUse,
  type PlainMember,
  StoreUse,
} from '../../runtime/member/messages.ts'
import type { CancelTimer } from '../../runtime/runtime.ts'
import { reachesMinimum, type StoreAgreement } from '../identity/store-agreement.ts'
import type { PeerStore } from '../peers/peer-store.ts'
import { MISSED_CLAIMS, STORE, usesPeers } from '../peers/protocol.ts'
import type { LeaseStore } from '../store/lease-store.ts'
import { ClaimCopier } from './claim-copier.ts'
import { type Facts, STATES, SwitchMachine } from './machine.ts'
import type { Reservations } from './reservations.ts'

const TICK_MS = 500
const UNRECORDED =
  'This process could not tell the coordinator that others run without it. If you use this coordinator again later, stop all processes first.'

export interface SwitchParts {
  readonly node: ClusterNode
  readonly joining: Joining
  readonly peers: PeerStore
  readonly coordinator: LeaseStore
  readonly agreement: StoreAgreement | undefined
  readonly reservations: Reservations
}

/**
 * Runs the `SwitchMachine`. It gathers the machine's inputs, and reports the resulting state to the
 * other processes and to the coordinator's record.
 */
export class StoreSwitch {
  readonly machine: SwitchMachine
  readonly stop: CancelTimer
  private readonly parts: SwitchParts
  private readonly copier: ClaimCopier

  constructor(parts: SwitchParts) {
    const { clock, membership, state, view, leaseMs, minimum, keepsMajority } = parts.node
    const stepSoon = oncePerTurn(clock, () => this.step())
    this.parts = parts
    this.machine = new SwitchMachine(leaseMs + TICK_MS)
    this.copier = new ClaimCopier(clock, parts.peers, parts.coordinator, stepSoon)
    this.stop = every(clock, TICK_MS, () => this.step())
    view.changes.add(() => this.step())
    state.watch(STORE, text, stepSoon)
    // Update the state machine as soon as gossip shows a process with no coordinator configured,
    // instead of waiting for `view.changes`. If our event loop was blocked, that process may have
    // come and gone before that event fires. We would then miss the process, although its lease may
    // still be valid.
    membership.present.add(({ storeUse }) => {
      if (announcesPeers(storeUse)) this.step()
    })
    // A process with no coordinator configured may be returning from a network split. If we decided
    // claims at the coordinator alone meanwhile, the peers have no record of them. That process
    // could then win them again, so tell it that it has missed claims. With `minimum: 1`, each side
    // of a split goes on, so skip this.
    membership.on('join', ({ member: { name } }) => {
      if (!this.machine.hasDecidedAlone || (minimum === 1 && !keepsMajority)) return
      const { storeUse } = membership.peers.find((each) => each.name === name) ?? {}
      if (announcesPeers(storeUse)) state.set(MISSED_CLAIMS + name, true)
    })
    membership.absent.add((name) => state.set(MISSED_CLAIMS + name, undefined))
  }

  get asksPeers(): boolean {
    return this.machine.asksPeers(this.parts.node.clock.now(), this.facts(false))
  }

  /**
   * Whether this process can win claims and leases before it has joined, because the coordinator's
   * record says that every process uses the coordinator.
   */
  get needsNoPeers(): boolean {
    return this.mark === true && !this.asksPeers
  }

  /**
   * Gossips how this process uses the stores. Processes with no coordinator configured wait until
   * this process gossips `harmless` (the peers know all its leases), or until its leases have
   * expired.
   */
  announce(): void {
    const { node, coordinator } = this.parts
    const isHarmless = this.machine.state === 'registered'
    const storeUse = isHarmless ? StoreUse.harmless : coordinatorUse(coordinator.leaseMs)
    node.membership.announceStore({ storeUse })
  }

  /**
   * Sets or clears `isEstablished` in the coordinator's record. Never rejects.
   *
   * The flag lets a new process win claims and leases before it has met any member. That is only
   * safe if every process uses the coordinator. So a process must know every member before it sets
   * the flag, and clears it on seeing a member with no coordinator configured.
   */
  async updateMark(): Promise<void> {
    const { node, agreement, joining } = this.parts
    if (this.hasVoter || this.leavesToVoter) return await agreement?.setEstablished(false)
    const hasLooked = node.phase === 'ready' && joining.looksForOthers && !joining.isUnsure
    const knowsAll = hasLooked && node.view.unknown.length === 0
    if (knowsAll && !this.asksPeers) await agreement?.setEstablished(true)
  }

  /**
   * Warns at shutdown if `isEstablished` should have been cleared in the coordinator's record, but
   * may still be set. Processes with no coordinator configured cannot clear the flag, so this
   * process may have been the last one that could.
   */
  warnIfStillMarked(): void {
    const { agreement, node } = this.parts
    if (!node.isStarted || agreement === undefined || this.mark === false) return
    if (this.hasVoter || this.leavesToVoter) node.leaving.warn(UNRECORDED)
  }

  private step(): void {
    const { machine } = this
    const { node, peers, reservations } = this.parts
    if (node.isClosed) return
    // During startup, update the state machine so that it remembers having seen a process with no
    // coordinator configured, but announce nothing yet.
    if (!node.isStarted) return void machine.step(node.clock.now(), this.facts(false))
    const wasRegistered = machine.state === 'registered'
    this.copier.advance()
    // The user must be warned if crashed acceptors may have had the only copy of some claims (see
    // "Recovery" in docs/internals/leases.md). That warning normally comes when the peers choose
    // new acceptors. After a switch to the coordinator, they may never do so. So check for lost
    // claims when `step` returns true, which means that the departed processes' leases have
    // expired.
    if (machine.step(node.clock.now(), this.facts(reservations.areComplete)))
      peers.warnOfLostClaims()
    const { asksPeers, reports } = STATES[machine.state]
    if (wasRegistered !== (machine.state === 'registered')) this.announce()
    node.state.set(STORE, reports)
    if (!asksPeers) reservations.releaseAll()
    void this.updateMark()
  }

  /**
   * Gathers the inputs of the state machine.
   * @param isRegistered whether the peers know all of this process's leases. Computing that visits
   * every lease. `asksPeers` does not depend on it, so callers that only need `asksPeers` pass
   * false.
   */
  private facts(isRegistered: boolean): Facts {
    const { node, peers } = this.parts
    const othersSwitch = othersWith(node, (store) => store !== 'coordinator').length > 0
    return {
      hasVoter: othersSwitch ? this.hasVoter : this.gossipShowsVoter,
      isRegistered,
      hasProvisionalFailure: node.view.provisional.size > 0,
      hasOrphanedLease: node.isStarted && peers.hasOrphanedLease,
      hasUncopiedClaims: this.copier.isBehind,
      othersSwitch,
      isMarked: this.mark === true,
      isCutOff:
        this.mark === false && (!reachesMinimum(node) || (node.isStarted && peers.isInMinority)),
      isReady: node.phase === 'ready',
    }
  }

  /**
   * Whether the coordinator's record says that every process uses the coordinator. Undefined until
   * the record has been read.
   */
  private get mark(): boolean | undefined {
    return this.parts.agreement?.record?.isEstablished
  }

  private get hasVoter(): boolean {
    return this.gossipShowsVoter || othersWith(this.parts.node, usesPeers).length > 0
  }

  /**
   * Whether gossip shows a process with no coordinator configured. The member state alone would
   * miss such a process if no link reaches it.
   */
  private get gossipShowsVoter(): boolean {
    return this.parts.node.membership.peers.some(({ storeUse }) => announcesPeers(storeUse))
  }

  /**
   * Whether this process is leaving, and may be the last one that has the coordinator configured.
   * False if no other process stays. A member that has not announced its store yet is assumed to
   * have no coordinator configured.
   */
  private get leavesToVoter(): boolean {
    const { membership, state, view, phase } = this.parts.node
    if (phase !== 'leaving') return false
    const successors = new Set(view.successors())
    const staying = membership.peers.filter(({ name }) => successors.has(name))
    const isUser = ({ name, storeUse }: PlainMember): boolean =>
      storeUse >= StoreUse.coordinator || !usesPeers(state.get(name, STORE))
    const mayBeVoter = ({ name }: PlainMember): boolean =>
      state.instanceOf(name) === undefined || state.get(name, STORE) === 'peers'
    return staying.some(mayBeVoter) && !staying.some(isUser)
  }
}

/** Returns the names of the other joined processes whose announced store passes the given test. */
export function othersWith(node: ClusterNode, matches: (store: unknown) => boolean): string[] {
  const { view, state } = node
  const isKnown = (name: string): boolean =>
    name !== node.self.name && state.instanceOf(name) !== undefined
  return view.joined
    .map(({ name }) => name)
    .filter((name) => isKnown(name) && matches(state.get(name, STORE)))
}
