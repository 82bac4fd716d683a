import { signal } from '@preact/signals'
import type { JSX } from 'preact'

/** The currently open dialog, if any. It is shown on top of every view. */
export const openDialog = signal<JSX.Element | undefined>(undefined)

export function closeDialog(): void {
  openDialog.value = undefined
}
