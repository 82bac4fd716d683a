import { sleep, within } from '../../common/timing.ts'
import type { Discovery } from '../../discovery/discovery.ts'
import { Search } from '../../discovery/search.ts'
import type { Feature } from '../feature.ts'
import { type HealthReason, listNames } from '../health.ts'
import { type Process, UNSURE } from '../members/view.ts'
import type { ClusterNode } from '../node.ts'

/** `joinCluster` resolves within five seconds, even if the process is still joining then. */
const RESOLVE_MS = 4_500
/** A process that can work without the others waits until nothing has come from them for this long. */
const QUIET_MS = 600
const FAST_POLL_MS = 10
const SLOW_POLL_MS = 100
const LATE_TIMER_MS = 1_000
/** A copy of the others' state that has not grown for this long has stalled. */
const STALLED_MS = 5_000
/** New writes look like progress too, so the extra time for a copy has a limit. */
const LONGEST_EXTENSION_MS = 300_000
/** The timeout of a call stands still for at most this long. Becoming sure takes about 6 s. */
const LONGEST_HOLD_MS = 8_000

/**
 * Decides when a process has joined. Not knowing is not being alone: it must have met the others and
 * have their state, or have evidence that nobody was there before it.
 *
 * Refused connections are such evidence, but a firewall or a proxy that is down gives it too. So a
 * process that joins by them is unsure, and decides nothing, until they have outlasted a short outage.
 */
export class Joining implements Feature {
  /** Whether `join` has resolved. The process may still be joining. */
  hasResolved = false
  /** When it stopped joining, and was no longer unsure. */
  endedAt: number | undefined
  /** It stopped because `bootstrapTimeoutMs` was over, or while addresses still refused. */
  mayHaveMissedOthers = false
  /** False with `join: []`, where being alone is no sign that nobody else runs. */
  looksForOthers = false
  search: Search | undefined
  private readonly node: ClusterNode
  private readonly createdAt: number
  private readonly copies: { readonly measure: () => number | undefined; size: number }[] = []
  private progressAt = Number.NEGATIVE_INFINITY
  /** What remains of `bootstrapTimeoutMs`. */
  private leftMs = 0
  private sourceNames = ''
  /** The process went on without evidence, and has found none since. */
  private isUnconfirmed = false
  private unsureAt: number | undefined
  private needsNoPeers = (): boolean => false

  constructor(node: ClusterNode) {
    this.node = node
    this.createdAt = node.clock.now()
  }

  /**
   * Starts the search. Resolves when the process has joined, or when it goes on in the background.
   * @param completeSource gives the coordinator's source once its record says that every process
   * uses it. The process can then decide on its jobs before it has joined.
   * @throws HearsayError ERR_NAME_TAKEN
   */
  async join(
    sources: readonly Discovery[],
    bootstrapTimeoutMs: number,
    completeSource: () => Discovery | undefined = () => undefined,
  ): Promise<void> {
    const { node } = this
    const { clock, logger, membership } = node
    if (node.phase !== 'joining') return
    const search = new Search(
      {
        clock,
        logger,
        self: () => membership.self,
        members: () => membership.members,
        isJoining: () => node.phase === 'joining' || this.isUnsure,
        completeSource,
        join: (addresses) => membership.join(addresses),
        changed: () => node.updateHealth(),
      },
      sources,
    )
    this.search = search
    this.needsNoPeers = () => completeSource() !== undefined
    this.looksForOthers = sources.length > 0
    this.sourceNames = sources.map(({ description }) => description).join(' and ')
    // A slow start leaves at least half of the time for meeting the others.
    const waitMs = Math.max(RESOLVE_MS / 2, this.createdAt + RESOLVE_MS - clock.now())
    const resolveAt = clock.now() + waitMs
    this.leftMs = bootstrapTimeoutMs
    const quiet = this.untilQuiet()
    const firstRound = Promise.race([search.start(), quiet])
    await this.wait(Math.min(waitMs / 2, bootstrapTimeoutMs), firstRound)
    const joined = this.untilJoined(resolveAt)
    await within(clock, resolveAt - clock.now(), Promise.race([joined, quiet]))
    this.hasResolved = true
    node.changed.notify()
  }

