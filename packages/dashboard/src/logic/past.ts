// Reconstructs the states of the members over the last hour. An observer is a member that reports
// how it sees the other members. An observer that is an agent also reports a history of state
// changes, whereas any other reports only the present state. The result for each member is a list
// of bands. A band is a period in which the member's state, combined from all observers by
// `kindOf`, stayed the same.
import type { Changes, View } from '../api/types.ts'

/**
 * A member's state as one observer saw it. `never` means that the observer had not met the member
 * yet, and `unknown` that the observer keeps no history for that time.
 */
export type ObservedState = 'alive' | 'suspect' | 'failed' | 'left' | 'never' | 'unknown'

/**
 * A period in which a member's state stayed the same. The state combines what the other members
 * have reported about that member.
 */
export interface Band {
  readonly kind: 'heard' | 'doubted' | 'lost' | 'absent'
  readonly from: number
  readonly to: number
}

/**
 * One suspicion of a member: when it began, which member raised it, and until when the member was
 * suspect or failed.
 */
export interface Doubt {
  readonly at: number
  readonly by: string | undefined
  readonly until: number
}

interface StateChange {
  readonly at: number
  readonly state: ObservedState
  readonly by: string | undefined
}

/** The state of each member as each observer saw it, at any moment of the last hour. */
export class Past {
  private readonly view: View
  private readonly now: number
  /** The recorded state changes, by member and then by observer, oldest first. */
  private readonly steps = new Map<string, Map<string, StateChange[]>>()
  private readonly observers: readonly string[]
  /**
   * The observers that have recorded a change. Only agents keep a history; other processes report
   * only the present.
   */
  private readonly recorders = new Set<string>()
  private readonly startedAt: number
  /** A cache of each member's periods of unchanged state (bands), computed on demand. */
  private readonly known = new Map<string, readonly Band[]>()

  /**
   * @param now when `view` was fetched, by the agent's clock
   * @param onlyObserver the member whose observations to use. If it is undefined, the observations
   * of all reporting members are combined
   */
  constructor(view: View, { changes, startedAt }: Changes, now: number, onlyObserver?: string) {
    this.view = view
    this.startedAt = Date.parse(startedAt) || 0
    this.now = now
    this.observers = onlyObserver === undefined ? Object.keys(view.sees) : [onlyObserver]
    for (const { by, member, observer, state, time } of changes) {
      // Skip the changes from an observer that no longer reports its view. We would never learn of
      // its later changes, such as a member's recovery.
      if (view.sees[observer] === undefined) continue
      this.recorders.add(observer)
      const ofMember = this.steps.get(member) ?? new Map<string, StateChange[]>()
      const steps = ofMember.get(observer) ?? []
      steps.push({ at: Date.parse(time), state, by })
      this.steps.set(member, ofMember.set(observer, steps))
    }
  }

  seen(observer: string, member: string, at: number): ObservedState {
    const steps = this.steps.get(member)?.get(observer)
    const last = steps?.findLast((step) => step.at <= at)
    if (last !== undefined) return last.state
    // `at` is before the first recorded change. If that change made the member alive, we assume
    // that it was a join, so the observer had not met the member before. Otherwise we assume that
    // the member was alive.
    if (steps?.[0] !== undefined) return steps[0].state === 'alive' ? 'never' : 'alive'
    const now = this.view.sees[observer]?.[member]
    if (now !== undefined && at >= this.now - now.sinceMs) return now.state
    return at >= this.now || this.remembers(observer) ? 'alive' : 'unknown'
  }

  /**
   * Whether we know how this observer saw the other members in the past. Normally that requires a
   * recorded change from the observer. If no observer has recorded one, we assume that the cluster
   * was quiet, and return true for all.
   */
  remembers(observer: string): boolean {
    return this.recorders.size === 0 || this.recorders.has(observer)
  }

  /** Whether the member's state changed in the last hour. */
  hasChanged(member: string): boolean {
    return this.steps.has(member)
  }

