import { parseDuration } from '@hearsay/input/duration'
import { useSignal } from '@preact/signals'
import { useMemo } from 'preact/hooks'
import type { KeyValue } from '../../api/kv.ts'
import { Mistake } from '../../api/problem.ts'
import { t } from '../../i18n/index.ts'
import { bytesOfHex } from '../../logic/bytes.ts'
import { ActionDialog, formText } from '../../parts/action-dialog.tsx'
import { Confirmation } from '../../parts/confirmation.tsx'
import { Field } from '../../parts/field.tsx'
import { KeyWriter } from '../../state/key-writer.ts'
import { prefix } from '../../state/keys.ts'
import { look } from '../../state/route.ts'
import { Value } from './value.tsx'

/** The dialog for a new key. If the key exists, it shows the value, and offers to overwrite it. */
export function KeyDialog() {
  const existing = useSignal<{ readonly key: string; readonly value: KeyValue } | undefined>(
    undefined,
  )
  const writer = useMemo(() => new KeyWriter(), [])
  const write = async (form: FormData): Promise<string> => {
    const key = formText(form, 'key')
    const acks = formText(form, 'acks') === '' ? undefined : Number(formText(form, 'acks'))
    const ttl = formText(form, 'ttl').trim()
    if (ttl !== '' && Number.isNaN(parseDuration(ttl))) throw new Mistake(t('ttlInvalid'))
    const over = existing.value?.key === key ? existing.value.value : null
    const outcome = await writer.write(key, bytesOf(form), over, { ttl, acks })
    if ('theirs' in outcome) {
      const value = outcome.theirs
      existing.value = value === null ? undefined : { key, value }
      throw new Mistake(over === null ? t('keyExists', { key }) : t('keyConflict'))
    }
    look(key)
    return t('keyWritten', { key })
  }
  return (
    <ActionDialog
      title={t('keyNew')}
      intro={t('keyNewIntro')}
      confirm={t(existing.value === undefined ? 'save' : 'keyOverwrite')}
      isDangerous={existing.value !== undefined}
      confirmation={
        existing.value && (
          <Confirmation about={existing.value.value.version}>{t('overwriteConfirm')}</Confirmation>
        )
      }
      run={write}
    >
      <Field label={t('key')}>
        {(ids) => (
          <input
            {...ids}
            name="key"
            required
            defaultValue={prefix.value}
            onInput={() => {
              existing.value = undefined
            }}
          />
        )}
      </Field>
      <Field label={t('value')}>
        {(ids) => <textarea {...ids} name="value" rows={4} spellcheck={false} />}
      </Field>
      <label class="check">
        <input type="checkbox" name="hex" />
        {t('valueIsHex')}
      </label>
      <div class="fields">
        <Field label={t('ttl')} hint={t('ttlHint')}>
          {(ids) => <input {...ids} name="ttl" placeholder="30s" />}
        </Field>
        <Field label={t('acks')} hint={t('acksHint')}>
          {(ids) => <input {...ids} name="acks" type="number" min={0} max={1024} />}
        </Field>
      </div>
      {existing.value !== undefined && (
        <Value title={t('valueTheirs')} name={existing.value.key} value={existing.value.value} />
      )}
    </ActionDialog>
  )
}

function bytesOf(form: FormData): Uint8Array<ArrayBuffer> {
  const value = formText(form, 'value')
  if (form.get('hex') === null) return Uint8Array.from(new TextEncoder().encode(value))
  const bytes = bytesOfHex(value)
  if (bytes !== undefined) return Uint8Array.from(bytes)
  throw new Mistake(t('valueNoHex'))
}
