import { useSignal } from '@preact/signals'
import type { KeyValue } from '../../api/kv.ts'
import { isConflict, Mistake } from '../../api/problem.ts'
import { t } from '../../i18n/index.ts'
import { hexDump, textOf } from '../../logic/bytes.ts'
import { applyEdit, beginEdit, type EditedText, savedText } from '../../logic/edited-text.ts'
import { formatBytes } from '../../logic/format.ts'
import { Field } from '../../parts/field.tsx'
import { Problem } from '../../parts/notice.tsx'
import { save } from '../../parts/save.ts'
import { say } from '../../state/announcements.ts'
import { writeKey } from '../../state/keys.ts'

/**
 * A value longer than this is shown as a hex dump, since it is too long to edit in a text field.
 */
const maxEditedBytes = 65_536
const dumpedBytes = 1_024

interface ValueEditorProps {
  readonly name: string
  readonly value: KeyValue
  /** Whether the key has been deleted since it was opened. Saving then creates it again. */
  readonly isGone: boolean
  /** Called after each attempt to save, whether or not it succeeded. */
  readonly onSave: () => void
}

export function ValueEditor({ name, value, isGone, onSave }: ValueEditorProps) {
  const text = value.bytes.length <= maxEditedBytes ? textOf(value.bytes) : undefined
  if (text === undefined) return <Dump name={name} value={value} />
  return <TextEditor name={name} value={value} text={text} isGone={isGone} onSave={onSave} />
}

function TextEditor(props: ValueEditorProps & { readonly text: string }) {
  const { name, value, text, isGone, onSave } = props
  /** The edited text, and the version that it started from. */
  const draft = useSignal<{ readonly text: EditedText; readonly over: string } | undefined>(
    undefined,
  )
  const problem = useSignal<unknown>(undefined)
  const isBusy = useSignal(false)
  const write = async (isForced: boolean): Promise<void> => {
    if (draft.value === undefined || isBusy.value) return
    const ifVersion = isForced ? undefined : isGone ? null : draft.value.over
    const expires = isGone ? undefined : value.expiresAt
    isBusy.value = true
    problem.value = undefined
    try {
      await writeKey(name, new TextEncoder().encode(savedText(draft.value.text)), {
        ifVersion,
        expires,
      })
      draft.value = undefined
      say(t('keyWritten', { key: name }))
    } catch (error) {
      problem.value = error
    } finally {
      isBusy.value = false
      onSave()
    }
  }
  const edited = draft.value?.text ?? beginEdit(text)
  const hasConflict = isConflict(problem.value)
  const isOutdated = draft.value !== undefined && draft.value.over !== value.version
  const hint = isGone ? 'keyCreatedAgain' : isOutdated ? 'keyChangedMeanwhile' : undefined
  return (
    <form
      class="stack"
      onSubmit={(event) => {
        event.preventDefault()
        void write(false)
      }}
    >
      <Field label={t('value')} hint={hint && t(hint)}>
        {(ids) => (
          <textarea
            {...ids}
            rows={8}
            spellcheck={false}
            value={edited.shown}
            onInput={({ currentTarget: area }) => {
              const over = draft.value?.over ?? value.version
              draft.value = {
                text: applyEdit(draft.value?.text ?? edited, area.value, area.selectionEnd),
                over,
              }
            }}
          />
        )}
      </Field>
      {problem.value !== undefined && (
        <Problem error={hasConflict ? new Mistake(t('keyConflict')) : problem.value} />
      )}
      <div class="row-buttons">
        <button
          type="submit"
          class="primary"
          disabled={draft.value === undefined}
          aria-disabled={isBusy.value}
        >
          {t('save')}
        </button>
        {hasConflict && (
          <button type="button" class="danger" onClick={() => void write(true)}>
            {t('keyOverwrite')}
          </button>
        )}
        {draft.value !== undefined && (
          <button
            type="button"
            onClick={() => {
              draft.value = undefined
              problem.value = undefined
            }}
          >
            {t('discard')}
          </button>
        )}
      </div>
    </form>
  )
}

function Dump({ name, value }: { readonly name: string; readonly value: KeyValue }) {
  const { bytes } = value
  const isCut = bytes.length > dumpedBytes
  return (
    <section>
      <h3>{t('value')}</h3>
      <p class="hint">
        {t('binaryOf', { size: formatBytes(bytes.length) })}{' '}
        {isCut && t('binaryCut', { size: formatBytes(dumpedBytes) })}
      </p>
      <pre class="bytes" tabindex={0}>
        {hexDump(bytes, dumpedBytes)}
      </pre>
      <button
        type="button"
        onClick={() => save(name.replace(/[^\w.-]+/g, '_'), new Blob([Uint8Array.from(bytes)]))}
      >
        {t('download')}
      </button>
    </section>
  )
}
