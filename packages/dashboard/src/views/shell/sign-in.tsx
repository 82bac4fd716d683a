import { batch, useSignal } from '@preact/signals'
import type { ComponentChildren } from 'preact'
import { ApiProblem, Mistake } from '../../api/problem.ts'
import { t } from '../../i18n/index.ts'
import { formText } from '../../parts/action-dialog.tsx'
import { cancelDialog, Dialog } from '../../parts/dialog.tsx'
import { Field } from '../../parts/field.tsx'
import { Problem } from '../../parts/notice.tsx'
import { connect } from '../../state/connection.ts'
import { accessOf, isReadToken, isSigningIn, signIn, useToken } from '../../state/session.ts'

async function signInWith(token: string): Promise<void> {
  // An agent's token is printable ASCII. With other letters, `fetch` fails as if the agent were down.
  if (/[^!-~]/.test(token)) throw new Mistake(t('signInWrong'))
  const access = await accessOf(token).catch((error: unknown) => {
    const isRejected = error instanceof ApiProblem && [401, 403].includes(error.status)
    throw isRejected ? new Mistake(t('signInWrong')) : error
  })
  if (access === 'read' && signIn.value === 'none') throw new Mistake(t('signInReadsOnly'))
  batch(() => {
    useToken(token)
    isReadToken.value = access === 'read'
    isSigningIn.value = false
    connect()
  })
}

/** Asks for a token that the agent was started with. */
export function SignInPage() {
  return (
    <div class="sign-in">
      <h1>{t('signInTitle')}</h1>
      <SignInForm />
    </div>
  )
}

/** Asks for a token on top of the page and of any other dialog, so that typed text survives. */
export function SignInDialog() {
  return (
    <Dialog
      title={t(signIn.value === 'none' ? 'signInToChange' : 'signInTitle')}
      onCancel={() => {
        isSigningIn.value = false
      }}
    >
      <SignInForm>
        <button type="button" onClick={cancelDialog}>
          {t('cancel')}
        </button>
      </SignInForm>
    </Dialog>
  )
}

function SignInForm({ children }: { readonly children?: ComponentChildren }) {
  const problem = useSignal<unknown>(
    signIn.value === 'wrong' ? new Mistake(t('signInWrong')) : undefined,
  )
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault()
        problem.value = undefined
        signInWith(formText(new FormData(event.currentTarget), 'token').trim()).catch(
          (error: unknown) => {
            problem.value = error
          },
        )
      }}
    >
      <p>{t(signIn.value === 'none' ? 'signInToChangeIntro' : 'signInIntro')}</p>
      {problem.value !== undefined && <Problem error={problem.value} />}
      <Field label={t('token')} hint={t('tokenHint')}>
        {(ids) => (
          <input
            {...ids}
            name="token"
            type="password"
            required
            autocomplete="current-password"
            spellcheck={false}
          />
        )}
      </Field>
      <div class="dialog-buttons">
        {children}
        <button type="submit" class="primary">
          {t('signIn')}
        </button>
      </div>
    </form>
  )
}