  /**
   * The process is joining until it has this copy of the others' state, beyond the timeout while the
   * copy grows. A deploy takes readiness as the sign that it may stop those that have the original.
   * @param measure gives the size so far, or undefined once the copy is complete
   */
  waitForCopy(measure: () => number | undefined): void {
    this.copies.push({ measure, size: 0 })
  }

  /** Whether the process has joined, but a short outage may be hiding older ones from it. */
  get isUnsure(): boolean {
    return this.unsureAt !== undefined && this.endedAt === undefined
  }

  /** How long being unsure has held up a call that was made then. Its timeout does not count that. */
  heldMs(calledAt: number): number {
    const { unsureAt } = this
    if (unsureAt === undefined || this.needsNoPeers()) return 0
    const until = Math.min(this.endedAt ?? this.node.clock.now(), unsureAt + LONGEST_HOLD_MS)
    return Math.max(0, until - Math.max(calledAt, unsureAt))
  }

  /** Whether the process went on after the timeout although discovery shows that it is not alone. */
  get isShutOut(): boolean {
    return (
      this.isUnconfirmed &&
      this.search?.hasFoundOthers === true &&
      this.node.membership.peers.length === 0
    )
  }

  reasons(): HealthReason[] {
    const { node } = this
    const reasons: HealthReason[] = [...(this.search?.reasons() ?? [])]
    this.isUnconfirmed &&= !this.hasEvidence()
    if (node.phase === 'joining') {
      reasons.push({ code: 'joining', message: `This process is joining. ${this.obstacle()}` })
    } else if (this.isUnconfirmed) {
      const message = `This process went on without having met the others. ${this.obstacle()}`
      reasons.push({ code: 'bootstrap-timeout', message })
    }
    if (node.phase === 'ready' && !node.view.hasMinimum) {
      const message = `${node.view.active.length} of the ${node.minimum} processes that \`minimum\` asks for are present, so nothing is owned, claimed or run. Start more, or check the network.`
      reasons.push({ code: 'below-minimum', message })
    }
    return reasons
  }

  async stop(): Promise<void> {
    await this.search?.stop()
  }

  exit(): undefined {
    void this.stop()
  }

  /** Polls are counted instead of time, so that a blocked event loop does not use the wait up. */
  private async untilQuiet(): Promise<void> {
    const { node, needsNoPeers } = this
    let [quietMs, most] = [0, 0]
    while (!this.hasResolved && !node.isClosed && !(quietMs >= QUIET_MS && needsNoPeers())) {
      await sleep(node.clock, SLOW_POLL_MS)
      const { peers } = node.membership
      const known = peers.length + peers.filter(({ name }) => node.state.instanceOf(name)).length
      const arrived = this.copies.reduce((sum, { measure }) => sum + (measure() ?? 0), known)
      quietMs = arrived > most ? 0 : quietMs + SLOW_POLL_MS
      most = Math.max(most, arrived)
    }
  }

  private async untilJoined(resolveAt: number): Promise<void> {
    const { node } = this
    await this.poll(() => node.phase !== 'joining' || this.isComplete(), resolveAt)
    const isUnsure = node.phase === 'joining' && !this.mayHaveMissedOthers && !this.isSure()
    if (isUnsure) void this.untilSure(resolveAt)
    else this.end()
    node.becomeReady()
  }

  private async untilSure(resolveAt: number): Promise<void> {
    const { node } = this
    this.unsureAt = node.clock.now()
    node.state.set(UNSURE, true)
    await this.poll(() => node.isClosed || this.isSure(), resolveAt)
    this.end()
    if (!node.isClosed) node.state.set(UNSURE, undefined)
  }

