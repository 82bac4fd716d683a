import { t } from '../../i18n/index.ts'
import { Sign } from '../../parts/icons.tsx'
import { isLive, stream } from '../../state/connection.ts'
import { isCutOff, matrix } from '../../state/matrix.ts'
import { localMember } from '../../state/members.ts'
import { hashWithPreferences } from '../../state/preferences.ts'
import { signIn } from '../../state/session.ts'
import { health } from '../../state/stats.ts'

/** Shows whether the page is connected, to which agent, and that agent's local health score. */
export function ConnectionState() {
  if (signIn.value !== 'none') return null
  const score = health.value ?? 0
  const state = !isLive.value
    ? t(stream.value.phase === 'connecting' ? 'connecting' : 'offline')
    : t('live')
  return (
    <p class="connection">
      <span class={isLive.value && !isCutOff.value ? 'beat' : 'beat off'} />
      <span>
        <span>{state}</span> <AgentMenu /> {isLive.value && isCutOff.value && t('aloneState')}
      </span>
      {score > 0 && (
        <span class="badge state-suspect" title={t('healthMeaning')}>
          <Sign name="warning" />
          {t('healthScore', { score })}
        </span>
      )}
    </p>
  )
}

/**
 * Shows which agent serves this page, with a menu to switch to another. Each agent's page shows
 * that agent's own view.
 */
function AgentMenu() {
  const name = localMember.value?.name
  if (name === undefined) return null
  const others = Object.entries(matrix.value?.http ?? {}).filter(([other]) => other !== name)
  return (
    <span class="through">
      {t('through')}{' '}
      {others.length === 0 ? (
        <b>{name}</b>
      ) : (
        <select
          aria-label={t('otherAgent')}
          title={t('otherAgent')}
          value=""
          onChange={({ currentTarget: { value } }) => {
            location.assign(`${location.protocol}//${value}/${hashWithPreferences()}`)
          }}
        >
          <option value="">{name}</option>
          {others.map(([other, address]) => (
            <option key={other} value={address}>
              {other} ({address})
            </option>
          ))}
        </select>
      )}
    </span>
  )
}
