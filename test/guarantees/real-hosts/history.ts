export const JOB_MS = 500

export type EventType =
  | 'tried'
  | 'won'
  | 'leads'
  | 'resigns'
  | 'join'
  | 'leave'
  | 'fail'
  | 'info'
  | 'warning'
  | 'killed'
  | 'exit'

export interface HistoryEvent {
  /** All hosts share one clock. */
  readonly at: number
  readonly who: string
  readonly type: EventType
  readonly detail: string
}

/** What all processes of a scenario did. */
export class History {
  private readonly events: HistoryEvent[] = []
  private readonly startedAt = Date.now()

  add(event: HistoryEvent): void {
    this.events.push(event)
  }

  of(...types: EventType[]): HistoryEvent[] {
    return this.events
      .filter(({ type }) => types.includes(type))
      .sort((one, other) => one.at - other.at)
  }

  get doubledJobs(): HistoryEvent[] {
    const won = this.of('won')
    return won.filter((one) => won.some((other) => other !== one && other.detail === one.detail))
  }

  /** Jobs that were tried before that time, and that nobody has won yet. */
  openJobs(before: number): string[] {
    const won = new Set(this.of('won').map(({ detail }) => detail))
    return this.of('tried').flatMap(({ at, detail }) =>
      at < before && !won.has(detail) ? detail : [],
    )
  }

  /** Who runs the singleton now. */
  get leader(): string | undefined {
    return this.terms.findLast(({ until }) => until === Number.POSITIVE_INFINITY)?.who
  }

  /** Processes that started the singleton while another still ran it. */
  get secondLeaders(): string[] {
    const { terms } = this
    return terms
      .filter(({ from }, index) => terms.slice(0, index).some(({ until }) => until > from))
      .map(({ who }) => who)
  }

  toString(): string {
    return this.events
      .filter(({ type }) => type !== 'tried' && type !== 'won')
      .map(({ at, who, type, detail }) => `${at - this.startedAt} ms ${who} ${type} ${detail}`)
      .join('\n')
  }

  private get terms(): { who: string; from: number; until: number }[] {
    const events = this.of('leads', 'resigns', 'killed', 'exit')
    return events.flatMap(({ type, who, at }, index) => {
      const end = events.slice(index + 1).find((event) => event.who === who)
      return type === 'leads' ? { who, from: at, until: end?.at ?? Number.POSITIVE_INFINITY } : []
    })
  }
}
