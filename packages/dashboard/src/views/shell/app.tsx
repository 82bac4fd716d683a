import { useSignalEffect } from '@preact/signals'
import type { JSX } from 'preact'
import { t } from '../../i18n/index.ts'
import { verdictWords } from '../../i18n/verdicts.ts'
import { visible } from '../../logic/visible.ts'
import { Loading } from '../../parts/notice.tsx'
import { useUnloadWarning } from '../../parts/unload-warning.ts'
import { hasData, isLive, stream } from '../../state/connection.ts'
import { hasDrafts } from '../../state/drafts.ts'
import { matrix } from '../../state/matrix.ts'
import { localMember } from '../../state/members.ts'
import { openDialog } from '../../state/open-dialog.ts'
import { type View, view } from '../../state/route.ts'
import { isSigningIn, signIn } from '../../state/session.ts'
import { ActionsView } from '../actions/actions-view.tsx'
import { EventsView } from '../events/events-view.tsx'
import { KeysView } from '../keys/keys-view.tsx'
import { StoreFull } from '../keys/store-full.tsx'
import { MembersView } from '../members/members-view.tsx'
import { NowView } from '../now/now-view.tsx'
import { TopicsView } from '../topics/topics-view.tsx'
import { WorkView } from '../work/work-view.tsx'
import { Disconnected } from './disconnected.tsx'
import { Header } from './header.tsx'
import { LiveRegions } from './live-regions.tsx'
import { viewTitles } from './navigation.tsx'
import { SignInDialog, SignInPage } from './sign-in.tsx'
import { VerdictLine } from './verdict-line.tsx'

const pages: Readonly<Record<View, () => JSX.Element>> = {
  now: NowView,
  members: MembersView,
  keys: KeysView,
  topics: TopicsView,
  events: EventsView,
  actions: ActionsView,
  work: WorkView,
}

export function App() {
  useSignalEffect(() => {
    const name = localMember.value?.name
    const [verdict] = matrix.value?.verdicts ?? []
    const title = isLive.value
      ? (verdict && verdictWords(verdict, name).text) || t(viewTitles[view.value])
      : t(hasData.value ? 'lost' : 'connecting')
    document.title = name === undefined ? 'hearsay' : `${title} · ${visible(name)} · hearsay`
  })
  useUnloadWarning(hasDrafts.value)
  const isSignedOut = signIn.value !== 'none' && !isSigningIn.value
  const Page = pages[view.value]
  return (
    <div class="app">
      {/* biome-ignore lint/a11y/useValidAnchor: it leads to a place in the page */}
      <a class="skip" href="#main" onClick={skipTo('main')}>
        {t('skipToMain')}
      </a>
      {!isSignedOut && (
        // biome-ignore lint/a11y/useValidAnchor: it leads to a place in the page
        <a class="skip" href="#navigation" onClick={skipTo('navigation')}>
          {t('skipToNavigation')}
        </a>
      )}
      <Header />
      <main id="main" tabindex={-1} data-stale={hasData.value && !isLive.value ? '' : undefined}>
        {signIn.value === 'none' && <Disconnected />}
        <StoreFull />
        {isSignedOut ? (
          <SignInPage />
        ) : hasData.value ? (
          <>
            {view.value !== 'now' && <VerdictLine />}
            <Page key={view.value} />
          </>
        ) : (
          <>
            <h1 class="hidden">{t(viewTitles[view.value])}</h1>
            {stream.value.phase !== 'waiting' && <Loading what={t('connecting')} />}
          </>
        )}
      </main>
      {openDialog.value}
      {isSigningIn.value && <SignInDialog />}
      <LiveRegions />
    </div>
  )
}

/**
 * Returns a click handler that focuses an element. A normal in-page link would not work, because
 * the URL's hash selects the view.
 */
function skipTo(id: string): (event: Event) => void {
  return (event) => {
    event.preventDefault()
    document.getElementById(id)?.focus()
  }
}
