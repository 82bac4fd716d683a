// A draft belongs to its key, so it outlives the pane that shows it and any change of the stored
// value. Only a successful save or the user ends it.
import { computed, signal } from '@preact/signals'
import type { Seen, Stored } from '../api/kv.ts'
import { isConflict } from '../api/problem.ts'
import { t } from '../i18n/index.ts'
import { type EditedText, savedText } from '../logic/edited-text.ts'
import { say } from './announcements.ts'
import { writeKey } from './keys.ts'

export interface Draft {
  readonly text: EditedText
  /** The value that the draft replaces. Saving fails if the key has another version. */
  readonly over: Seen
  /**
   * The other writer's value that made the last save fail. It does not follow later writes, because
   * the user could then overwrite a value that appeared just before the click.
   */
  readonly theirs?: Stored | undefined
  readonly isSaving?: boolean
  /** The error of the last save, unless that was a conflict. */
  readonly problem?: unknown
}

/** The unsaved edits, by key. */
export const drafts = signal<ReadonlyMap<string, Draft>>(new Map())
export const hasDrafts = computed(() => drafts.value.size > 0)

export function setDraft(key: string, draft: Draft | undefined): void {
  const next = new Map(drafts.value)
  if (draft === undefined) next.delete(key)
  else next.set(key, draft)
  drafts.value = next
}

/**
 * Saves a key's draft, over the other writer's value if a conflict is shown.
 * @param reread reads the key again, and shows its value
 */
export async function saveDraft(key: string, reread: () => Promise<Stored>): Promise<void> {
  const draft = drafts.value.get(key)
  if (draft === undefined || draft.isSaving === true) return
  // The user may go on typing during the save.
  const latest = () => drafts.value.get(key) ?? draft
  const update = (change: Partial<Draft>) => setDraft(key, { ...latest(), ...change })
  const over = draft.theirs === undefined ? draft.over : draft.theirs
  const expiresAt = over?.expiresAt
  update({ isSaving: true, problem: undefined })
  try {
    const bytes = new TextEncoder().encode(savedText(draft.text))
    const version = await writeKey(key, bytes, over, { expires: expiresAt })
    // The pane's polling reports a failed read.
    await reread().catch(() => undefined)
    const { text } = latest()
    setDraft(key, text === draft.text ? undefined : { text, over: { version, expiresAt } })
    say(t('keyWritten', { key }))
  } catch (problem) {
    const theirs = isConflict(problem) ? await reread().catch(() => undefined) : undefined
    update({ isSaving: false, ...(theirs === undefined ? { problem } : { theirs }) })
  }
}
