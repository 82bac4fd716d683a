import { createHash } from 'node:crypto'
import { HearsayError } from '../common/errors.ts'
import type { Take, Taken } from './counts.ts'
import { Refusals } from './refusals.ts'

export interface LimiterOptions {
  /** How much each key may take in one window. */
  readonly limit: number
  /** The length of a window. It starts with the first take of a key. */
  readonly windowMs: number
}

/** The way to the process that counts. */
export interface LimiterRoad {
  /** Counts here. */
  count(take: Take): Taken
  /** Has it counted by the owner of its key, which may be this process; undefined: no answer in time. */
  ask(take: Take, answered: (taken: Taken | undefined) => void): void
  /** How many processes there are. */
  processes(): number
  /** Monotonic ms. */
  now(): number
}

const LONGEST_KEY = 128

/**
 * A rate limit for each key, counted over all processes. The owner of a key counts for it. While
 * the owner does not answer, each process allows its own share: the limit divided by the number of
 * processes, but at least 1.
 */
export class Limiter {
  readonly name: string
  /** @internal Whoever counts is another object, so nothing is lost with this one. */
  readonly isInUse = false
  private readonly road: LimiterRoad
  private readonly refusals = new Refusals()
  private options: LimiterOptions

  /** @throws HearsayError ERR_CONFIG */
  constructor(name: string, options: LimiterOptions, road: LimiterRoad) {
    this.name = name
    this.options = checked(name, options)
    this.road = road
  }

  /** @internal Sets new rules, when the same limiter is requested again. */
  change(options: LimiterOptions): void {
    this.options = checked(this.name, options)
  }

  /**
   * Takes `cost` for this key, if that much is left.
   * @throws HearsayError ERR_CONFIG: the key is not a string, or the cost is above the limit
   */
  take(key: string, cost = 1): Promise<Taken> {
    const { road, refusals } = this
    return new Promise((resolve) => {
      this.check(key, cost)
      const take = this.takeOf(key, cost, false)
      const refused = refusals.isEmpty ? undefined : refusals.find(road.now(), take)
      if (refused !== undefined) {
        resolve(refused)
        return
      }
      road.ask(take, (taken) => {
        if (taken?.allowed === false) refusals.add(road.now(), take, taken)
        resolve(taken ?? this.countShare(take))
      })
    })
  }

  /**
   * @internal For plugs, whose hosts set the limit: a cost of 0 only reads, and a negative one gives
   * back.
   */
  count(key: string, cost: number, anew = false): Promise<Taken> {
    return new Promise((resolve) => {
      const take = this.takeOf(key, cost, anew)
      this.road.ask(take, (taken) => resolve(taken ?? this.countShare(take)))
    })
  }

  private takeOf(key: string, cost: number, anew: boolean): Take {
    const { limit, windowMs } = this.options
    // Half a character would not reach another process as it is.
    const whole = `${this.name}\n${shortened(key)}`.toWellFormed()
    return { key: whole, cost, limit, windowMs, anew }
  }

  /** This process counts as if every process took as much. */
  private countShare(take: Take): Taken {
    const processes = this.road.processes()
    const { cost, limit } = take
    return this.road.count({ ...take, cost: cost * processes, limit: Math.max(limit, processes) })
  }

  private check(key: unknown, cost: number): void {
    const refuse = (why: string): never => {
      throw new HearsayError('ERR_CONFIG', `"${this.name}" ${why}`)
    }
    const { limit } = this.options
    if (typeof key !== 'string') refuse(`counts by a key, which must be text, not ${typeof key}.`)
    if (typeof cost === 'number' && cost > 0 && cost <= limit) return
    refuse(`lets ${limit} through in a window, so a cost of ${cost} cannot be taken.`)
  }
}

/**
 * Keys often come from outside, such as the name in a login. Long ones are hashed, so none takes
 * much memory.
 */
function shortened(key: string): string {
  return key.length <= LONGEST_KEY ? key : createHash('sha256').update(key).digest('base64')
}

function checked(name: string, options: LimiterOptions | undefined): LimiterOptions {
  const { limit = 0, windowMs = 0 } = options ?? {}
  if (limit > 0 && windowMs > 0 && Number.isFinite(limit) && Number.isFinite(windowMs)) {
    return { limit, windowMs }
  }
  throw new HearsayError(
    'ERR_CONFIG',
    `The limiter "${name}" needs a limit and a windowMs above 0, such as { limit: 5, windowMs: 60_000 }.`,
  )
}
