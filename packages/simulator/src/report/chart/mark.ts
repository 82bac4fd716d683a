/** A point with its confidence interval. */
export interface Point {
  readonly x: number
  readonly y: number
  readonly xLow?: number
  readonly xHigh?: number
  readonly yLow?: number
  readonly yHigh?: number
  readonly label?: string
  /** Whether the point is highlighted, for example because it belongs to the Pareto set. */
  readonly isChosen?: boolean
}

/**
 * One element of a chart. The index `series`, counted from 0, decides its colour, shape and dashes.
 */
export type Mark =
  | {
      readonly kind: 'line'
      readonly series: number
      readonly name?: string
      readonly points: readonly (readonly [x: number, y: number])[]
    }
  | {
      readonly kind: 'points'
      readonly series: number
      readonly name?: string
      readonly points: readonly Point[]
    }
  /** A horizontal reference line across the whole chart. */
  | { readonly kind: 'rule'; readonly at: number; readonly label: string }

export function extentOf(marks: readonly Mark[], axis: 'x' | 'y'): number[] {
  return marks.flatMap((mark) => {
    if (mark.kind === 'rule') return axis === 'y' ? mark.at : []
    if (mark.kind === 'line') return mark.points.map(([x, y]) => (axis === 'x' ? x : y))
    return mark.points.flatMap((point) =>
      [point[axis], point[`${axis}Low`], point[`${axis}High`]].filter(
        (value) => value !== undefined,
      ),
    )
  })
}
