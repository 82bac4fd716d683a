import { type Estimate, meanEstimate } from '../statistics/estimate.ts'
import { type FigureName, figureNames, figures, valueText } from './figures.ts'
import type { RunSummary } from './run-summary.ts'

export interface Result {
  readonly figure: FigureName
  /** The mean of the runs, with Student's interval. */
  readonly estimate: Estimate
  readonly least: number
  readonly most: number
}

/** All figures that the runs have, in the order of the table. */
export function resultsOf(runs: readonly RunSummary[]): Result[] {
  return figureNames.flatMap((figure) => {
    const values = runs.flatMap((run) => run.figures[figure] ?? [])
    if (values.length === 0) return []
    const estimate = meanEstimate(values)
    // A figure cannot be below 0 nor a share above 1, even if the interval of a few runs says so.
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
 * give "always".
 */
function intervalText({ low, high, count }: Estimate, text: (value: number) => string): string {
  if (count < 2 || !Number.isFinite(high)) return ''
  return low === high ? 'always' : `${text(low)} … ${text(high)}`
}
