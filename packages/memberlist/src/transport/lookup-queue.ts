import type { Clock } from '../clock.ts'
import { untilAborted } from './errors.ts'

/** A lookup that takes this long has probably waited for a name server that does not answer. */
const SLOW_MS = 1_000
const MAX_REMEMBERED_NAMES = 4_096
/** These ranks sort before the time of any slow lookup. */
const QUICK = -2
const UNTRIED = -1

type Addresses = readonly string[]

interface Lookup {
  readonly name: string
  readonly answer: Promise<Addresses>
  readonly settle: (answer: Promise<Addresses>) => void
  callers: number
}

/**
 * Runs the operating system's name lookups mostly in turn. Such a lookup cannot be cancelled, and by
 * default libuv runs only two at once for the whole process. With a silent name server, our
 * repeated lookups would pile up there, and the application's own lookups would wait behind them.
 */
export class LookupQueue {
  private readonly waiting = new Map<string, Lookup>()
  private readonly running = new Map<string, Lookup>()
  /** When each name's latest lookup ended if it was slow, and otherwise `QUICK` or `UNTRIED`. */
  private readonly slowAt = new Map<string, number>()
  private readonly clock: Clock
  private readonly ask: (name: string) => Promise<Addresses>

  constructor(clock: Clock, ask: (name: string) => Promise<Addresses>) {
    this.clock = clock
    this.ask = ask
  }

  /**
   * Callers of one name share a lookup. It never starts if they all give up before its turn.
   * @param isFirst skips the queue, so that one slow name cannot fail a process's first join
   */
  async lookup(name: string, signal: AbortSignal | undefined, isFirst = false): Promise<Addresses> {
    const lookup = this.running.get(name) ?? this.waiting.get(name) ?? this.add(name)
    lookup.callers++
    if (isFirst && this.waiting.has(name) && !signal?.aborted) this.start(lookup)
    try {
      return await untilAborted(lookup.answer, signal, 'Looking up a name')
    } finally {
      if (--lookup.callers === 0 && this.waiting.get(name) === lookup) this.waiting.delete(name)
    }
  }

  /** Records an attempt to resolve a name by any means, and returns whether it is the first. */
  isFirstAttempt(name: string): boolean {
    if (this.slowAt.has(name)) return false
    if (this.slowAt.size >= MAX_REMEMBERED_NAMES) this.slowAt.clear()
    this.slowAt.set(name, UNTRIED)
    return true
  }

  private add(name: string): Lookup {
    const { promise: answer, resolve: settle } = Promise.withResolvers<Addresses>()
    const lookup = { name, answer, settle, callers: 0 }
    this.waiting.set(name, lookup)
    // The other names of the same join are queued in this turn, and may have to go first.
    this.clock.defer(() => this.advance())
    return lookup
  }

  /**
   * Starts the next lookup. Slow names take turns. A name that was quick waits only for other such
   * names, because it will probably free its thread at once.
   */
  private advance(): void {
    if (this.waiting.size === 0) return
    const rank = ({ name }: Lookup): number => this.slowAt.get(name) ?? UNTRIED
    const next = this.waiting
      .values()
      .reduce((best, each) => (rank(each) < rank(best) ? each : best))
    const mayPass = (other: Lookup): boolean => rank(next) === QUICK && rank(other) !== QUICK
    if (this.running.values().every(mayPass)) this.start(next)
  }

  private start(lookup: Lookup): void {
    const { clock, slowAt } = this
    const { name } = lookup
    const startedAt = clock.now()
    const ended = (): void => {
      slowAt.set(name, clock.now() - startedAt >= SLOW_MS ? clock.now() : QUICK)
      this.running.delete(name)
      this.advance()
    }
    this.waiting.delete(name)
    this.running.set(name, lookup)
    lookup.settle(this.ask(name).finally(ended))
  }
}
