/**
 * Returns for each candidate whether it is Pareto-optimal. Lower values are better. A candidate is
 * optimal unless another candidate is no worse in any value, and better in at least one. A missing
 * value is treated as the worst.
 */
export function paretoSet(candidates: readonly (readonly (number | undefined)[])[]): boolean[] {
  const costs = candidates.map((values) => values.map((value) => value ?? Number.POSITIVE_INFINITY))
  return costs.map((own) => !costs.some((other) => beats(other, own)))
}

function beats(one: readonly number[], other: readonly number[]): boolean {
  return (
    one.every((value, index) => value <= (other[index] ?? value)) &&
    one.some((value, index) => value < (other[index] ?? value))
  )
}
