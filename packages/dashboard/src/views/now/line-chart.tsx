import { t } from '../../i18n/index.ts'
import { history } from '../../state/history.ts'
import { begin, end } from '../../state/moment.ts'

interface LineChartProps {
  readonly title: string
  readonly about: string
  /** The columns of the agent's metrics history whose sum the chart shows. */
  readonly columns: readonly string[]
  /** A factor by which all values are multiplied. */
  readonly times?: number
  readonly format: (value: number) => string
}

/**
 * A line chart with the current value and the maximum. It shares its time axis with the member
 * state chart.
 */
export function LineChart({ title, about, columns, times = 1, format }: LineChartProps) {
  const kept = history.value?.columns
  if (kept === undefined) return null
  const points = kept.time.flatMap((seconds, index) => {
    const values = columns.map((column) => kept[column]?.[index] ?? null)
    const at = seconds * 1_000
    if (at < begin.value || values.every((value) => value === null)) return []
    return [{ at, value: times * values.reduce<number>((sum, value) => sum + (value ?? 0), 0) }]
  })
  const max = Math.max(...points.map(({ value }) => value), 0)
  const latest = points.at(-1)?.value
  const x = (at: number): string =>
    (((at - begin.value) / (end.value - begin.value)) * 1_000).toFixed(1)
  const line = points.map(
    ({ at, value }) => `${x(at)} ${(96 - (value / (max || 1)) * 90).toFixed(1)}`,
  )
  return (
    <div class="row chart-row">
      <div class="name">
        <b>{title}</b>
        <small>{about}</small>
      </div>
      <div class="lane">
        <svg viewBox="0 0 1000 100" preserveAspectRatio="none" aria-hidden="true">
          {line.length > 1 && <path d={`M${line.join('L')}`} />}
        </svg>
      </div>
      <p class="value">
        <b>{latest === undefined ? '–' : format(latest)}</b>{' '}
        {points.length > 0 && t('seriesMost', { value: format(max) })}
      </p>
    </div>
  )
}
