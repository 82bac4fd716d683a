// A fault of the product can hide behind an excuse, so a run fails if it needs one far more often
// than usual.
//
// Each excuse has two ceilings, which follow from the sample in usual-excuses.json.
//
// `seeds` counts the seeds that needed the excuse. Its ceiling is the number that one run in a
// million would exceed at twice the sample's odds.
//
// `peak` is the most uses in one seed, divided by the processes that the seed began with. Its
// ceiling is ten times the sample's peak, and at least 100. A single seed can exceed only this one.
//
// A longer run notices a smaller rise. An excuse that 5 % of the seeds usually need fails 60 seeds
// at about 33 %, 300 at 19 %, and 2,000 at 13 %. A run with `--with` keeps the ceilings of its
// whole range, so the narrower the pattern, the less such a run notices.
import { EXCUSES, type Excuse } from './excuse-names.ts'

/** By this factor, the odds that a seed needs an excuse may grow. */
const ODDS_FACTOR = 2
/** A sample can miss a rare excuse, so each counts as seen in this many further seeds. */
const UNSEEN_SEEDS = 4
/** How likely a run is to exceed a ceiling, even at the grown odds. */
const CHANCE = 1e-6
/** Uses come in bursts, as when one split excuses every job, so a single seed gets much more room. */
const PEAK_FACTOR = 10
const LOWEST_PEAK = 10

interface Use {
  /** How many seeds needed the excuse. */
  readonly seeds: number
  /** The most uses in one seed, for each process that it began with. */
  readonly peak: number
}

/** What a run of consecutive seeds has used. */
export interface Usage {
  readonly seeds: number
  readonly excuses: Partial<Record<Excuse, Use>>
}

/** How often one seed has used each excuse. */
export type Counts = readonly (readonly [excuse: Excuse, count: number])[]

const UNUSED: Use = { seeds: 0, peak: 0 }
const NAMES = Object.keys(EXCUSES) as Excuse[]

/** The ceilings that a single seed of `size` processes exceeds. */
export function excessesOfSeed(counts: Counts, size: number, usual: Usage): string[] {
  return counts.flatMap(([excuse, count]) => {
    const ceiling = size * peakCeiling(excuse, usual)
    return count > ceiling ? [`${excuse} is used ${count} times, with a ceiling of ${ceiling}`] : []
  })
}

/** Adds up the excuses of a run, and compares them with the usual ones. */
export class Tally {
  private readonly seeds: number
  private readonly usual: Usage
  private readonly uses = new Map(NAMES.map((excuse) => [excuse, UNUSED]))

  /**
   * @param seeds the length of the range, with the seeds that a filter skips. A filter may choose
   * exactly those that need an excuse, but it cannot find more of them than the range has.
   */
  constructor(seeds: number, usual: Usage) {
    this.seeds = seeds
    this.usual = usual
  }

  add(counts: Counts, size: number): void {
    for (const [excuse, count] of counts) {
      const { seeds, peak } = this.uses.get(excuse) ?? UNUSED
      this.uses.set(excuse, { seeds: seeds + 1, peak: Math.max(peak, Math.ceil(count / size)) })
    }
  }

  get usage(): Usage {
    return { seeds: this.seeds, excuses: Object.fromEntries(this.uses) }
  }

  /** The excuses that too many seeds have needed. */
  get excessive(): Excuse[] {
    return [...this.uses].flatMap(([each, { seeds }]) => (seeds > this.ceiling(each) ? [each] : []))
  }

  get table(): string {
    const line = (cells: readonly (string | number)[], text: string): string =>
      `${cells.map((each) => String(each).padStart(8)).join('')}  ${text}`
    const rows = [...this.uses].map(([excuse, { seeds, peak }]) =>
      line([seeds, this.ceiling(excuse), peak, peakCeiling(excuse, this.usual)], excuse),
    )
    return [line(['seeds', 'ceiling', 'peak', 'ceiling'], 'excuse'), ...rows].join('\n')
  }

  /** Seeds are independent of each other, so the number that need an excuse is binomial. */
  private ceiling(excuse: Excuse): number {
    const { seeds } = this.usual.excuses[excuse] ?? UNUSED
    const odds = (seeds + UNSEEN_SEEDS) / Math.max(1, this.usual.seeds - seeds)
    return mostByChance(this.seeds, ODDS_FACTOR * odds)
  }
}

function peakCeiling(excuse: Excuse, usual: Usage): number {
  return PEAK_FACTOR * Math.max(LOWEST_PEAK, (usual.excuses[excuse] ?? UNUSED).peak)
}

/** The binomial quantile at `1 - CHANCE`. Without logarithms, a long run would underflow. */
function mostByChance(trials: number, odds: number): number {
  let logProbability = -trials * Math.log1p(odds)
  let tail = 1
  for (let hits = 0; hits < trials; hits++) {
    tail -= Math.exp(logProbability)
    if (tail <= CHANCE) return hits
    logProbability += Math.log((odds * (trials - hits)) / (hits + 1))
  }
  return trials
}