  /** The members whose state changed in the last hour, including those that are gone. */
  get members(): string[] {
    return [...this.steps.keys()]
  }

  /**
   * How often the member failed in the last hour, according to the observer that saw the most
   * failures.
   */
  failures(member: string): number {
    const counts = [...(this.steps.get(member)?.values() ?? [])].map(
      (steps) => steps.filter(({ state }) => state === 'failed').length,
    )
    return Math.max(0, ...counts)
  }

  lastDoubt(member: string): Doubt | undefined {
    // Count a failure without a preceding suspicion too, since an observer can miss the suspicion.
    const doubts = [...(this.steps.get(member)?.values() ?? [])].flatMap((steps) =>
      steps.filter(
        ({ state }, index) =>
          state === 'suspect' || (state === 'failed' && steps[index - 1]?.state !== 'suspect'),
      ),
    )
    const latest = Math.max(...doubts.map(({ at }) => at))
    const first = doubts.filter(({ at }) => at > latest - 30_000).sort((a, b) => a.at - b.at)[0]
    if (first === undefined) return undefined
    const last = this.bands(member, first.at, this.now).findLast(
      ({ kind }) => kind === 'doubted' || kind === 'lost',
    )
    // A failed member that is no longer in the member list, because it was replaced or removed,
    // will never recover. So the incident ends when the member failed, instead of lasting until
    // now.
    const isGone = last?.to === this.now && !this.view.members.includes(member)
    return { at: first.at, by: first.by, until: (isGone ? last.from : last?.to) ?? first.at }
  }

  bands(member: string, from: number, to: number): Band[] {
    const all = this.known.get(member) ?? this.allBands(member)
    this.known.set(member, all)
    return all.flatMap((band) =>
      band.from < to && band.to > from
        ? [{ ...band, from: Math.max(from, band.from), to: Math.min(to, band.to) }]
        : [],
    )
  }

  private allBands(member: string): Band[] {
    const observers = this.observers.filter((observer) => observer !== member)
    const times = [...(this.steps.get(member)?.values() ?? [])].flat().map(({ at }) => at)
    const begun = observers.flatMap((observer) => {
      const now = this.view.sees[observer]?.[member]
      return now === undefined ? [] : [this.now - now.sinceMs]
    })
    // If none of these observers keeps a history, begin the timeline at the start of the agent that
    // serves this page. We know nothing about earlier times.
    const first = observers.some((observer) => this.remembers(observer)) ? 0 : this.startedAt
    const moments = [...new Set([first, ...times, ...begun])]
      .filter((at) => at >= first)
      .sort((a, b) => a - b)
    const bands: Band[] = []
    for (const at of moments) {
      // The last period lasts until now, so look up each observer's current view for it.
      const seenAt = at === moments.at(-1) ? Math.max(at, this.now) : at
      const kind = kindOf(observers.map((observer) => this.seen(observer, member, seenAt)))
      const last = bands.at(-1)
      if (last?.kind === kind) continue
      if (last !== undefined) bands[bands.length - 1] = { ...last, to: at }
      bands.push({ kind, from: at, to: Number.POSITIVE_INFINITY })
    }
    return bands
  }
}

/**
 * Combines the observers' views of one member into the state that the chart shows. The member is
 * `absent` if any observer saw it leave. It is `lost` if most of the observers that know it see it
 * as failed. Any other failure or suspicion gives `doubted`. Without any data, the member is shown
 * as healthy (`heard`).
 */
function kindOf(seen: readonly ObservedState[]): Band['kind'] {
  const knowing = seen.filter((each) => each !== 'never' && each !== 'unknown')
  const count = (state: ObservedState) => knowing.filter((each) => each === state).length
  if (seen.every((each) => each === 'unknown')) return 'heard'
  if (knowing.length === 0 || count('left') > 0) return 'absent'
  if (count('failed') * 2 > knowing.length) return 'lost'
  return count('failed') + count('suspect') > 0 ? 'doubted' : 'heard'
}
