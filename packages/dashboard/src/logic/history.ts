import type { Column, History } from '../api/types.ts'

/** Both the agent and the page keep 15 minutes of metrics. */
const keptSeconds = 15 * 60

/**
 * Appends new rows of metrics, and drops the rows that are at least 15 minutes older than the
 * newest one.
 */
export function mergeHistory(known: History | undefined, more: History): History {
  if (known === undefined || known.intervalMs !== more.intervalMs) return more
  const newest = known.columns.time.at(-1) ?? -Infinity
  const fresh = indexes(more.columns.time, (time) => time > newest)
  if (fresh.length === 0) return known
  const last = more.columns.time.at(-1) ?? newest
  const kept = indexes(known.columns.time, (time) => time > last - keptSeconds)
  const columns: Record<string, Column> = {}
  for (const name of new Set([...Object.keys(known.columns), ...Object.keys(more.columns)])) {
    columns[name] = [
      ...kept.map((index) => known.columns[name]?.[index] ?? null),
      ...fresh.map((index) => more.columns[name]?.[index] ?? null),
    ]
  }
  // Every row has a time, so that column has no gaps.
  return { intervalMs: more.intervalMs, columns: columns as History['columns'] }
}

function indexes(times: readonly number[], fits: (time: number) => boolean): number[] {
  return times.flatMap((time, index) => (fits(time) ? [index] : []))
}
