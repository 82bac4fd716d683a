import { t } from '../i18n/index.ts'
import { isSigningIn } from '../state/session.ts'

/** Lets a user with the read token sign in with the token that may write. */
export function SignInButton() {
  return (
    <button
      type="button"
      aria-haspopup="dialog"
      onClick={() => {
        isSigningIn.value = true
      }}
    >
      {t('signInToChange')}
    </button>
  )
}
