import { useSignal } from '@preact/signals'
import type { ComponentChildren } from 'preact'
import { useEffect, useId, useRef } from 'preact/hooks'
import { t } from '../i18n/index.ts'
import { closeDialog } from '../state/open-dialog.ts'
import { useUnloadWarning } from './unload-warning.ts'

interface DialogProps {
  readonly title: string
  readonly children: ComponentChildren
  /**
   * Whether an action is in progress. The dialog then ignores Escape, because closing would not
   * stop the action.
   */
  readonly isBusy?: boolean
  /** Closes a dialog that is not the one in `openDialog`. Its text is discarded without a question. */
  readonly onCancel?: () => void
}

/**
 * A modal dialog. It is open while it is rendered, and the browser keeps the focus inside. Every
 * way to cancel it asks before it discards typed text.
 */
export function Dialog({ title, children, isBusy = false, onCancel }: DialogProps) {
  const dialog = useRef<HTMLDialogElement>(null)
  const titleId = useId()
  const hasText = useSignal(false)
  useUnloadWarning(hasText.value && onCancel === undefined)
  const cancel = (event: Event): void => {
    event.preventDefault()
    if (onCancel !== undefined) onCancel()
    else if (!isBusy && (!hasText.value || confirm(t('discardTyped')))) closeDialog()
  }
  useEffect(() => {
    const element = dialog.current
    const before = document.activeElement
    element?.showModal()
    return () => {
      element?.close()
      if (before instanceof HTMLElement) before.focus()
    }
  }, [])
  return (
    <dialog
      ref={dialog}
      aria-labelledby={titleId}
      onInput={({ target }) => {
        if (target instanceof Element && !target.matches('[type=checkbox], [type=radio]'))
          hasText.value = true
      }}
      // Browsers let a page prevent only the first of several `cancel` events, but every key press.
      onKeyDown={(event) => {
        if (event.key === 'Escape' && !event.isComposing) cancel(event)
      }}
      onCancel={cancel}
      // A phone's Back button closes the dialog at its second press, whatever the user answers.
      onClose={() => dialog.current?.showModal()}
    >
      <h2 id={titleId}>{title}</h2>
      {children}
    </dialog>
  )
}

/** The click handler of a button that cancels its dialog, as Escape does. */
export function cancelDialog({ currentTarget }: { readonly currentTarget: Element }): void {
  currentTarget.closest('dialog')?.dispatchEvent(new Event('cancel'))
}
