import type { FigureName } from '../results/figures.ts'
import { type Result, resultsOf } from '../results/results.ts'
import type { RunSummary } from '../results/run-summary.ts'
import type { Scenario } from '../scenario.ts'
import { type Estimate, meanEstimate } from '../statistics/estimate.ts'
import { paretoSet } from './pareto.ts'

/** One of the sets of settings that are compared. */
export interface Candidate {
  readonly label: string
  readonly scenario: Scenario
  /**
   * The command-line flags that run this candidate on its own, in addition to the flags that all
   * candidates share.
   */
  readonly flags?: string
}

export interface Outcome extends Candidate {
  readonly runs: readonly RunSummary[]
  readonly results: readonly Result[]
}

/** Returns a candidate's short name for plots and tables, where its label does not fit. */
export function letterOf(index: number): string {
  const letter = String.fromCharCode(65 + (index % 26))
  return index < 26 ? letter : `${letter}${Math.floor(index / 26)}`
}

/**
 * Computes a candidate's results from its runs. Runs that were cut short can mislead, so they are
 * used only if no run is complete.
 */
export function outcomeOf(candidate: Candidate, runs: readonly RunSummary[]): Outcome {
  const complete = runs.filter((run) => run.complete)
  return { ...candidate, runs, results: resultsOf(complete.length > 0 ? complete : runs) }
}

/**
 * The three goals by which sets of settings are compared: latency, false positives and bytes sent.
 * Lower is better for each.
 */
export interface Objectives {
  /** The name of the figure that measures latency in this scenario. */
  readonly latency: FigureName | undefined
  readonly rows: readonly Objective[]
}

export interface Objective {
  readonly latency: Estimate | undefined
  /** How often a running member was declared failed, as the mean over the runs. */
  readonly falsePositives: Estimate | undefined
  readonly bytes: Estimate | undefined
  /**
   * Whether the candidate is Pareto-optimal: no other candidate is at least as good in latency,
   * false positives and bytes, and better in one of them.
   */
  readonly isPareto: boolean
}

const latencies = [
  'detectionByAllMs',
  'convergenceMs',
  'bootstrapMs',
  'spreadP99Ms',
] as const satisfies readonly FigureName[]

export function objectivesOf(outcomes: readonly Outcome[]): Objectives {
  const estimate = ({ results }: Outcome, name: FigureName) =>
    results.find(({ figure }) => figure === name)?.estimate
  const latency = latencies.find((name) => outcomes.some((each) => estimate(each, name)))
  const rows = outcomes.map((outcome) => ({
    latency: latency === undefined ? undefined : estimate(outcome, latency),
    falsePositives: falsePositives(outcome),
    bytes: estimate(outcome, 'bytesOutMean'),
  }))
  const isPareto = paretoSet(
    rows.map((row) => [row.latency?.value, row.falsePositives?.value, row.bytes?.value]),
  )
  return {
    latency,
    rows: rows.map((row, index) => ({ ...row, isPareto: isPareto[index] ?? false })),
  }
}

function falsePositives({ runs }: Outcome): Estimate | undefined {
  const values = runs.flatMap(({ figures }) => {
    const { falsePositivesAtHealthy, falsePositivesAtFaulty } = figures
    if (falsePositivesAtHealthy === undefined) return []
    return [falsePositivesAtHealthy + (falsePositivesAtFaulty ?? 0)]
  })
  return values.length === 0 ? undefined : meanEstimate(values)
}
