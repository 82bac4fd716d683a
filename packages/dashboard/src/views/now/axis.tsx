import { t } from '../../i18n/index.ts'
import type { BoardRow } from '../../logic/board.ts'
import { formatTime } from '../../logic/format.ts'
import { shortestName, shortName } from '../../parts/member-name.tsx'
import { activeObserver, chooseObserver, matrix } from '../../state/matrix.ts'
import {
  begin,
  end,
  goBackTo,
  lookAt,
  minutesShown,
  moment,
  placeOf,
  ranges,
  showMinutes,
} from '../../state/moment.ts'
import { isReporting } from './cells.ts'

/** The minutes between two labels on the time axis, for each time range. */
const tickMinutes = { 2: 0.5, 10: 2, 60: 10 } as const

interface AxisProps {
  readonly columns: readonly BoardRow[]
  /** Whether the width of a column depends on its number of members. */
  readonly hasLines: boolean
}

/**
 * The header of the member state chart: a time axis on which the user can pick a past moment, and
 * the names of the observing members.
 */
export function Axis({ columns, hasLines }: AxisProps) {
  const widths = columns.map(({ members }) => `${members.length}fr`).join(' ')
  return (
    <div class="axis">
      <div class="range">
        <ObserverMenu />
        <Range />
      </div>
      <Ticks />
      <div class="by" style={hasLines ? { gridTemplateColumns: widths } : {}}>
        <i>{t(hasLines ? 'heardByEach' : 'heardBy')}</i>
        {columns.map((column) => (
          <b
            key={column.name}
            class={column.members.some(isReporting) ? '' : 'mute'}
            title={column.name}
          >
            <bdi>{shortestName(column.name)}</bdi>
          </b>
        ))}
      </div>
    </div>
  )
}

/** A menu for choosing the member from whose point of view the member state chart is drawn. */
function ObserverMenu() {
  const names = Object.keys(matrix.value?.sees ?? {}).sort()
  return (
    <select
      aria-label={t('eyes')}
      value={activeObserver.value ?? ''}
      onChange={({ currentTarget: { value } }) => chooseObserver(value === '' ? undefined : value)}
    >
      <option value="">{t('eyesAll')}</option>
      {names.map((name) => (
        <option key={name} value={name}>
          {t('eyesOf', { name: shortName(name) })}
        </option>
      ))}
    </select>
  )
}

function Range() {
  return (
    <select
      aria-label={t('range')}
      value={minutesShown.value}
      onChange={({ currentTarget: { value } }) => showMinutes(Number(value))}
    >
      {ranges.map((minutes) => (
        <option key={minutes} value={minutes}>
          {t('lastMinutes', { minutes })}
        </option>
      ))}
    </select>
  )
}

function Ticks() {
  const stepMs = tickMinutes[minutesShown.value] * 60_000
  const first = Math.ceil(begin.value / stepMs) * stepMs
  const ticks = Array.from({ length: 8 }, (_, index) => first + index * stepMs)
  const since = Date.parse(matrix.value?.verdicts[0]?.since ?? '')
  const hasMark = since > begin.value && since < end.value - stepMs * 0.9
  const time = formatTime(moment.value ?? end.value)
  const shown = ticks.filter(
    (at) => at < end.value && (!hasMark || Math.abs(at - since) > stepMs / 2),
  )
  return (
    <div class="ticks">
      {shown.map((at) => (
        <div key={at} class="tick" style={{ left: placeOf(at) }}>
          <span>{formatTime(at).slice(0, stepMs < 60_000 ? 8 : 5)}</span>
        </div>
      ))}
      {hasMark && (
        <div class="tick" style={{ left: placeOf(since) }}>
          <button type="button" class="mark" title={t('goBack')} onClick={() => goBackTo(since)}>
            {formatTime(since)}
          </button>
        </div>
      )}
      <span class="now">{t(moment.value === undefined ? 'nowAt' : 'thenAt', { time })}</span>
      <input
        type="range"
        aria-label={t('momentShown')}
        aria-valuetext={time}
        min={0}
        max={minutesShown.value * 60}
        value={Math.round(((moment.value ?? end.value) - begin.value) / 1_000)}
        onInput={({ currentTarget: { max, value } }) =>
          lookAt(value === max ? undefined : begin.value + Number(value) * 1_000)
        }
        onKeyDown={({ key }) => {
          if (key === 'Escape') lookAt(undefined)
        }}
      />
    </div>
  )
}
