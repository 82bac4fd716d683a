import type { Changes, View } from '../api/types.ts'

/** `unknown`: this observer keeps no record, and has not said so since. */
export type Seen = 'alive' | 'suspect' | 'failed' | 'left' | 'never' | 'unknown'

/** The state of a member over some time, according to the current observers. */
export interface Band {
  readonly kind: 'heard' | 'doubted' | 'lost' | 'absent'
  readonly from: number
  readonly to: number
}

/** Who first suspected a member, when, and until when it was suspect or failed. */
export interface Doubt {
  readonly at: number
  readonly by: string | undefined
  readonly until: number
}

interface Step {
  readonly at: number
  readonly state: Seen
  readonly by: string | undefined
}

/** What each observer saw of each member, at any moment of the last hour. */
export class Past {
  private readonly view: View
  private readonly now: number
  /** By member, then by observer, oldest first. */
  private readonly steps = new Map<string, Map<string, Step[]>>()
  private readonly observers: readonly string[]
  /** Observers that recorded a change. Only agents do; other processes say what they see now. */
  private readonly recorders = new Set<string>()
  private readonly startedAt: number
  /** The bands of each member, computed on demand. */
  private readonly known = new Map<string, readonly Band[]>()

  /**
   * @param now when the view was made, by the agent's clock
   * @param eyes the only observer that counts. Undefined: the majority decides
   */
  constructor(view: View, { changes, startedAt }: Changes, now: number, eyes?: string) {
    this.view = view
    this.startedAt = Date.parse(startedAt) || 0
    this.now = now
    this.observers = eyes === undefined ? Object.keys(view.sees) : [eyes]
    for (const { by, member, observer, state, time } of changes) {
      // An observer that is silent now cannot correct what it said earlier.
      if (view.sees[observer] === undefined) continue
      this.recorders.add(observer)
      const ofMember = this.steps.get(member) ?? new Map<string, Step[]>()
      const steps = ofMember.get(observer) ?? []
      steps.push({ at: Date.parse(time), state, by })
      this.steps.set(member, ofMember.set(observer, steps))
    }
  }

  seen(observer: string, member: string, at: number): Seen {
    const steps = this.steps.get(member)?.get(observer)
    const last = steps?.findLast((step) => step.at <= at)
    if (last !== undefined) return last.state
    // Before it joined, it was not there. Before any other change, it was alive.
    if (steps?.[0] !== undefined) return steps[0].state === 'alive' ? 'never' : 'alive'
    const now = this.view.sees[observer]?.[member]
    if (now !== undefined && at >= this.now - now.sinceMs) return now.state
    return at >= this.now || this.remembers(observer) ? 'alive' : 'unknown'
  }

  /** Whether we know what it saw earlier. If nobody recorded a change, nothing has happened. */
  remembers(observer: string): boolean {
    return this.recorders.size === 0 || this.recorders.has(observer)
  }

  /** Whether its state changed in the last hour. */
  hasChanged(member: string): boolean {
    return this.steps.has(member)
  }

  /** The members whose state changed in the last hour, including those that are gone. */
  get members(): string[] {
    return [...this.steps.keys()]
  }

  /** How often it failed in the last hour, according to the observer that counted the most. */
  failures(member: string): number {
    const counts = [...(this.steps.get(member)?.values() ?? [])].map(
      (steps) => steps.filter(({ state }) => state === 'failed').length,
    )
    return Math.max(0, ...counts)
  }

  lastDoubt(member: string): Doubt | undefined {
    // An observer can hear of a failure without having heard of the suspicion.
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
    // A member that was replaced or dismissed never recovers, so its trouble ends with its failure.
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
    // Without a record of its coming, all we know is that it was there when the agent was.
    const first = observers.some((observer) => this.remembers(observer)) ? 0 : this.startedAt
    const moments = [...new Set([first, ...times, ...begun])]
      .filter((at) => at >= first)
      .sort((a, b) => a - b)
    const bands: Band[] = []
    for (const at of moments) {
      // Since the last change, everybody has seen what they see now.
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

/** The majority of those who know it decides. If only one does not hear it, it is suspect. */
function kindOf(seen: readonly Seen[]): Band['kind'] {
  const knowing = seen.filter((each) => each !== 'never' && each !== 'unknown')
  const count = (state: Seen) => knowing.filter((each) => each === state).length
  if (seen.every((each) => each === 'unknown')) return 'heard'
  if (knowing.length === 0 || count('left') > 0) return 'absent'
  if (count('failed') * 2 > knowing.length) return 'lost'
  return count('failed') + count('suspect') > 0 ? 'doubted' : 'heard'
}
