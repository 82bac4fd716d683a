import { wholeKey } from '../../../../packages/toolkit/src/limiter/limiter.ts'
import { Limiters } from '../../../../packages/toolkit/src/limiter/limiters.ts'
import type { Replica } from '../fleet.ts'
import { allowing, type Context } from './checker.ts'

const HOUR_MS = 3_600_000
const SHORT_MS = 1_000

/** One key, and what has become of it. */
interface Trial {
  readonly key: string
  readonly windowMs: number
  allowed: number
  /** How often a process has crashed with its count. */
  losses: number
}

/**
 * The part of the limiter's checker for `exact: false`. Every process gets a reserve, something
 * happens, and then all take what they can get.
 */
export function reserves(context: Context) {
  const { fleet, excuses, draws, fail } = context
  const limit = 12 * fleet.plan.most
  let lasting: Trial | undefined
  let lastingSince = 0

  const nameOf = ({ windowMs }: Trial): string => `reserves for ${windowMs} ms`
  const limiterAt = ({ cluster }: Replica, trial: Trial) =>
    cluster.limiter(nameOf(trial), { limit, windowMs: trial.windowMs, exact: false })

  fleet.on('ended', (replicas) => {
    if (lasting === undefined) return
    const key = wholeKey(nameOf(lasting), lasting.key)
    for (const { state, process } of replicas) {
      if (state === 'crashed' && process.node.use(Limiters).counts.copy(key)) lasting.losses++
    }
  })

  const take = async (replica: Replica, trial: Trial): Promise<boolean> => {
    const limiters = replica.process.node.use(Limiters)
    const { fallbacks } = limiters.stats()
    const { allowed } = await limiterAt(replica, trial).take(trial.key)
    // The manual lets a process count alone while the owner does not answer.
    if (allowed && limiters.stats().fallbacks === fallbacks) trial.allowed++
    else if (allowed) excuses.use('reserveCountedAlone')
    return allowed
  }

  const takeEverywhere = async (trial: Trial): Promise<boolean> =>
    (await Promise.all(fleet.running.map((each) => take(each, trial)))).includes(true)

  const begin = async (what: string, windowMs: number): Promise<Trial> => {
    const trial = { key: `${what} at ${Math.floor(fleet.now)}`, windowMs, allowed: 0, losses: 0 }
    await takeEverywhere(trial)
    return trial
  }

  const expectAtMost = async (trial: Trial, most: number): Promise<void> => {
    for (let round = 0; round <= most && (await takeEverywhere(trial)); round++);
    if (trial.allowed > most) fail(`"${trial.key}" was allowed ${trial.allowed} times of ${most}`)
    else if (trial.allowed > limit) excuses.use('reserveLostInCrash')
  }

  /** The client stays with one process until it is refused, and then tries all. */
  const expectWholeLimit = async (trial: Trial): Promise<void> => {
    trial.allowed = 0
    await takeEverywhere(trial)
    const replica = draws.pick(fleet.running)
    const batch = () => Promise.all(Array.from({ length: 12 }, () => take(replica, trial)))
    while (trial.allowed <= limit && !(await batch()).includes(false));
    if (trial.allowed < 0.75 * limit) {
      fail(`"${trial.key}" was refused after ${trial.allowed} of ${limit}`)
    }
    await expectAtMost(trial, limit)
  }

  /** In a partition or a pause, there can be several counts. */
  const hasOneOwner = (): boolean =>
    !excuses.wereAllLost(lastingSince) && fleet.troubles.every(({ kind }) => kind === 'crash')

  return {
    attach: (replica: Replica): void => {
      const failed = allowing(context)
      fleet.repeat(replica, 2_000, () => lasting && take(replica, lasting).catch(failed))
    },
    probe: async (): Promise<void> => {
      if (lasting && hasOneOwner()) await expectAtMost(lasting, (1 + lasting.losses) * limit)

      const reset = await begin('reset', HOUR_MS)
      await limiterAt(draws.pick(fleet.running), reset).reset(reset.key)
      await expectWholeLimit(reset)

      const edge = await begin('edge', SHORT_MS)
      await fleet.world.advance(1.02 * SHORT_MS)
      await expectWholeLimit(edge)

      lastingSince = fleet.now
      lasting = await begin('episode', HOUR_MS)
    },
  }
}
