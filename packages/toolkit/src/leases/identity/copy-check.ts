import { RESERVED } from '../../common/checks.ts'
import { text, where } from '../../common/shapes.ts'
import { within } from '../../common/timing.ts'
import type { ClusterNode } from '../../node/node.ts'
import { attempt } from '../store/attempt.ts'
import type { LeaseStore } from '../store/lease-store.ts'

/**
 * The request that asks another process to claim a test key at its own store, to find out whether
 * both processes use the same store. The name is part of the wire format.
 */
const TRIAL = `${RESERVED}store-trial`
const TRIAL_TTL_MS = 60_000
const ANSWER_MS = 8_000
const MAX_ASKED = 3
/**
 * The longest that this process delays its first claim or lease while it waits for another process
 * to answer the store check. That process may be busy or unreachable.
 */
const TIMEOUT_MS = 1_500
/**
 * How long to wait after a successful trial before checking the store again. A host name or a proxy
 * can start pointing at another server at any time.
 */
const REPEAT_MS = 20_000
const RETRY_MS = 5_000
const isTrialKey = where(text, ({ length }) => length <= 100)

interface Parts {
  readonly node: ClusterNode
  readonly leases: LeaseStore
  /**
   * Returns the names of the processes to compare with, in the order in which they are tried. If
   * the stores differ, they keep using theirs, and this process stops winning claims and leases.
   */
  references(): readonly string[]
  found(isCopy: boolean): void
}

/**
 * Checks that this process and another one use the same store, and not two copies of it. A restored
 * snapshot, a database branch and a promoted standby all have the same store id as their original,
 * so only a new write can tell them apart. In a "trial", this process claims a new key, and then
 * asks the other process to claim the same key. In a shared store the second claim must lose. If it
 * wins, and this process still has its own claim, the stores differ.
 */
export class CopyCheck {
  private readonly parts: Parts
  private readonly node: ClusterNode
  /** The instance id of the process that was last compared with, and when to repeat the check. */
  private due: { readonly instance: string | undefined; readonly at: number } | undefined
  private running: Promise<void> | undefined
  /**
   * New claims and leases wait for this promise during the first store check. If the other process
   * is slow to answer, the promise resolves after `TIMEOUT_MS` without the result.
   */
  private awaited: Promise<unknown> | undefined
  private hasAsked = false
  private trials = 0
  /** Incremented by `restart`, so that the result of a check that began earlier is ignored. */
  private generation = 0

  constructor(parts: Parts) {
    const { node } = parts
    this.parts = parts
    this.node = node
    node.requests.handle(TRIAL, isTrialKey, (key) => this.claim(key))
  }

  /**
   * Starts comparing this process's store with another process's store, if a comparison is due. It
   * is due when the repeat interval has passed, or when we must compare with a different process.
   */
  update(): void {
    const { due, node } = this
    if (this.running !== undefined) return
    const [first] = this.parts.references()
    if (first === undefined) return
    const isSame = due !== undefined && due.instance === node.state.instanceOf(first)
    if (!isSame || node.clock.now() >= due.at) this.start()
  }

  /**
   * Discards the check results for the previous database server. The next claims and leases wait
   * for a new check.
   */
  restart(): void {
    this.generation++
    this.due = this.running = undefined
    this.hasAsked = false
  }

  get isSettled(): boolean {
    return this.hasAsked || this.parts.references().length === 0
  }

  /**
   * Holds back this process's first claims and leases until its store has been compared with that
   * of another process. Waits at most `TIMEOUT_MS` for that process to answer.
   *
   * Rejects if the store fails. The caller should then retry later.
   */
  async settled(): Promise<void> {
    if (this.isSettled) return
    if (this.running === undefined) this.start()
    await this.awaited
  }

  private start(): void {
    const { node, parts, generation } = this
    const [first] = parts.references()
    const instance = node.state.instanceOf(first)
    const check = async (): Promise<number> => {
      const isShared = await this.holdTrial()
      if (generation !== this.generation || parts.references()[0] !== first) return 0
      parts.found(!isShared)
      return isShared ? REPEAT_MS : RETRY_MS
    }
    this.running = check()
      .catch(() => RETRY_MS)
      .then((delayMs) => {
        if (generation !== this.generation) return
        this.due = { instance, at: node.clock.now() + delayMs }
        this.running = undefined
      })
  }

  private async holdTrial(): Promise<boolean> {
    const { clock, instanceId } = this.node
    const { generation } = this
    const key = `${instanceId}-${++this.trials}`
    const beganAt = clock.now()
    const written = this.claim(key)
    this.awaited = written.then(async () => {
      await within(clock, TIMEOUT_MS, this.running ?? Promise.resolve())
      if (generation === this.generation) this.hasAsked = true
    })
    this.awaited.catch(() => undefined)
    await written
    if (!(await this.isWonByOther(key))) return true
    // Both processes won the test key, which suggests that they use different stores. But a shared
    // database may have lost our claim in a failover, so we claim the key again. If we are refused,
    // our store has the other process's claim, and so the store is shared.
    if (!(await this.claim(key))) return true
    if (clock.now() - beganAt < TRIAL_TTL_MS / 2) return false
    throw new Error('The claims may have expired.')
  }

  /**
   * Asks another process to claim the key, and returns whether it won. That process may be unable
   * to reach the store, so the next one is asked if it fails.
   */
  private async isWonByOther(key: string): Promise<boolean> {
    for (const name of this.parts.references().slice(0, MAX_ASKED)) {
      const reply = this.node.requests.request(name, TRIAL, key, { timeoutMs: ANSWER_MS })
      const answer = await reply.catch(() => undefined)
      if (typeof answer === 'boolean') return answer
    }
    throw new Error('No other process could claim the trial key.')
  }

  private claim(key: string): Promise<boolean> {
    const { clock, instanceId: holder } = this.node
    const request = { name: `${TRIAL}:${key}`, holder, ttlMs: TRIAL_TTL_MS, ageMs: 0 }
    return attempt(clock, (signal) => this.parts.leases.claim(request, signal))
  }
}
