import { useSignal } from '@preact/signals'
import { useRef } from 'preact/hooks'
import type { KeyValue, Stored } from '../../api/kv.ts'
import { t } from '../../i18n/index.ts'
import { formatBytes } from '../../logic/format.ts'
import { Age } from '../../parts/age.tsx'
import { DetailsPane } from '../../parts/details-pane.tsx'
import { DialogButton } from '../../parts/dialog-button.tsx'
import { Fact } from '../../parts/fact.tsx'
import { Loading, Problem } from '../../parts/notice.tsx'
import { isReadOnly, keyApi } from '../../state/keys.ts'
import { usePolling } from '../../state/polling.ts'
import { look } from '../../state/route.ts'
import { spreads } from '../../state/spread.ts'
import { DeleteDialog } from './delete-dialog.tsx'
import { Expiry } from './expiry.tsx'
import { HeldBy } from './held-by.tsx'
import { ValueEditor } from './value-editor.tsx'

/** The details pane of a key, with its value, its writer, and buttons to edit or delete it. */
export function KeyDetails({ name }: { readonly name: string }) {
  const { stored, last, problem, reread } = useStoredValue(name)
  return (
    <DetailsPane title={name} onClose={() => look(undefined)}>
      {stored === null && <p class="hint">{t('keyGone')}</p>}
      {problem !== undefined && <Problem error={problem} />}
      <ValueEditor name={name} stored={stored} last={last} reread={reread} />
      {stored === undefined && problem === undefined && <Loading what={t('keyLoading')} />}
      {stored && (
        <>
          <section>
            <h3>{t('held')}</h3>
            <HeldBy spread={spreads.value.get(stored.version)} />
          </section>
          <Facts value={stored} />
          <DialogButton
            opens={<DeleteDialog name={name} value={stored} />}
            class="danger"
            disabled={isReadOnly.value}
          >
            {t('keyDelete')}
          </DialogButton>
        </>
      )}
    </DetailsPane>
  )
}

/** Polls a key's value. `last` stays set when the key is deleted. */
function useStoredValue(name: string) {
  const shown = useSignal<{ stored?: Stored; last?: KeyValue | undefined; read: number }>({
    read: 0,
  })
  const reads = useRef(0)
  const reread = async (signal?: AbortSignal): Promise<Stored> => {
    const read = ++reads.current
    const stored = await keyApi.read(name, shown.peek().last, signal)
    // A slow poll must not replace the value that was read after a save.
    if (read > shown.value.read) shown.value = { stored, last: stored ?? shown.value.last, read }
    return stored
  }
  const problem = usePolling(reread, () => 1_000)
  return { ...shown.value, problem: problem.value, reread }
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
