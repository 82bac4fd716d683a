import type { KeyValue, Stored } from '../../api/kv.ts'
import { Mistake } from '../../api/problem.ts'
import { t } from '../../i18n/index.ts'
import { textOf } from '../../logic/bytes.ts'
import { applyEdit, beginEdit, type EditedText } from '../../logic/edited-text.ts'
import { visible } from '../../logic/visible.ts'
import { ignoreSecondClick } from '../../parts/action-dialog.tsx'
import { Field } from '../../parts/field.tsx'
import { Problem } from '../../parts/notice.tsx'
import { type Draft, drafts, saveDraft, setDraft } from '../../state/drafts.ts'
import { isReadOnly } from '../../state/keys.ts'
import { MarkedText, maxEditedBytes, Value } from './value.tsx'

interface ValueEditorProps {
  readonly name: string
  /** The key's value, or undefined before the first read. */
  readonly stored: Stored | undefined
  /** The last value that was read. If the key was deleted since, saving creates it again. */
  readonly last: KeyValue | undefined
  readonly reread: () => Promise<Stored>
}

/** Shows a key's draft if it has one, and otherwise its value. */
export function ValueEditor({ name, stored, last, reread }: ValueEditorProps) {
  const draft = drafts.value.get(name)
  const text = draft?.text ?? editable(last)
  if (text === undefined) return last && <Value title={t('value')} name={name} value={last} />
  const hint = hintOf(draft, stored)
  const hasConflict = draft?.theirs !== undefined
  return (
    <form
      class="stack"
      onSubmit={(event) => {
        event.preventDefault()
        void saveDraft(name, reread)
      }}
    >
      <Field label={t('value')} hint={hint && t(hint)}>
        {(ids) => (
          <textarea
            {...ids}
            rows={8}
            readOnly={isReadOnly.value}
            spellcheck={false}
            value={text.shown}
            onInput={({ currentTarget: area }) => {
              const before = drafts.value.get(name) ?? { text, over: stored ?? null }
              const edited = applyEdit(before.text, area.value, area.selectionEnd)
              setDraft(name, { ...before, text: edited })
            }}
          />
        )}
      </Field>
      {visible(text.shown) !== text.shown && (
        <section class="stored">
          <p class="hint">{t('valueInvisible')}</p>
          <MarkedText text={text.shown} />
        </section>
      )}
      {draft?.problem !== undefined && <Problem error={draft.problem} />}
      {draft?.theirs !== undefined && (
        <>
          <Problem key={draft.theirs?.version} error={new Mistake(t('keyConflict'))} />
          <Value title={t('valueTheirs')} name={name} value={draft.theirs} />
        </>
      )}
      <div class="row-buttons">
        <button
          type="submit"
          class={hasConflict ? 'danger' : 'primary'}
          disabled={draft === undefined}
          aria-disabled={draft?.isSaving}
          onClick={ignoreSecondClick}
        >
          {t(hasConflict ? 'keyOverwrite' : 'save')}
        </button>
        {draft !== undefined && (
          <button type="button" disabled={draft.isSaving} onClick={() => setDraft(name, undefined)}>
            {t('discard')}
          </button>
        )}
      </div>
    </form>
  )
}

function editable(value: KeyValue | undefined): EditedText | undefined {
  if (value === undefined || value.bytes.length > maxEditedBytes) return undefined
  const text = textOf(value.bytes)
  return text === undefined ? undefined : beginEdit(text)
}

function hintOf(draft: Draft | undefined, stored: Stored | undefined) {
  if (stored === null) return 'keyCreatedAgain'
  if (draft === undefined || draft.isSaving === true || stored === undefined) return undefined
  if (draft.theirs !== undefined) {
    return draft.theirs?.version === stored.version ? undefined : 'keyChangedAgain'
  }
  return draft.over?.version === stored.version ? undefined : 'keyChangedMeanwhile'
}
