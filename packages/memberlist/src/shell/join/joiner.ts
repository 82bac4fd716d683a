import { type CancelTimer, timeoutSignal, within } from '../../clock.ts'
import { MemberlistError } from '../../errors.ts'
import { limits } from '../../limits.ts'
import { follow } from '../../signals.ts'
import { endpointText, isWildcardHost } from '../../transport/address.ts'
import { localHosts } from '../../transport/advertise.ts'
import { abortedError } from '../../transport/errors.ts'
import { mapBounded } from '../../transport/resolve.ts'
import type { Endpoint } from '../../transport/transport.ts'
import type { MemberlistNode, RejoinRequest } from '../node.ts'
import {
  type AddressOptions,
  type JoinOptions,
  type JoinOutcome,
  type JoinResult,
  joinAll,
  joinFailed,
  resolveOne,
  summaryOf,
  type Target,
} from './join.ts'
import { type FormerMember, JoinRule } from './join-rule.ts'
import { Seeds, WATCHERS } from './seeds.ts'
import { shared } from './shared.ts'
import { STALL_MS, widening } from './widening.ts'

/** How long to wait for an address to answer. A closed port usually refuses at once. */
const ANSWER_MS = 1_000
/** How long `search` waits for its push/pulls with the members that have answered. */
const MERGE_MS = 2_000

/**
 * The longest time for which a member leaves a missing seed to the others. They may have joined
 * through another address, and then do not look for that seed at all.
 */
const MAX_SKIPPED_MS = 4_000

/** A load balancer that picks one of two members at random misses the other once in 2^16 joins. */
const BALANCER_TURNS = 16
const FOR_GOOD = Number.POSITIVE_INFINITY

interface Attempt {
  /**
   * Until this time, the resolved endpoints count as seeds, which are retried if their member fails
   * or leaves. If this is undefined, they do not become seeds.
   */
  readonly listedUntil: number | undefined
  readonly signals?: readonly (AbortSignal | undefined)[]
  readonly lookUp: (signal: AbortSignal) => Promise<JoinOutcome[]>[]
  /** Joins one target. Resolves with false if there is no member to join. */
  readonly reach: (target: Target, signal: AbortSignal) => Promise<boolean>
}

/**
 * Runs the application's joins. It also runs the retries that the engine requests while this member
 * is alone or other members are missing. If the application did not ask for a join, `JoinRule`
 * decides whether it is safe.
 *
 * Attempts overlap, so that a silent address does not delay the retries of other addresses. A retry
 * reuses a lookup or exchange that is still running, so they do not pile up for a slow address.
 */
export class Joiner {
  readonly seeds: Seeds
  private readonly node: MemberlistNode
  private readonly addressOptions: AddressOptions
  private readonly closing = new AbortController()
  private readonly underWay = new Set<Promise<unknown>>()
  /** The DNS lookups that retries have in progress, by address. */
  private readonly resolving = new Map<string, Promise<JoinOutcome[]>>()
  /** The DNS lookups that the toolkit's discovery has in progress, by address. */
  private readonly discovering = new Map<string, Promise<JoinOutcome[]>>()
  /** The push/pulls in progress that a retry can reuse, by endpoint. */
  private readonly reaching = new Map<string, Promise<boolean>>()
  /**
   * Each running attempt has a listener here, which is called when any attempt reaches a member.
   */
  private readonly listeners = new Map<object, (reached: JoinOutcome) => void>()
  private readonly rule: JoinRule
  private cancelPlan: CancelTimer | undefined
  private cancelWatch: CancelTimer | undefined
  /** For how long we have left the missing seeds to the other members. */
  private skippedMs = 0
  /** The summary of the last reported result. The event `joined` is emitted only if it changes. */
  private lastSummary = ''

  constructor(node: MemberlistNode, addressOptions: AddressOptions) {
    this.node = node
    this.addressOptions = addressOptions
    this.seeds = new Seeds(node, () => this.watchSeeds())
    this.rule = new JoinRule(node, this.seeds)
    node.rejoin = (request) => void this.rejoin(request)
  }

