import type { Host, Status } from './host.ts'

/** How long a process is waited for, counting only time in which this one was awake. */
const PATIENCE_MS = 10_000
/** Gossip calls a process stuck when it has been blocked for this long. */
const STUCK_AFTER_MS = 2_000
/** Waiting for a second step of this length could use up the patience, given that news is late. */
const LONG_STEP_MS = 3_500
/** If a process that has woken works in steps, gossip calls it stuck again within this time. */
const NEXT_STEP_MS = 3_000
/** After a longer gap between two inputs, what this process knows of the others is old news. */
const ASLEEP_MS = 1_500
/** The time for fresh news to arrive. */
const WAKING_MS = 1_000
/** A process that was heard this lately has not failed, and is about to refute that. */
const REFUTING_MS = 1_000
/** A link notices silence after 1 s or more, which makes 5 s. Gossip is sooner after lost packets. */
const UNREACHABLE_MS = 4_000
/** A process that leaves closes its links at most this long before it says goodbye. */
const GOODBYE_MS = 1_000
const MAX_DEPARTED = 1_000
/** How long a departure is remembered, unless it is that of an acceptor. */
const DEPARTED_MS = 600_000

interface Departure {
  readonly how: 'left' | 'failed'
  readonly at: number
  readonly wasCutOff: boolean
  /** The process itself has confirmed it. */
  hasEnded?: true
}

/** Judges which processes are worth waiting for. It decides about time, and about recovery. */
export class PeerLiveness {
  private readonly host: Host
  private readonly silentSince = new Map<string, number>()
  private readonly stuckSince = new Map<string, number>()
  private readonly stuckAt = new Map<string, number>()
  private readonly heardAt = new Map<string, number>()
  private readonly departed = new Map<string, Departure>()
  private ranAt: number
  private wokeAt = Number.NEGATIVE_INFINITY
  private sleptMs = 0

  constructor(host: Host) {
    this.host = host
    this.ranAt = host.holderNow()
  }

  get isWaking(): boolean {
    return this.host.now() < this.wokeAt + WAKING_MS
  }

  /** How long this process stood still, if it has only just woken. */
  get stalledMs(): number {
    return this.isWaking ? this.sleptMs : 0
  }

  /** Is called before each input. Returns how long this process has stood still. */
  run(): number {
    const now = this.host.holderNow()
    const gapMs = now - this.ranAt
    this.ranAt = now
    if (gapMs > ASLEEP_MS) {
      this.wokeAt = this.host.now()
      this.sleptMs = gapMs
    }
    return gapMs
  }

  /** Looks at these processes, and forgets all others. */
  observe(ids: ReadonlySet<string>): void {
    const now = this.host.now()
    const track = (times: Map<string, number>, id: string, since: number | false): void => {
      if (since === false) times.delete(id)
      else if (!times.has(id)) times.set(id, since)
    }
    for (const id of ids) {
      const status = this.host.statusOf(id)
      if (status === 'stuck') this.stuckAt.set(id, now)
      track(this.silentSince, id, status !== 'up' && now)
      track(this.stuckSince, id, isDown(status) && now - (status === 'stuck' ? STUCK_AFTER_MS : 0))
    }
    for (const times of [this.silentSince, this.stuckSince]) {
      for (const id of times.keys()) if (!ids.has(id)) times.delete(id)
    }
    for (const [id, at] of this.heardAt) if (now - at >= REFUTING_MS) this.heardAt.delete(id)
    for (const [id, at] of this.stuckAt) if (now - at >= NEXT_STEP_MS) this.stuckAt.delete(id)
  }

  /** A message shows that its sender runs, whatever gossip says. */
  heard(id: string): void {
    this.silentSince.delete(id)
    this.stuckSince.delete(id)
    this.heardAt.set(id, this.host.now())
  }

  /** @param isReplaced another process has its name, so it is not merely cut off */
  depart(id: string, how: 'left' | 'failed', isReplaced = false): void {
    const { departed } = this
    const at = this.host.now()
    const silentMs = at - Math.max(this.silentSince.get(id) ?? at, this.wokeAt)
    const wasCutOff = how === 'left' && silentMs >= GOODBYE_MS && !this.wasStuckLately(id)
    if (!this.hasLeft(id)) departed.set(id, { ...departed.get(id), how, at, wasCutOff })
    if (isReplaced) this.silentSince.set(id, at - Math.max(silentMs, UNREACHABLE_MS))
    const [first] = departed.keys()
    if (departed.size > MAX_DEPARTED && first !== undefined) departed.delete(first)
  }