  private end(): void {
    this.mayHaveMissedOthers ||= !this.hasMetSure() && this.search?.isRefused === true
    this.endedAt = this.node.clock.now()
  }

  /** Waits for the condition, or until `bootstrapTimeoutMs` is over. */
  private async poll(isDone: () => boolean, fastUntil: number): Promise<void> {
    const { node } = this
    while (!isDone()) {
      if (this.leftMs + (this.isCopying() ? LONGEST_EXTENSION_MS : 0) <= 0) {
        this.mayHaveMissedOthers = true
        this.isUnconfirmed = true
        const isAlone = node.view.joined.every(({ name }) => name === node.self.name)
        const outcome = isAlone ? 'goes on alone' : 'goes on with what it has'
        node.logger.warn(
          `Joining did not finish within bootstrapTimeoutMs, so this process ${outcome}. ${this.obstacle()}`,
        )
        return
      }
      await this.wait(node.clock.now() < fastUntil ? FAST_POLL_MS : SLOW_POLL_MS)
    }
  }

  /** A process that was paused or blocked could not look for the others, so that time is not counted. */
  private async wait(timeoutMs: number, event?: Promise<unknown>): Promise<void> {
    const { clock } = this.node
    const since = clock.now()
    await (event === undefined ? sleep(clock, timeoutMs) : within(clock, timeoutMs, event))
    this.leftMs -= Math.min(clock.now() - since, timeoutMs + LATE_TIMER_MS)
  }

  private isCopying(): boolean {
    const now = this.node.clock.now()
    for (const copy of this.copies) {
      const size = copy.measure() ?? 0
      if (size > copy.size) this.progressAt = now
      copy.size = Math.max(size, copy.size)
    }
    return now < this.progressAt + STALLED_MS
  }

  private isComplete(): boolean {
    const { node } = this
    // Nothing is copied from a stuck process, so the claims would be lost if no other has them.
    if (node.view.joined.length > 0 && node.view.active.length === 0) return false
    if (!this.hasEvidence() || !this.hasStates()) return false
    return this.copies.every(({ measure }) => measure() === undefined)
  }

  private hasStates(): boolean {
    const { node } = this
    return node.membership.peers.every(
      ({ name, isStuck }) => isStuck || this.isKnown(name) || node.isLost(name),
    )
  }

  /** Meeting an agent, or a process that is joining too, does not show that nobody else is there. */
  private hasEvidence(): boolean {
    return this.met.length > 0 || this.hasMetAll()
  }

  /** One sure process makes all sure that meet it. If there is none, the oldest has to find out. */
  private isSure(): boolean {
    const { view, self } = this.node
    if (!this.hasStates()) return false
    if (this.hasMetSure()) return true
    const isOldest = (view.active.at(0) ?? self).name === self.name
    return isOldest && this.hasMetAll() && this.search?.hasOutlastedOutage === true
  }

  private hasMetSure(): boolean {
    return this.met.some(({ name }) => this.node.state.get(name, UNSURE) === undefined)
  }

  private hasMetAll(): boolean {
    const { view, membership } = this.node
    if (view.provisional.size > 0 || this.search?.isExhaustive !== true) return false
    return membership.peers.every(({ name }) => this.isKnown(name))
  }

  /** The other processes that have joined, and whose state has arrived. */
  private get met(): readonly Process[] {
    const { view, self } = this.node
    return view.joined.filter(({ name }) => name !== self.name && this.isKnown(name))
  }

  private isKnown(name: string): boolean {
    return this.node.state.instanceOf(name) !== undefined
  }

  private obstacle(): string {
    if (this.search?.nameHolder !== undefined) return 'Another process has its name.'
    const { unknown } = this.node.view
    if (unknown.length > 0) {
      return `The state of ${listNames(unknown)} has not arrived; check that the link port is open.`
    }
    return this.hasEvidence() && !this.isUnsure
      ? 'It is still copying the state of the others.'
      : `Discovery has neither found the others nor shown that it is the first; check ${this.sourceNames}.`
  }
}