  /** @param isAsked true if the application gave the addresses, false if discovery found them */
  async join(
    addresses: readonly string[],
    options: JoinOptions,
    isAsked = true,
  ): Promise<JoinResult> {
    const { node, rule, seeds } = this
    const { signal, timeoutMs } = options
    if (signal?.aborted) throw abortedError(signal, 'Joining')
    const isRetried = options.retry ?? this.node.prepared.settings.reconnectIntervalMs > 0
    if (isRetried) this.node.engine.remember(addresses)
    const timeout = timeoutMs === undefined ? undefined : timeoutSignal(this.node.clock, timeoutMs)
    if (isAsked) for (const address of addresses) seeds.list(address, FOR_GOOD)
    const unchecked: Promise<boolean>[] = []
    const joinsEnded = () => within(node.clock, ANSWER_MS, Promise.allSettled(unchecked), true)
    let lookups: Promise<JoinOutcome[]>[] = []
    const attempt = this.attempt(addresses, {
      listedUntil: isRetried ? FOR_GOOD : undefined,
      signals: [signal, timeout],
      lookUp: (signal) => (lookups = this.resolveEach(addresses, signal, new Map())),
      reach: async (target, signal) => {
        // The join rule is stricter with an address that we only saved before a restart. It may turn
        // out to be one of the configured join addresses too, so wait until those are resolved.
        if (seeds.isOnlySaved(target)) await Promise.all(lookups)
        const isTrusted = isAsked ? !seeds.isOnlySaved(target) : rule.trusts(target)
        if (isAsked && isTrusted) seeds.readmit(target.resolved)
        if (!isTrusted && !(await rule.allows(target, signal, joinsEnded))) {
          if (rule.ignores(target)) return false
          throw leaving(target)
        }
        const exchange = this.joinOther(target.resolved, signal)
        if (isTrusted) unchecked.push(exchange)
        void shared(this.reaching, keyOf(target.resolved), () => exchange).catch(() => undefined)
        return await exchange
      },
    })
    if (isRetried) this.planRetry(attempt)
    const result = await attempt
    const isClosed = this.closing.signal.aborted
    if (isRetried) this.lastSummary = summaryOf(result)
    if (result.joined > 0) {
      await this.node.checkName(result.outcomes)
      return result
    }
    if (isClosed) {
      throw new MemberlistError('ERR_CLOSED', 'The member left or was shut down while it joined.')
    }
    if (signal?.aborted) throw abortedError(signal, 'Joining')
    // No other member was reached. That is no error if one of the addresses is our own, since we
    // may be the first member to start.
    if (result.outcomes.some(({ local }) => local)) return result
    throw joinFailed(result)
  }

  async resolve(
    addresses: readonly string[],
    signal: AbortSignal = this.closing.signal,
  ): Promise<JoinOutcome[]> {
    const lookUp = (address: string) => resolveOne(this.addressOptions, address, signal)
    const found = (await mapBounded(limits.joinConcurrency, addresses, lookUp)).flat()
    await this.chooseOwnAddress(found)
    return found
  }

  /**
   * Resolves each address separately. The first result waits up to `STALL_MS` for the others,
   * because this member chooses its advertised address only once, and prefers one that is listed.
   * @param running the lookups in progress that this call may reuse
   */
  resolveEach(
    addresses: readonly string[],
    signal: AbortSignal = this.closing.signal,
    running = this.discovering,
  ): Promise<JoinOutcome[]>[] {
    const { clock } = this.node
    const run = widening(clock)
    const lookUp = (address: string): Promise<JoinOutcome[]> =>
      shared(running, address, () => run(() => resolveOne(this.addressOptions, address, signal)))
    const found: JoinOutcome[][] = []
    const lookups = addresses.map(async (address, index) => (found[index] = await lookUp(address)))
    const considered = Promise.race(lookups).then(async () => {
      await within(clock, STALL_MS, Promise.all(lookups), true)
      const early = new Set(found)
      await this.chooseOwnAddress(found.flat())
      return early
    })
    return lookups.map(async (lookup) => {
      const [targets, early] = await Promise.all([lookup, considered])
      if (!early.has(targets)) await this.chooseOwnAddress(targets)
      return targets
    })
  }

  /**
   * Registers the endpoints as seeds (resolved join addresses) for `durationMs`. We try to rejoin a
   * seed if its member fails or leaves.
   */
  addSeeds(found: readonly JoinOutcome[], durationMs: number): void {
    if (!this.node.isClosed) this.seeds.add(found, this.node.clock.now() + durationMs)
  }

