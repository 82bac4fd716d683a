import { RESERVED } from '../common/checks.ts'
import { amount, fields, flag, list, optional, text } from '../common/shapes.ts'
import type { Limiter } from '../limiter/limiter.ts'
import type { Limiters } from '../limiter/limiters.ts'
import type { ClusterNode } from '../node/node.ts'
import { askEveryone } from './survey.ts'

/** The state of one key in one rate limiter. */
export interface LimitState {
  /**
   * Whether the next request would be allowed. Undefined if the application computes a limit for
   * each request.
   */
  readonly allowed: boolean | undefined
  readonly used: number
  readonly limit: number | undefined
  readonly remaining: number | undefined
  readonly retryAfterMs: number
  /** The time until the key's window ends, or 0 if it has no open window. */
  readonly resetAfterMs: number
}

/**
 * Lets an operator read and reset a rate limiter, such as an adapter's. `name` is the name that the
 * application gave the limiter.
 */
export interface LimitSource {
  readonly name: string
  read(key: string): LimitState | Promise<LimitState>
  /** Clears the key's count. Every process that has this limiter is asked to do so. */
  reset(key: string): unknown
}

export interface LimitAnswer {
  /**
   * The key's state. For a reset, this is the state before the reset. Undefined if no process that
   * answered has used a limiter of that name.
   */
  readonly state: LimitState | undefined
  /** Some of the limiter names that the processes have used, as a hint if `state` is undefined. */
  readonly known: readonly string[]
  readonly silent: readonly string[]
}

interface Request {
  readonly limiter: string
  readonly key: string
  readonly reset: boolean
}

const LIMIT = 'hearsay:limit'
const MAX_SOURCES = 1_000
const MAX_KNOWN = 20
const isRequest = fields<Request>({ limiter: text, key: text, reset: flag })
const isState = fields<LimitState>({
  allowed: optional(flag),
  used: amount,
  limit: optional(amount),
  remaining: optional(amount),
  retryAfterMs: amount,
  resetAfterMs: amount,
})
const isAnswer = fields({ state: optional(isState), known: list(text) })

/**
 * Lets an operator read and reset a rate limiter's key. All processes are asked, because only the
 * processes that use a limiter know its limit and window.
 */
export class LimitAccess {
  private readonly node: ClusterNode
  private readonly limiters: Limiters
  private readonly sources = new Map<string, LimitSource>()

  constructor(node: ClusterNode, limiters: Limiters) {
    this.node = node
    this.limiters = limiters
    node.requests.handle(LIMIT, isRequest, (request) => this.answer(request))
  }

  has(id: string): boolean {
    return this.sources.has(id)
  }

  /**
   * Adds or replaces the source with this id. If there are too many sources, the oldest is removed.
   */
  add(id: string, source: LimitSource): void {
    const { sources } = this
    if (sources.set(id, source).size <= MAX_SOURCES) return
    const [first] = sources.keys()
    sources.delete(first)
  }

  /** @throws HearsayError ERR_CLOSED */
  async ask({ limiter, key, reset }: Request, timeoutMs: number): Promise<LimitAnswer> {
    this.node.checkOpen('it cannot query the other processes')
    const states: LimitState[] = []
    const known = new Set<string>()
    const silent = await askEveryone(this.node, {
      handler: LIMIT,
      request: { limiter, key, reset },
      timeoutMs,
      isAnswer,
      take: (_member, answer) => {
        if (answer.state !== undefined) states.push(answer.state)
        for (const name of answer.known) known.add(name)
      },
    })
    return { state: strictest(states), known: [...known].sort().slice(0, MAX_KNOWN), silent }
  }

  private async answer({ limiter, key, reset }: Request): Promise<Omit<LimitAnswer, 'silent'>> {
    const own = limiter.startsWith(RESERVED) ? undefined : this.limiters.find(limiter)
    const sources = [...this.sources.values()].filter(({ name }) => name === limiter)
    if (own !== undefined) sources.push(sourceOf(own))
    const states = await Promise.all(sources.map(async (source) => await source.read(key)))
    if (reset) await Promise.all(sources.map((source) => source.reset(key)))
    return { state: strictest(states), known: sources.length > 0 ? [] : this.names() }
  }

  private names(): string[] {
    const names = new Set<string>()
    for (const all of [this.sources.values(), this.limiters.all]) {
      for (const { name } of all) {
        if (names.size === MAX_KNOWN) break
        if (!name.startsWith(RESERVED)) names.add(name)
      }
    }
    return [...names]
  }
}

/**
 * Returns the state of a key whose window ends after `resetAfterMs`. A key that has used up its
 * limit is refused until then.
 */
export function windowState(
  used: number,
  limit: number | undefined,
  resetAfterMs: number,
): LimitState {
  const allowed = limit === undefined ? undefined : limit > 0 && used + Math.min(1, limit) <= limit
  return {
    allowed,
    used: Math.max(0, used),
    limit,
    remaining: limit === undefined ? undefined : Math.max(0, limit - used),
    retryAfterMs: allowed === false ? resetAfterMs : 0,
    resetAfterMs,
  }
}

/**
 * Returns the state with the longest `retryAfterMs`. Several limits may apply to one client, and
 * the one that blocks it longest explains why it is refused.
 */
export function strictest(states: readonly LimitState[]): LimitState | undefined {
  return states.toSorted(
    (one, other) => other.retryAfterMs - one.retryAfterMs || other.used - one.used,
  )[0]
}

function sourceOf(limiter: Limiter): LimitSource {
  return {
    name: limiter.name,
    read: async (key) => {
      const { count, existed, resetAfterMs } = await limiter.count(key, 'add', 0)
      return windowState(count, limiter.limit, existed ? resetAfterMs : 0)
    },
    reset: (key) => limiter.resetHere(key),
  }
}
