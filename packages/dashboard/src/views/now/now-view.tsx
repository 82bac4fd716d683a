import type { View } from '../../api/types.ts'
import { t } from '../../i18n/index.ts'
import { boardOf } from '../../logic/board.ts'
import { LoadingView } from '../../parts/notice.tsx'
import { matrix } from '../../state/matrix.ts'
import { members } from '../../state/members.ts'
import { begin, moment, placeOf } from '../../state/moment.ts'
import { Axis } from './axis.tsx'
import { Charts } from './charts.tsx'
import { Headline } from './headline.tsx'
import { Lines } from './lines.tsx'
import { Row } from './row.tsx'

/**
 * The dashboard's first view. It shows the current problem, the recommended steps to fix it, and
 * the members' recent history.
 */
export function NowView() {
  const { value: view } = matrix
  if (view === undefined || members.value === undefined) {
    return <LoadingView title={t('viewNow')} what={t('membersLoading')} />
  }
  const board = boardOf(view, members.value, (count) => t('countMembers', { count }))
  const { columns, hasLines, rows } = board
  return (
    <div class="now-view">
      <Headline />
      <section
        class={moment.value === undefined ? 'board' : 'board then'}
        style={{ '--n': columns.length, '--r': rows.length, '--thin': `${lineHeight(view)}px` }}
        aria-label={t('boardLabel')}
      >
        <Axis columns={columns} hasLines={hasLines} />
        <table class={hasLines ? 'rows dense' : 'rows'} aria-label={t('boardLabel')}>
          <tbody>
            {rows.map((row) => {
              const Shown = hasLines ? Lines : Row
              return <Shown key={row.name} row={row} columns={columns} />
            })}
          </tbody>
        </table>
        <Charts />
        <div class="over" aria-hidden="true">
          <ProblemStart />
          {moment.value !== undefined && (
            <div class="cursor" style={{ left: placeOf(moment.value) }} />
          )}
        </div>
      </section>
      <ul class="key">
        <li class="key-heard">{t('keyHeard')}</li>
        <li class="key-doubted">{t('keyDoubted')}</li>
        <li class="key-lost">{t('keyLost')}</li>
        <li class="key-one">{t('keyOne')}</li>
        <li class="key-silent">{t('keySilent')}</li>
      </ul>
    </div>
  )
}

/**
 * The height of a member's line. All lines together should fit on a screen, but stay
 * distinguishable.
 */
function lineHeight({ members: { length } }: View): number {
  return Math.max(2, Math.min(6, Math.floor(420 / length)))
}

/** A vertical line through all rows that marks when the most serious problem began. */
function ProblemStart() {
  const since = Date.parse(matrix.value?.verdicts[0]?.since ?? '')
  if (moment.value !== undefined || !(since > begin.value)) return null
  return <div class="began" style={{ left: placeOf(since) }} />
}