  /**
   * See `MemberlistInternals.search`. A search reuses no running attempt, because that attempt may have
   * begun before the peer restarted.
   */
  async search(doubted: readonly FormerMember[], answerMs = ANSWER_MS): Promise<void> {
    const { node, rule, seeds } = this
    const ending = new AbortController()
    const { signal } = ending
    const unfollow = follow(ending, [this.closing.signal])
    const merges: Promise<boolean>[] = []
    const merge = (to: Endpoint): Promise<boolean> => {
      const exchange = node.exchanges.pushPull(to, 'join', signal)
      merges.push(exchange)
      return exchange
    }
    const reconnect = (member: FormerMember): Promise<boolean> =>
      rule
        .allowsAddressOf(member, signal)
        .then((isOurs) => isOurs && merge(member))
        .catch(() => false)
    const run = widening(node.clock)
    const addresses = seeds.joinAddresses()
    const attempts = Promise.all([
      this.attempt(addresses, {
        listedUntil: undefined,
        signals: [signal],
        lookUp: () => addresses.map((address) => this.resolve([address], signal)),
        reach: async (target) =>
          rule.trusts(target)
            ? await this.joinOther(target.resolved, signal)
            : (await rule.allows(target, signal)) && (await merge(target.resolved)),
      }),
      ...[...doubted, ...seeds.departed()].map((member) => run(() => reconnect(member))),
    ])
    await within(node.clock, answerMs, attempts, true)
    await within(node.clock, MERGE_MS, Promise.allSettled(merges), true)
    ending.abort()
    unfollow()
  }

  /** See `MemberlistInternals.reconnect`. */
  async reconnect(member: FormerMember, timeoutMs: number): Promise<boolean> {
    const { clock, exchanges } = this.node
    const isOurs = await this.rule.allowsAddressOf(member, timeoutSignal(clock, timeoutMs))
    return isOurs && (await exchanges.pushPull(member, 'join', timeoutSignal(clock, timeoutMs)))
  }

  /**
   * Waits for the running join attempts, then closes. The peers of those attempts may already know
   * this member, and must learn that it is leaving.
   */
  async finish(timeoutMs: number): Promise<void> {
    this.node.rejoin = () => undefined
    await within(this.node.clock, timeoutMs, Promise.allSettled(this.underWay), true)
    this.close()
  }

  get isUnderWay(): boolean {
    return this.underWay.size > 0
  }

  close(): void {
    this.closing.abort()
    this.cancelPlan?.()
    this.cancelWatch?.()
  }

  /**
   * Joins the member at the endpoint, and resolves with false if only this member answers. Meeting
   * ourselves at an address that is not ours proves nothing, because it may be a load balancer whose
   * next connection goes to another member.
   */
  private async joinOther(to: Endpoint, signal: AbortSignal): Promise<boolean> {
    const { exchanges, transport } = this.node
    for (let turn = 0; turn < BALANCER_TURNS; turn++) {
      if (await exchanges.pushPull(to, 'join', signal)) return true
      const { host, port } = transport.local
      const isOwnHost = isWildcardHost(host) ? localHosts()(to.host) : to.host === host
      if (isOwnHost && to.port === port) break
    }
    return false
  }

  private chooseOwnAddress(found: readonly JoinOutcome[]): Promise<void> {
    return this.node.ownAddress.choose(found.flatMap(({ resolved }) => resolved?.host ?? []))
  }

  private async attempt(
    addresses: readonly string[],
    { listedUntil, signals = [], lookUp, reach }: Attempt,
  ): Promise<JoinResult> {
    const { clock, engine } = this.node
    const ending = new AbortController()
    const { signal } = ending
    const unfollow = follow(ending, [this.closing.signal, ...signals])
    const lookups = lookUp(signal).map(async (lookup) => {
      const found = await lookup
      if (listedUntil !== undefined && !this.node.isClosed) this.seeds.add(found, listedUntil)
      return found
    })
    const attempt = joinAll(addresses, lookups, {
      clock,
      signal,
      // Skip our own address, which a list of join addresses often contains.
      reach: async (target) =>
        keyOf(target.resolved) !== keyOf(engine.self.record) && (await reach(target, signal)),
      reached: (outcome) => {
        for (const listener of this.listeners.values()) listener(outcome)
      },
      listen: (listener) => {
        this.listeners.set(ending, (outcome) => {
          if (addresses.includes(outcome.address)) listener(outcome)
        })
      },
      ended: () => {
        this.listeners.delete(ending)
        unfollow()
      },
    })
    this.underWay.add(attempt)
    try {
      return await attempt
    } finally {
      this.underWay.delete(attempt)
    }
  }

