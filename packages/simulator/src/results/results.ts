import { type Estimate, meanEstimate } from '../statistics/estimate.ts'
import { type FigureName, figureNames, figures, valueText } from './figures.ts'
import type { RunSummary } from './run-summary.ts'

export interface Result {
  readonly figure: FigureName
  /** The mean over the runs, with its confidence interval (Student's t). */
  readonly estimate: Estimate
  readonly least: number
  readonly most: number
}

/**
 * Aggregates each figure over the runs, in the order of `figures`. A figure that no run has
 * measured is left out.
 */
export function resultsOf(runs: readonly RunSummary[]): Result[] {
  return figureNames.flatMap((figure) => {
    const values = runs.flatMap((run) => run.figures[figure] ?? [])
    if (values.length === 0) return []
    const estimate = meanEstimate(values)
    // With few runs, the confidence interval can extend below 0, or above 1 for a share. Such
    // values are impossible, so clamp it.
    const low = Math.max(0, estimate.low)
    const isShare = figures[figure].unit === 'share' && estimate.count > 1
    const high = isShare ? Math.min(1, estimate.high) : estimate.high
    return [
      {
        figure,
        estimate: { ...estimate, low, high },
        least: Math.min(...values),
        most: Math.max(...values),
      },
    ]
  })
}

export const resultHeadings = ['FIGURE', 'MEAN', '95 % INTERVAL', 'LEAST', 'MOST', 'RUNS'] as const

export function resultCells({ figure, estimate, least, most }: Result): string[] {
  const { label, unit } = figures[figure]
  const text = (value: number) => valueText(value, unit)
  return [
    label,
    text(estimate.value),
    intervalText(estimate, text),
    text(least),
    text(most),
    String(estimate.count),
  ]
}

/**
 * Formats a confidence interval. A single run gives empty text, and runs with identical results
 * say so.
 */
function intervalText({ low, high, count }: Estimate, text: (value: number) => string): string {
  if (count < 2 || !Number.isFinite(high)) return ''
  return low === high ? 'same in all runs' : `${text(low)} … ${text(high)}`
}
