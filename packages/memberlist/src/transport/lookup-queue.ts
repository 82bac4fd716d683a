import type { Clock } from '../clock.ts'
import { untilAborted } from './errors.ts'

/** A lookup that takes this long has probably waited for a name server that does not answer. */
const SLOW_MS = 1_000
const MAX_REMEMBERED_NAMES = 4_096

type Addresses = readonly string[]

interface Lookup {
  readonly name: string
  readonly answer: Promise<Addresses>
  readonly settle: (answer: Promise<Addresses>) => void
  callers: number
}

/**
 * Runs the operating system's name lookups one at a time. Such a lookup cannot be cancelled, and by
 * default libuv runs only two at once for the whole process. With a silent name server, our
 * repeated lookups would pile up there, and the application's own lookups would wait behind them.
 */
export class LookupQueue {
  private readonly waiting = new Map<string, Lookup>()
  private readonly running = new Map<string, Lookup>()
  /** When each name's latest lookup ended if that lookup was slow, and otherwise 0. */
  private readonly slowAt = new Map<string, number>()
  private readonly clock: Clock
  private readonly ask: (name: string) => Promise<Addresses>

  constructor(clock: Clock, ask: (name: string) => Promise<Addresses>) {
    this.clock = clock
    this.ask = ask
  }

  /** Callers of one name share a lookup. It never starts if they all give up before its turn. */
  async lookup(name: string, signal: AbortSignal | undefined): Promise<Addresses> {
    const lookup = this.running.get(name) ?? this.waiting.get(name) ?? this.add(name)
    lookup.callers++
    try {
      return await untilAborted(lookup.answer, signal, 'Looking up a name')
    } finally {
      if (--lookup.callers === 0 && this.waiting.get(name) === lookup) this.waiting.delete(name)
    }
  }

  /**
   * Like `lookup`, but the first lookup of a name starts at once. A first join must not time out
   * because another of its names is slow.
   */
  lookupSoon(name: string, signal: AbortSignal | undefined): Promise<Addresses> {
    const answer = this.lookup(name, signal)
    const lookup = this.waiting.get(name)
    if (lookup !== undefined && !this.slowAt.has(name) && !signal?.aborted) this.start(lookup)
    return answer
  }

  private add(name: string): Lookup {
    let settle: Lookup['settle'] = () => undefined
    const answer = new Promise<Addresses>((resolve) => (settle = resolve))
    const lookup = { name, answer, settle, callers: 0 }
    this.waiting.set(name, lookup)
    // The other names of the same join are queued in this turn, and may have to go first.
    this.clock.defer(() => this.advance())
    return lookup
  }

  /** Starts the next lookup. Names that were quick go first, and slow names take turns. */
  private advance(): void {
    if (this.running.size > 0 || this.waiting.size === 0) return
    const rank = ({ name }: Lookup): number => this.slowAt.get(name) ?? 0
    const waiting = [...this.waiting.values()]
    this.start(waiting.reduce((best, each) => (rank(each) < rank(best) ? each : best)))
  }

  private start(lookup: Lookup): void {
    const { clock, slowAt } = this
    const { name } = lookup
    const startedAt = clock.now()
    const ended = (): void => {
      if (slowAt.size >= MAX_REMEMBERED_NAMES) slowAt.clear()
      slowAt.set(name, clock.now() - startedAt >= SLOW_MS ? clock.now() : 0)
      this.running.delete(name)
      this.advance()
    }
    this.waiting.delete(name)
    this.running.set(name, lookup)
    lookup.settle(this.ask(name).finally(ended))
  }
}
