// A draft belongs to its key, so it outlives the pane that shows it and any change of the stored
// value. Only a successful save or the user ends it.
import { computed, signal } from '@preact/signals'
import type { Seen, Stored } from '../api/kv.ts'
import { t } from '../i18n/index.ts'
import { isSameBytes } from '../logic/bytes.ts'
import { type EditedText, savedText } from '../logic/edited-text.ts'
import { say } from './announcements.ts'
import { agentNow, isOutdated } from './connection.ts'
import type { KeyWriter } from './key-writer.ts'

export interface Draft {
  readonly text: EditedText
  /** The value that the draft replaces. Saving fails if the key has another version. */
  readonly over: Seen
  /** The expiry of the value that the user began to edit. Another writer's expiry is never adopted. */
  readonly expiresAt: string | undefined
  readonly dropsExpiry?: boolean
  readonly writer: KeyWriter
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

/**
 * The version from which the user last copied text, by key. Text that is pasted back may lack any
 * later change, even if the editor has shown that change meanwhile.
 */
export const copiedFrom = new Map<string, Seen>()
/** The key and version of the latest successful save. */
export const lastSaved = signal<{ readonly key: string; readonly version: string } | undefined>(
  undefined,
)

export function setDraft(key: string, draft: Draft | undefined): void {
  const next = new Map(drafts.value)
  if (draft === undefined) next.delete(key)
  else next.set(key, draft)
  drafts.value = next
}

/**
 * Returns the expiry that a draft can keep. An expiry in the past would delete the saved value, and
 * a key that is created again has none.
 */
export function expiryOf({ expiresAt }: Draft, stored: Stored | undefined): string | undefined {
  return stored !== null && Date.parse(expiresAt ?? '') > agentNow.value ? expiresAt : undefined
}

/**
 * Saves a draft, over the other writer's value if a conflict is shown.
 * @param stored the key as the page shows it. If it is shown as deleted, it is created again
 * @param reread reads the key again, and shows its value
 */
export async function saveDraft(
  key: string,
  draft: Draft,
  stored: Stored | undefined,
  reread: () => Promise<Stored>,
): Promise<void> {
  // The user may go on typing during the save.
  const latest = () => drafts.value.get(key) ?? draft
  if (latest().isSaving === true) return
  const update = (change: Partial<Draft>) => setDraft(key, { ...latest(), ...change })
  const over = stored === null || draft.theirs === null ? null : (draft.theirs ?? draft.over)
  const expires = draft.dropsExpiry === true ? undefined : expiryOf(draft, stored)
  update({ isSaving: true, problem: undefined })
  try {
    const bytes = bytesOf(draft)
    const outcome = await draft.writer.write(key, bytes, over, { expires }, reread)
    if ('theirs' in outcome) return update({ isSaving: false, ...outcome })
    // The pane's polling reports a failed read.
    await reread().catch(() => undefined)
    if (latest().text === draft.text) setDraft(key, undefined)
    else update({ isSaving: false, over: outcome, expiresAt: expires, theirs: undefined })
    reportSaved(key, outcome.version)
  } catch (problem) {
    update({ isSaving: false, problem })
  }
}

/** Ends a draft whose save got no answer, if the agent has returned and holds exactly its text. */
export function settleDraft(key: string, stored: Stored | undefined): void {
  const draft = drafts.value.get(key)
  if (draft === undefined || !stored || !isOutdated(draft.problem)) return
  if (!draft.writer.wrote(key, stored) || !isSameBytes(bytesOf(draft), stored.bytes)) return
  setDraft(key, undefined)
  reportSaved(key, stored.version)
}

function bytesOf({ text }: Draft): Uint8Array<ArrayBuffer> {
  return new TextEncoder().encode(savedText(text))
}

function reportSaved(key: string, version: string): void {
  // The user may paste the same text again. The save has settled only the changes up to its version.
  if (copiedFrom.has(key)) copiedFrom.set(key, { version })
  lastSaved.value = { key, version }
  say(t('keyWritten', { key }))
}
