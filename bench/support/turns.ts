// Many short turns in rotation, so that a noisy moment hits all contenders alike.
import { progress } from './report.mjs'

export interface Schedule {
  /** The turns in which the fastest setting of each client is chosen. */
  readonly trials: number
  /** The further turns that the chosen ones need until V8 has stopped compiling. */
  readonly warmup: number
  readonly turns: number
}

/** Returns each contender's results. The order moves on by one in every round. */
export async function inTurns<Contender, Result>(
  step: string,
  contenders: readonly Contender[],
  turns: number,
  measure: (contender: Contender) => Promise<Result>,
): Promise<Result[][]> {
  const series = contenders.map((): Result[] => [])
  for (let turn = 0; turn < turns; turn++) {
    progress(`${step}, turn ${turn + 1} of ${turns}`)
    for (const place of contenders.keys()) {
      const index = (turn + place) % contenders.length
      series[index].push(await measure(contenders[index]))
    }
  }
  return series
}

/**
 * Warms the contenders up, and returns the results by name. Those that share a name are settings of
 * one client, and the second half of the trials decides which is measured. Choosing the better one
 * afterwards would count its luck as speed.
 */
export async function compare<Contender extends { readonly name: string }, Result>(
  step: string,
  contenders: readonly Contender[],
  { trials, warmup, turns }: Schedule,
  measure: (contender: Contender) => Promise<Result>,
  costOf: (results: Result[]) => number,
): Promise<Map<string, Result[]>> {
  const tried = await inTurns(`${step}, choosing`, contenders, trials, measure)
  const costs = tried.map((results) => costOf(results.slice(trials >> 1)))
  const best = new Map<string, number>()
  for (const [index, { name }] of contenders.entries()) {
    const rival = best.get(name)
    if (rival === undefined || costs[index] < costs[rival]) best.set(name, index)
  }
  const chosen = [...best.values()].map((index) => contenders[index])
  await inTurns(`${step}, warming up`, chosen, warmup, measure)
  const series = await inTurns(step, chosen, turns, measure)
  return new Map(chosen.map(({ name }, index) => [name, series[index]]))
}

/** Of short turns, a median would leave out the few in which garbage is collected. */
export function mean(values: readonly number[]): number {
  return values.reduce((sum, each) => sum + each, 0) / values.length
}
