import type { ComponentChildren, JSX } from 'preact'
import { openDialog } from '../state/open-dialog.ts'
import { isReadToken } from '../state/session.ts'

interface DialogButtonProps {
  readonly opens: JSX.Element
  readonly class?: string
  readonly disabled?: boolean
  readonly 'aria-label'?: string
  readonly children: ComponentChildren
}

/** Opens a dialog that changes something. A user with the read token gets no such button. */
export function DialogButton({ opens, ...attributes }: DialogButtonProps) {
  if (isReadToken.value) return null
  const open = (): void => {
    openDialog.value = opens
  }
  return <button type="button" aria-haspopup="dialog" onClick={open} {...attributes} />
}
