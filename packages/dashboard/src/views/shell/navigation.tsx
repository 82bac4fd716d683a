import { t } from '../../i18n/index.ts'
import { routeHash, view, views } from '../../state/route.ts'

export const viewTitles = {
  now: 'viewNow',
  members: 'viewMembers',
  keys: 'viewKeys',
  topics: 'viewTopics',
  events: 'viewEvents',
  actions: 'viewActions',
  work: 'viewWork',
} as const

export function Navigation() {
  return (
    <nav id="navigation" class="nav" tabindex={-1} aria-label={t('navigation')}>
      <ul>
        {views.map((each) => (
          <li key={each}>
            <a href={routeHash(each)} aria-current={view.value === each ? 'page' : undefined}>
              {t(viewTitles[each])}
            </a>
          </li>
        ))}
      </ul>
    </nav>
  )
}
