import { useSignal } from '@preact/signals'
import type { ComponentChildren } from 'preact'
import { t } from '../i18n/index.ts'
import { say } from '../state/announcements.ts'
import { isOutdated } from '../state/connection.ts'
import { closeDialog } from '../state/open-dialog.ts'
import { isReadToken } from '../state/session.ts'
import { Buttons } from './confirmation.tsx'
import { cancelDialog, Dialog } from './dialog.tsx'
import { Problem, Progress } from './notice.tsx'
import { SignInButton } from './sign-in-button.tsx'

interface ActionDialogProps {
  readonly title: string
  /** A sentence that explains what the action does, and which members it affects. */
  readonly intro: string
  /** The text of the button: a verb, not "OK". By default the title. */
  readonly confirm?: string
  readonly isDangerous?: boolean
  /**
   * Carries out the action, and resolves with a message. If it rejects, the dialog stays open with
   * the error. It also stays open if there is no message, because it has something more to ask.
   */
  readonly run: (form: FormData) => Promise<string | undefined>
  /** The `Confirmation` of a destructive action. It stands between the error and the buttons. */
  readonly confirmation?: ComponentChildren
  readonly children?: ComponentChildren
}

/**
 * A dialog that asks for confirmation of an action. It stays open until the action has succeeded or
 * the user cancels.
 */
export function ActionDialog(props: ActionDialogProps) {
  const { title, intro, confirm = title, isDangerous, run, confirmation, children } = props
  const isBusy = useSignal(false)
  const problem = useSignal<unknown>(undefined)

  const submit = async (form: HTMLFormElement): Promise<void> => {
    if (isBusy.value) return
    isBusy.value = true
    setReadOnly(form, true)
    problem.value = undefined
    try {
      const message = await run(new FormData(form))
      if (message === undefined) return
      say(message)
      closeDialog()
    } catch (error) {
      problem.value = error
    } finally {
      isBusy.value = false
      setReadOnly(form, false)
    }
  }
  return (
    <Dialog title={title} isBusy={isBusy.value}>
      <form
        onSubmit={(event) => {
          event.preventDefault()
          void submit(event.currentTarget)
        }}
      >
        <div class="intro">
          <p>{intro}</p>
        </div>
        {children}
        {problem.value !== undefined && <Problem error={problem.value} />}
        {isOutdated(problem.value) && <p role="status">{t('repeatAction')}</p>}
        {confirmation}
        <Buttons class="dialog-buttons" message={problem.value}>
          <button type="button" onClick={cancelDialog} disabled={isBusy.value}>
            {t('cancel')}
          </button>
          {isReadToken.value ? (
            <SignInButton />
          ) : (
            <button
              type="submit"
              class={isDangerous ? 'danger' : 'primary'}
              aria-disabled={isBusy.value}
            >
              {isBusy.value ? t('working') : confirm}
            </button>
          )}
        </Buttons>
        {isBusy.value && <Progress />}
      </form>
    </Dialog>
  )
}

/**
 * Text that is typed during an action would be lost when the dialog closes. Unlike a disabled
 * field, a read-only field keeps the focus.
 */
function setReadOnly(form: HTMLFormElement, isReadOnly: boolean): void {
  const fields = form.querySelectorAll<HTMLInputElement | HTMLTextAreaElement>('input, textarea')
  for (const field of fields) field.readOnly = isReadOnly
}

export function formText(form: FormData, name: string): string {
  const value = form.get(name)
  return typeof value === 'string' ? value : ''
}
