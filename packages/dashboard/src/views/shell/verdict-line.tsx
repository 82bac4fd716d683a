import { t } from '../../i18n/index.ts'
import { spanText } from '../../i18n/span.ts'
import { verdictWords } from '../../i18n/verdicts.ts'
import { agentNow } from '../../state/connection.ts'
import { matrix, notices } from '../../state/matrix.ts'
import { doubted, localMember } from '../../state/members.ts'
import { routeHash } from '../../state/route.ts'
import { calmTitle } from '../now/calm-title.ts'

/** Repeats the headline of the Now view above the other views, as a link to it. */
export function VerdictLine() {
  const { value: view } = matrix
  // Render an empty line until the verdicts have loaded, so that the layout does not shift.
  if (view === undefined) return <p class="verdict-line">{'\u00a0'}</p>
  const [doubtful] = doubted.value
  const hasVerdicts = view.verdicts.length > 0
  const [verdict, ...others] = [...view.verdicts, ...notices.value]
  const name = localMember.value?.name
  if (verdict !== undefined && (hasVerdicts || doubtful === undefined)) {
    const { since } = verdict
    const ageMs = agentNow.value - Date.parse(since ?? '')
    return (
      <a class={`verdict-line ${hasVerdicts ? 'trouble' : 'doubted'}`} href={routeHash('now')}>
        <b>{verdictWords(verdict, name).text}</b>
        {since !== undefined && <span>{t('since', { span: spanText(ageMs) })}</span>}
        {others.length > 0 && <span>{t('andMore', { count: others.length })}</span>}
      </a>
    )
  }
  return (
    <a class={`verdict-line ${doubtful === undefined ? '' : 'doubted'}`} href={routeHash('now')}>
      {doubtful === undefined ? calmTitle() : <b>{t('doubtTitle', { name: doubtful.name })}</b>}
    </a>
  )
}