  /** Joins the addresses again. As in the first join, both sides call their `merge` delegate. */
  private retry(
    addresses: readonly string[],
    listedUntil: number,
    isWanted: (to: Endpoint) => boolean,
  ): Promise<JoinResult> {
    const { signal } = this.closing
    const run = widening(this.node.clock)
    const join = async (target: Target): Promise<boolean> =>
      (await this.rule.allows(target, signal)) &&
      (await this.node.exchanges.pushPull(target.resolved, 'join', signal))
    return this.attempt(addresses, {
      listedUntil,
      lookUp: () =>
        addresses.map((address) =>
          shared(this.resolving, address, () => run(() => this.resolve([address]))),
        ),
      reach: async (target) =>
        isWanted(target.resolved) &&
        (await shared(this.reaching, keyOf(target.resolved), () => join(target))),
    })
  }

  private async rejoin({ addresses, isAlone }: RejoinRequest): Promise<void> {
    const { clock, engine } = this.node
    if (this.reaching.size >= limits.joinAttempts) {
      engine.joinTried(clock.now())
      return
    }
    // Unless this member is alone, skip the endpoints that already have a live member.
    const attempt = this.retry(
      addresses,
      FOR_GOOD,
      (to) => isAlone || !engine.isAliveAt(to.host, to.port),
    )
    this.planRetry(attempt)
    const result = await attempt
    if (isAlone && !this.closing.signal.aborted) this.emitIfChanged(result)
  }

  /**
   * Tells the engine when this attempt has finished, or has run for `STALL_MS`, whichever comes
   * first. The engine then schedules a retry if this member is still alone. Only the latest attempt
   * is reported.
   */
  private planRetry(attempt: Promise<JoinResult>): void {
    const { clock, engine } = this.node
    const plan = (isStalled: boolean): void => {
      cancel()
      if (this.cancelPlan !== cancel || this.closing.signal.aborted) return
      this.cancelPlan = undefined
      engine.joinTried(clock.now(), isStalled)
    }
    const cancel = clock.after(STALL_MS, () => plan(true))
    this.cancelPlan?.()
    this.cancelPlan = cancel
    void attempt.then(() => plan(false))
  }

  /**
   * Schedules the next attempt to join the seeds (resolved join addresses) whose member has failed
   * or left and is expected to restart.
   */
  private watchSeeds(): void {
    const { clock, prepared } = this.node
    const intervalMs = Math.min(this.seeds.intervalMs, prepared.settings.reconnectIntervalMs)
    if (this.cancelWatch !== undefined || intervalMs === 0 || this.closing.signal.aborted) return
    this.cancelWatch = clock.after(intervalMs, () => this.tryAwaitedSeeds(intervalMs))
  }

  private tryAwaitedSeeds(intervalMs: number): void {
    const { node, seeds } = this
    const { alive } = node.engine.statistics().members
    this.skippedMs += intervalMs
    // In a larger cluster, hundreds of members would join the seed before gossip reports its return.
    const isOverdue = this.skippedMs >= MAX_SKIPPED_MS && alive <= limits.toldDirectly
    if (node.randomInt(Math.max(1, alive)) < WATCHERS || isOverdue) {
      this.skippedMs = 0
      const { addresses, includes } = seeds.nextTurn()
      void this.retry(addresses, node.clock.now(), includes)
    }
    this.cancelWatch = undefined
    if (seeds.hasAwaited) this.watchSeeds()
  }

  private emitIfChanged(result: JoinResult): void {
    const summary = summaryOf(result)
    if (summary !== this.lastSummary) this.node.events.emit({ type: 'joined', result })
    this.lastSummary = summary
  }
}

function leaving({ address }: Target): MemberlistError {
  return new MemberlistError('ERR_UNREACHABLE', `The member at ${address} is leaving.`)
}

function keyOf({ host, port }: Endpoint): string {
  return endpointText(host, port)
}
