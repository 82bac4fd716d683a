import type { Settings } from '../../config.ts'
import type { Address } from '../packets/source.ts'
import type { Random } from '../random.ts'
import type { Rules } from '../rules.ts'

interface Cluster {
  readonly settings: Settings
  readonly rules: Rules
  readonly random: Random
  readonly now: number
  readonly health: number
}

/**
 * If this many members are added to our table within a short time, we make an extra push/pull to
 * find further new members. A smaller burst needs none: its alive messages usually fit into one
 * gossip packet.
 */
const MANY_MEMBERS = 16
/**
 * How long we count new members before the count starts again. The unit is `shortestPauseMs`, so
 * this is 2 s on a LAN.
 */
const WINDOW_PAUSES = 4
/**
 * The shortest pause before an extra push/pull, as a fraction of `pushPullIntervalMs`. The pause is
 * 0.5 s on a LAN.
 */
const PAUSE_SHARE = 1 / 60
/**
 * After one of our push/pulls has succeeded, the next extra push/pull waits for this multiple of
 * the time that it took.
 */
const REST_PER_DURATION = 2
const REMEMBERED_PARTNERS = 32

const NEVER = Number.POSITIVE_INFINITY
const LONG_AGO = Number.NEGATIVE_INFINITY

/**
 * Schedules extra push/pulls, called repeats, while many members join at once. From the seed, each
 * new member learns only of the members that joined before it, and gossip takes many seconds to
 * deliver the rest. So when our table grows quickly, we soon make a push/pull with another member,
 * and repeat that as long as the table keeps growing.
 *
 * These rules keep the repeats from adding load to a member that is already behind:
 *
 * - A repeat sends a digest instead of the table, and omits the user state in both directions.
 * - A repeat does not go to a member that we have recently synced with, such as the seed.
 * - Only one repeat runs at a time, and a slow reply delays the next.
 * - A member whose own health is bad makes no repeats.
 */
export class CatchUp {
  dueAt = NEVER
  private readonly core: Cluster
  /** The addresses of the members that answered our latest push/pulls, oldest first. */
  private readonly partners = new Set<string>()
  /** The number of members added in the current window. */
  private added = 0
  private windowEndsAt = LONG_AGO
  private hasGrownSinceRepeat = false
  /**
   * The deadline for the reply to the extra push/pull that this class has started. The class
   * schedules no further push/pull until the reply arrives or the deadline passes.
   */
  private answerDueAt = LONG_AGO
  private repeatedWith: string | undefined
  private restsUntil = LONG_AGO

  constructor(core: Cluster) {
    this.core = core
  }

  memberAdded(): void {
    const { now } = this.core
    if (now >= this.windowEndsAt) {
      this.added = 0
      this.windowEndsAt = now + WINDOW_PAUSES * this.shortestPauseMs
    }
    this.hasGrownSinceRepeat = true
    if (++this.added >= MANY_MEMBERS) this.schedule()
  }

  answered(by: Address, durationMs: number): void {
    const { core, partners } = this
    partners.delete(keyOf(by))
    partners.add(keyOf(by))
    const [oldest] = partners
    if (partners.size > REMEMBERED_PARTNERS) partners.delete(oldest)
    this.restsUntil = Math.max(this.restsUntil, core.now + durationMs * REST_PER_DURATION)
    if (keyOf(by) === this.repeatedWith) {
      this.repeatedWith = undefined
      this.answerDueAt = LONG_AGO
      if (this.hasGrownSinceRepeat) this.schedule()
    }
    this.dueAt = Math.max(this.dueAt, this.restsUntil)
  }

  /** Call this at `dueAt`. Returns whether the caller should make the extra push/pull. */
  begin(): boolean {
    const { now, settings, health } = this.core
    this.dueAt = NEVER
    if (health > 0) return false
    this.hasGrownSinceRepeat = false
    this.answerDueAt = now + settings.tcpTimeoutMs
    return true
  }

  asked(member: Address): void {
    this.repeatedWith = keyOf(member)
  }

  mayAsk(member: Address): boolean {
    return !this.partners.has(keyOf(member))
  }

  private schedule(): void {
    const { now, random, rules } = this.core
    const pauseMs = this.shortestPauseMs
    if (this.dueAt !== NEVER || now < this.answerDueAt || pauseMs === 0 || !rules.beyondGo) return
    this.dueAt = Math.max(now + pauseMs + random('stagger', pauseMs), this.restsUntil)
  }

  private get shortestPauseMs(): number {
    return Math.floor(this.core.settings.pushPullIntervalMs * PAUSE_SHARE)
  }
}

function keyOf({ host, port }: Address): string {
  return `${host} ${port}`
}
