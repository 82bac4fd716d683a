import { t } from '../../i18n/index.ts'
import { Logo, Sign } from '../../parts/icons.tsx'
import { SignInButton } from '../../parts/sign-in-button.tsx'
import { isReadToken, signIn } from '../../state/session.ts'
import { ConnectionState } from './connection-state.tsx'
import { openHelp } from './help-dialog.tsx'
import { Navigation } from './navigation.tsx'

export function Header() {
  return (
    <header class="head">
      <p class="brand">
        <Logo />
        hearsay
      </p>
      {signIn.value === 'none' && <Navigation />}
      <ConnectionState />
      {isReadToken.value && signIn.value === 'none' && <SignInButton />}
      <button
        type="button"
        class="quiet"
        aria-haspopup="dialog"
        title={t('settings')}
        onClick={openHelp}
      >
        <Sign name="settings" />
        <span class="hidden">{t('settings')}</span>
      </button>
    </header>
  )
}
