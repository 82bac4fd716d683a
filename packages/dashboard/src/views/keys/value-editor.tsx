import { useSignal } from '@preact/signals'
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks'
import type { KeyValue, Stored } from '../../api/kv.ts'
import { Mistake } from '../../api/problem.ts'
import { t } from '../../i18n/index.ts'
import { textOf } from '../../logic/bytes.ts'
import { applyEdit, beginEdit, type EditedText } from '../../logic/edited-text.ts'
import { visible } from '../../logic/visible.ts'
import { Buttons, Confirmation } from '../../parts/confirmation.tsx'
import { Field } from '../../parts/field.tsx'
import { Problem, Progress } from '../../parts/notice.tsx'
import { isOutdated } from '../../state/connection.ts'
import {
  copiedFrom,
  type Draft,
  drafts,
  expiryOf,
  lastSaved,
  saveDraft,
  setDraft,
  settleDraft,
} from '../../state/drafts.ts'
import { KeyWriter } from '../../state/key-writer.ts'
import { isReadOnly } from '../../state/keys.ts'
import { isReadToken } from '../../state/session.ts'
import { Expiry } from './expiry.tsx'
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
  const { held, field } = useHeldReading({ stored, last }, draft !== undefined)
  const seen = held.value ?? { stored, last }
  useEffect(() => settleDraft(name, stored))
  const text = draft?.text ?? editable(seen.last)
  if (text === undefined)
    return last && <Value title={t('value')} name={name} value={{ bytes: last.bytes }} />
  const current = (): Draft =>
    drafts.value.get(name) ?? {
      text,
      over: seen.stored ?? null,
      expiresAt: seen.stored?.expiresAt,
      writer: new KeyWriter(),
    }
  const hint = hintOf(name, draft, stored)
  const expiry = expiryOf(current(), stored)
  const isLocked = isReadOnly.value || isReadToken.value
  const isBehind = draft === undefined && stored && stored.version !== seen.stored?.version
  const rememberCopy = () => copiedFrom.set(name, current().over)
  return (
    <form
      class="stack"
      onSubmit={(event) => {
        event.preventDefault()
        void saveDraft(name, current(), stored, reread)
      }}
    >
      <Field label={t('value')} hint={isLocked ? undefined : hint && t(hint)}>
        {(ids) => (
          <textarea
            {...ids}
            rows={8}
            ref={field}
            readOnly={isLocked}
            spellcheck={false}
            value={text.shown}
            onFocus={() => {
              if (draft === undefined) held.value ??= seen
            }}
            onCopy={rememberCopy}
            onCut={rememberCopy}
            onInput={({ currentTarget: area, inputType }) => {
              const before = current()
              const copied = inputType === 'insertFromPaste' ? copiedFrom.get(name) : undefined
              const edited = applyEdit(before.text, area.value, area.selectionEnd)
              setDraft(name, {
                ...before,
                text: edited,
                ...(copied !== undefined && { over: copied }),
              })
            }}
          />
        )}
      </Field>
      {isBehind && (
        <p class="inline-action" role="status">
          {t('keyBehind')}
          <button
            type="button"
            onClick={() => {
              held.value = undefined
            }}
          >
            {t('keyShowLatest')}
          </button>
        </p>
      )}
      {visible(text.shown) !== text.shown && (
        <section class="stored">
          <p class="hint">{t('valueInvisible')}</p>
          <MarkedText text={text.shown} />
        </section>
      )}
      {expiry !== undefined && !isReadToken.value && (
        <label class="check">
          <input
            type="checkbox"
            checked={draft?.dropsExpiry !== true}
            disabled={isLocked || draft?.isSaving}
            onChange={({ currentTarget }) =>
              setDraft(name, { ...current(), dropsExpiry: !currentTarget.checked })
            }
          />
          <span>
            {t('keyKeepExpiry')}
            <Expiry at={expiry} />
          </span>
        </label>
      )}
      {draft !== undefined && <Failure name={name} draft={draft} />}
      <EditorButtons name={name} draft={draft} stored={stored} />
    </form>
  )
}

type Reading = Pick<ValueEditorProps, 'stored' | 'last'>

/**
 * Stops the field from following other writers once it has had the focus. The user may have read or
 * copied its text by then, and would not notice a change in a line that is out of view.
 */
function useHeldReading(latest: Reading, hasDraft: boolean) {
  const held = useSignal<Reading | undefined>(undefined)
  const field = useRef<HTMLTextAreaElement>(null)
  // A draft has its own version. After a draft, the field starts again from the latest value.
  useLayoutEffect(() => {
    held.value = !hasDraft && document.activeElement === field.current ? latest : undefined
  }, [hasDraft])
  return { held, field }
}

/** Shows why the last save failed. */
function Failure({
  name,
  draft: { problem, theirs },
}: {
  readonly name: string
  readonly draft: Draft
}) {
  return (
    <>
      {theirs !== undefined && (
        <>
          <Value title={t('valueTheirs')} name={name} value={theirs} />
          <Problem key={theirs?.version} error={new Mistake(t('keyConflict'))} />
          <Confirmation about={theirs?.version}>
            {t(theirs === null ? 'keyCreateConfirm' : 'overwriteConfirm')}
          </Confirmation>
        </>
      )}
      {problem !== undefined && <Problem error={problem} />}
      {isOutdated(problem) && <p role="status">{t('keySaveAgain')}</p>}
    </>
  )
}

interface EditorButtonsProps extends Pick<ValueEditorProps, 'name' | 'stored'> {
  readonly draft: Draft | undefined
}

function EditorButtons({ name, draft, stored }: EditorButtonsProps) {
  const { isSaving = false, problem, theirs } = draft ?? {}
  const hasConflict = theirs !== undefined
  const isSaved = lastSaved.value?.key === name && lastSaved.value.version === stored?.version
  return (
    <Buttons class="row-buttons" message={problem ?? theirs}>
      {!isReadToken.value && (
        <button
          type="submit"
          class={hasConflict ? 'danger' : 'primary'}
          disabled={draft === undefined && (stored !== null || isReadOnly.value)}
          aria-disabled={isSaving}
        >
          {t(isSaving ? 'saving' : hasConflict ? 'keyOverwrite' : 'save')}
        </button>
      )}
      {draft === undefined ? (
        isSaved && <span class="hint">{t('saved')}</span>
      ) : (
        <button type="button" disabled={isSaving} onClick={() => setDraft(name, undefined)}>
          {t('discard')}
        </button>
      )}
      {isSaving && <Progress />}
    </Buttons>
  )
}

function editable(value: KeyValue | undefined): EditedText | undefined {
  if (value === undefined || value.bytes.length > maxEditedBytes) return undefined
  const text = textOf(value.bytes)
  return text === undefined ? undefined : beginEdit(text)
}

function hintOf(name: string, draft: Draft | undefined, stored: Stored | undefined) {
  if (stored === null) return 'keyCreatedAgain'
  if (draft === undefined || draft.isSaving === true || stored === undefined) return undefined
  if (draft.writer.wrote(name, stored)) return undefined
  if (draft.theirs !== undefined) {
    return draft.theirs?.version === stored.version ? undefined : 'keyChangedAgain'
  }
  return draft.over?.version === stored.version ? undefined : 'keyChangedMeanwhile'
}
