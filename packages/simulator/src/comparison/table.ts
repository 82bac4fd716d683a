import { figureNames, figures, valueText } from '../results/figures.ts'
import { letterOf, type Objectives, type Outcome } from './candidate.ts'

/**
 * Formats a table with a row for each figure and a column for each candidate (a set of settings).
 * Candidates of the Pareto set are marked. The legend explains the letters above the columns.
 */
export function comparisonTable(
  outcomes: readonly Outcome[],
  { rows: objectives }: Objectives,
): { legend: string[]; headings: string[]; rows: string[][] } {
  const headings = outcomes.map((_, index) => {
    const letter = letterOf(index)
    return objectives[index]?.isPareto === true ? `${letter} ★` : letter
  })
  const shown = figureNames.filter((name) =>
    outcomes.some(({ results }) => results.some(({ figure }) => figure === name)),
  )
  const rows = shown.map((name) => [
    figures[name].label,
    ...outcomes.map(({ results }) => {
      const estimate = results.find(({ figure }) => figure === name)?.estimate
      if (estimate === undefined) return '–'
      const { value, low, high } = estimate
      const { unit } = figures[name]
      const text = (each: number): string => valueText(each, unit)
      if (!Number.isFinite(high) || high <= low) return text(value)
      // A confidence interval that was clamped at 0 or 100 % is not symmetric, so show both ends
      // instead of ±.
      const isCutOff = low === 0 || (unit === 'share' && high === 1)
      const interval = isCutOff ? `(${text(low)} … ${text(high)})` : `±${text(high - value)}`
      return `${text(value)} ${interval}`
    }),
  ])
  const legend = outcomes.map(({ label }, index) => `${letterOf(index)}  ${label}`)
  return { legend, headings: ['FIGURE', ...headings], rows }
}
