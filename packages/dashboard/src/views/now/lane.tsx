import { t } from '../../i18n/index.ts'
import { momentText } from '../../i18n/moment-text.ts'
import { spanText } from '../../i18n/span.ts'
import type { BoardRow } from '../../logic/board.ts'
import { formatTime } from '../../logic/format.ts'
import type { Band } from '../../logic/past.ts'
import { isCutOff, matrix, past } from '../../state/matrix.ts'
import { localMember, members } from '../../state/members.ts'
import { begin, end, placeOf } from '../../state/moment.ts'

const bandTexts: Readonly<Record<string, 'bandFailed' | 'bandHangs' | 'bandCutOff'>> = {
  failed: 'bandFailed',
  hangs: 'bandHangs',
  'cut-off': 'bandCutOff',
  split: 'bandCutOff',
}

/** Returns the periods (bands) that make up a row's timeline in the visible time range. */
function bandsOf(row: BoardRow): Band[] {
  const { value: known } = past
  if (known === undefined) return []
  const [only = ''] = row.members
  if (row.isMember && isCutOff.value && localMember.value?.name === only) return ownBands()
  if (row.isMember) return known.bands(only, begin.value, end.value)
  const whole: Band = { kind: 'heard', from: begin.value, to: end.value }
  const reported = new Set(
    Object.values(matrix.value?.sees ?? {}).flatMap((its) => Object.keys(its)),
  )
  const marked = row.members
    .filter((name) => known.hasChanged(name) || reported.has(name))
    .flatMap((name) => known.bands(name, begin.value, end.value))
  return [whole, ...marked.filter(({ kind }) => kind === 'doubted' || kind === 'lost')]
}

/**
 * Returns the timeline of this agent while it is cut off from the cluster. The agent is shown as
 * healthy until it was cut off, and as unreachable from then on.
 */
function ownBands(): Band[] {
  const verdict = matrix.value?.verdicts.find(({ code }) => code === 'cut-off')
  const since = Math.max(begin.value, Date.parse(verdict?.since ?? '') || begin.value)
  return [
    { kind: 'heard', from: begin.value, to: since },
    { kind: 'lost', from: since, to: end.value },
  ]
}

/**
 * Says why members of this row are unreachable, according to the agent's diagnosis. Returns
 * undefined if the diagnosis names none of them as unreachable.
 */
export function troubleOf(row: BoardRow): string | undefined {
  const verdict = matrix.value?.verdicts.find(
    ({ code, members: names }) =>
      code in bandTexts && names.some((name) => row.members.includes(name)),
  )
  if (verdict === undefined) return undefined
  const isSelf = isCutOff.value && localMember.value?.name === verdict.members[0]
  return t(isSelf ? 'hearsNobody' : (bandTexts[verdict.code] ?? 'bandLost'))
}

export function Lane({ row }: { readonly row: BoardRow }) {
  const bands = bandsOf(row)
  const isHearsay = isCutOff.value && !row.members.includes(localMember.value?.name ?? '')
  return (
    <td class="lane">
      {bands.map((band) => (
        <i
          key={`${band.kind} ${band.from}`}
          class={isHearsay && band.kind === 'lost' ? 'only' : band.kind}
          style={{ left: placeOf(band.from), right: `calc(100% - ${placeOf(band.to)})` }}
        >
          {band.kind === 'lost' && band.to === end.value && (
            <Words row={row} band={band} isHearsay={isHearsay} />
          )}
        </i>
      ))}
      <DoubtWords row={row} bands={bands} />
    </td>
  )
}

interface WordsProps {
  readonly row: BoardRow
  readonly band: Band
  readonly isHearsay: boolean
}

function Words({ row, band, isHearsay }: WordsProps) {
  const member = members.value?.get(row.members[0] ?? '')
  if (isHearsay) {
    const heard = member?.lastSeen
    return <span>{heard === undefined ? '' : t('lastHeard', { time: momentText(heard) })}</span>
  }
  // `band.from` is clipped to the visible time range, so take the time of the failure from the
  // member's record.
  const since = member?.state === 'failed' ? Date.parse(member.since ?? '') : band.from
  return (
    <>
      <span>{troubleOf(row) ?? t('bandLost')}</span>
      <span>{spanText(end.value - Math.min(since, band.from))}</span>
    </>
  )
}

/**
 * Labels a suspicion with its time and the member that raised it, if there is room beside the mark.
 */
function DoubtWords({ row, bands }: { readonly row: BoardRow; readonly bands: readonly Band[] }) {
  // Do not label a suspicion that directly follows a failure. It only means that some members have
  // not yet seen the recovery. Besides, the bar of the failure leaves no room for a label.
  const doubt = bands.findLast(
    ({ kind }, index) => kind === 'doubted' && bands[index - 1]?.kind !== 'lost',
  )
  if (!row.isMember || doubt === undefined) return null
  const by = past.value?.lastDoubt(row.name)?.by
  const time = formatTime(doubt.from)
  const text = by === undefined ? t('doubtedAt', { time }) : t('doubtedAtBy', { time, name: by })
  const part = (doubt.from - begin.value) / (end.value - begin.value)
  if (part > 0.35) {
    return (
      <span class="word before" style={{ left: placeOf(doubt.from) }}>
        {text}
      </span>
    )
  }
  const isFree = bands.every(({ from, kind }) => from <= doubt.from || kind === 'heard')
  if (!isFree) return null
  return (
    <span class="word" style={{ left: placeOf(doubt.to) }}>
      {text}
    </span>
  )
}
