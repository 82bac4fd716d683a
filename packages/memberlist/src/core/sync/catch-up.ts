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

/** Fewer new members than this fit into one packet, so gossip spreads them quickly. */
const MANY_MEMBERS = 16
/** They count as many if they come within this many of the shortest pauses. */
const WINDOW_PAUSES = 4
/** The shortest pause, as a share of the push/pull interval: half a second with LAN settings. */
const PAUSE_SHARE = 1 / 60
/** After any push/pull, we rest this many times as long as it took. */
const REST_PER_DURATION = 2
const REMEMBERED_PARTNERS = 32

const NEVER = Number.POSITIVE_INFINITY
const LONG_AGO = Number.NEGATIVE_INFINITY

/**
 * Schedules extra push/pulls while many members join at once. Each of them learns from the seed only
 * those that came before it, and gossip needs many seconds for the rest. So when our table grows
 * quickly, we ask another member soon, and repeat that for as long as the table grows.
 *
 * A member that is behind must not get more work from this:
 *
 * - A repeat sends a digest instead of the table, and leaves out the user state in both directions.
 * - It does not go to a member that we have just asked, such as the seed.
 * - One repeat runs at a time, and a slow answer delays the next.
 * - A member whose own health is bad does not repeat.
 */
export class CatchUp {
  dueAt = NEVER
  private readonly core: Cluster
  /** Who has answered our last push/pulls, the oldest first. */
  private readonly partners = new Set<string>()
  /** New members in the current window. */
  private added = 0
  private windowEndsAt = LONG_AGO
  private hasGrownSinceRepeat = false
  /** A repeat is under way until it is answered, or until this time. */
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

  /** Call this at `dueAt`. Returns whether to make the repeat. */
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