  end(id: string): void {
    const departure = this.departed.get(id)
    if (departure !== undefined) departure.hasEnded = true
  }

  /** If gossip lists it and links reach it well after a goodbye, that was the goodbye of a namesake. */
  noteListed(id: string): void {
    const departure = this.departed.get(id)
    if (departure?.how !== 'left' || this.host.statusOf(id) !== 'up') return
    const sinceMs = this.host.now() - Math.max(departure.at, this.wokeAt)
    if (sinceMs >= UNREACHABLE_MS) this.departed.delete(id)
  }

  /** The silence of a process that gossip does not list says nothing of links, so the witness judges. */
  hearOfGoodbye(id: string, wasCutOff: boolean): void {
    if (this.hasLeft(id) || this.hasEnded(id)) return
    this.depart(id, 'left')
    const status = this.host.statusOf(id)
    if (status === 'up' || (status !== 'absent' && !wasCutOff)) return
    this.departed.set(id, { how: 'left', at: this.host.now(), wasCutOff })
  }

  sweep(): void {
    const before = this.host.now() - DEPARTED_MS
    for (const [id, { at }] of this.departed) {
      if (at < before && !this.silentSince.has(id)) this.departed.delete(id)
    }
  }

  /** It was running behind a split after all, so gossip gets the time to find it again. */
  revive(id: string): void {
    if (this.hasEnded(id) || !this.departed.delete(id)) return
    this.silentSince.delete(id)
    this.stuckSince.delete(id)
  }

  /** The processes that have gone without a confirmed goodbye, and may be running behind a split. */
  get failed(): string[] {
    return [...this.departed.keys()].filter(
      (id) => !this.hasEnded(id) && this.host.statusOf(id) === 'absent',
    )
  }

  /** Gossip says so, which may be false. */
  hasLeft(id: string): boolean {
    return this.departed.get(id)?.how === 'left'
  }

  hasEnded(id: string): boolean {
    return this.departed.get(id)?.hasEnded === true
  }

  /** It has left, and had no link to this process while it handed over. */
  wasCutOff(id: string): boolean {
    return this.departed.get(id)?.wasCutOff === true
  }

  /** An acceptor that leaves hands its claims over or warns, but without a link they go to another side. */
  hasHandedOver(id: string): boolean {
    return this.hasEnded(id) && !this.wasCutOff(id)
  }

  /** It has gone, or its application has not run for a long time. A cut link is not enough. */
  isLost(id: string): boolean {
    const status = this.host.statusOf(id)
    if (this.hasEnded(id)) return true
    const departure = this.departed.get(id)
    if (status === 'absent' && departure !== undefined) {
      // Unlike a failure, a goodbye comes without the time to refute it.
      const from = departure.how === 'left' ? departure.at : Number.NEGATIVE_INFINITY
      const silentMs = this.host.now() - Math.max(this.silentSince.get(id) ?? from, from)
      return !this.isWaking && !this.heardAt.has(id) && silentMs >= UNREACHABLE_MS
    }
    return isDown(status) && this.hasLasted(this.stuckSince.get(id))
  }

  /** It is lost, or has not been reachable for a long time. */
  isOverdue(id: string): boolean {
    return this.isLost(id) || this.hasLasted(this.silentSince.get(id))
  }

  /** It may be only between two steps. */
  wasStuckLately(id: string): boolean {
    return this.stuckAt.has(id)
  }

  isInLongStep(id: string): boolean {
    const since = this.host.statusOf(id) === 'stuck' ? this.stuckSince.get(id) : undefined
    return since !== undefined && this.host.now() - Math.max(since, this.wokeAt) >= LONG_STEP_MS
  }

  /** It was out of reach even before this process last stood still. */
  wasSilentBeforeStall(id: string): boolean {
    return (this.silentSince.get(id) ?? this.wokeAt) < this.wokeAt
  }

  private hasLasted(since: number | undefined): boolean {
    return since !== undefined && this.host.now() - Math.max(since, this.wokeAt) >= PATIENCE_MS
  }
}

/** An acceptor can be absent because gossip has not told us of it yet, so that takes time too. */
function isDown(status: Status): boolean {
  return status === 'stuck' || status === 'absent'
}
