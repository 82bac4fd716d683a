import { useSignal } from '@preact/signals'
import type { KeyValue } from '../../api/kv.ts'
import { ApiProblem } from '../../api/problem.ts'
import { t } from '../../i18n/index.ts'
import { formatBytes } from '../../logic/format.ts'
import { ActionDialog } from '../../parts/action-dialog.tsx'
import { Age } from '../../parts/age.tsx'
import { DetailsPane } from '../../parts/details-pane.tsx'
import { Fact } from '../../parts/fact.tsx'
import { Loading, Problem } from '../../parts/notice.tsx'
import { keyApi } from '../../state/keys.ts'
import { usePolling } from '../../state/polling.ts'
import { look } from '../../state/route.ts'
import { spreads } from '../../state/spread.ts'
import { Expiry } from './expiry.tsx'
import { HeldBy } from './held-by.tsx'
import { ValueEditor } from './value-editor.tsx'

/** The details pane of a key, with its value, its writer, and buttons to edit or delete it. */
export function KeyDetails({ name }: { readonly name: string }) {
  const value = useSignal<KeyValue | undefined>(undefined)
  const saves = useSignal(0)
  const isDeleting = useSignal(false)
  const read = async (signal: AbortSignal): Promise<void> => {
    // Reading this signal makes polling restart after each attempt to save.
    void saves.value
    const shown = value.peek()?.version
    if (shown !== undefined && shown === (await keyApi.version(name, signal))) return
    value.value = await keyApi.read(name, signal)
  }
  const problem = usePolling(read, () => 1_000)
  const isGone = problem.value instanceof ApiProblem && problem.value.status === 404
  return (
    <DetailsPane title={name} onClose={() => look(undefined)}>
      {isGone && <p class="hint">{t('keyGone')}</p>}
      {problem.value !== undefined && !isGone && <Problem error={problem.value} />}
      {value.value === undefined && problem.value === undefined && (
        <Loading what={t('keyLoading')} />
      )}
      {value.value !== undefined && (
        <>
          <ValueEditor
            name={name}
            value={value.value}
            isGone={isGone}
            onSave={() => saves.value++}
          />
          <section>
            <h3>{t('held')}</h3>
            <HeldBy spread={spreads.value.get(value.value.version)} />
          </section>
          {!isGone && <Facts value={value.value} />}
          {!isGone && (
            <button
              type="button"
              class="danger"
              onClick={() => {
                isDeleting.value = true
              }}
            >
              {t('keyDelete')}
            </button>
          )}
        </>
      )}
      {isDeleting.value && (
        <ActionDialog
          title={t('keyDelete')}
          intro={t('keyDeleteIntro', { key: name })}
          isDangerous
          run={async () => {
            await keyApi.delete(name)
            look(undefined)
            return t('keyDeleted', { key: name })
          }}
          onClose={() => {
            isDeleting.value = false
          }}
        />
      )}
    </DetailsPane>
  )
}

function Facts({ value }: { readonly value: KeyValue }) {
  const { bytes, version, origin, modifiedAt, expiresAt } = value
  return (
    <dl class="facts">
      <Fact name={t('size')}>
        {bytes.length < 1_000
          ? formatBytes(bytes.length)
          : t('sizeExact', { size: formatBytes(bytes.length), bytes: bytes.length })}
      </Fact>
      <Fact name={t('origin')}>{origin}</Fact>
      <Fact name={t('modified')}>
        <Age since={modifiedAt} isPast />
      </Fact>
      <Fact name={t('expires')}>
        <Expiry at={expiresAt} />
      </Fact>
      <dt>{t('version')}</dt>
      <dd class="code">{version}</dd>
    </dl>
  )
}
