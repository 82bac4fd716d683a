import { signal } from '@preact/signals'
import type { JSX } from 'preact'

/** The dialog that is open, over any view. */
export const openDialog = signal<JSX.Element | undefined>(undefined)

export function closeDialog(): void {
  openDialog.value = undefined
}
