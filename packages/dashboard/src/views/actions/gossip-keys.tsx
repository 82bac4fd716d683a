import { t } from '../../i18n/index.ts'
import { DialogButton } from '../../parts/dialog-button.tsx'
import { Banner, Problem } from '../../parts/notice.tsx'
import { withCode } from '../../parts/with-code.tsx'
import { gossipKeys, outdatedSetting, pollGossipKeys } from '../../state/gossip-keys.ts'
import { usePolling } from '../../state/polling.ts'
import { KeyAddDialog, KeyChangeDialog } from './gossip-key-dialogs.tsx'

/** Lists the gossip keys, and explains how to rotate them without disconnecting a member. */
export function GossipKeys() {
  const problem = usePolling(pollGossipKeys)
  const keys = gossipKeys.value
  const setting = outdatedSetting.value
  return (
    <section class="action action-wide">
      <h2>{t('gossipKeys')}</h2>
      <p>{t('gossipKeysText')}</p>
      {problem.value !== undefined && <Problem error={problem.value} />}
      {keys?.length === 0 && <p class="hint">{t('gossipKeysNone')}</p>}
      {keys !== undefined && keys.length > 0 && (
        <>
          <KeyList />
          {setting !== undefined && (
            <Banner kind="warning" sign="warning">
              <p role="status">{withCode(t('gossipKeysUnsaved', { setting }))}</p>
            </Banner>
          )}
          <ol class="steps-list">
            <li>{t('rotateAdd')}</li>
            <li>{t('rotateUse')}</li>
            <li>{t('rotateRemove')}</li>
          </ol>
          <DialogButton opens={<KeyAddDialog />}>{t('keyAdd')} …</DialogButton>
        </>
      )}
    </section>
  )
}

function KeyList() {
  return (
    <ul class="key-list">
      {gossipKeys.value?.map(({ id, bytes, primary }) => (
        <li key={id}>
          <span class="code">{id}</span>
          <span class="hint">{t('keyBits', { bits: bytes * 8 })}</span>
          {primary && <span class="tag">{t('keyPrimary')}</span>}
          {!primary && (
            <>
              <DialogButton
                opens={<KeyChangeDialog change="use" id={id} />}
                aria-label={`${t('keyUse')}: ${id}`}
              >
                {t('keyUse')} …
              </DialogButton>
              <DialogButton
                opens={<KeyChangeDialog change="remove" id={id} />}
                class="danger"
                aria-label={`${t('keyRemove')}: ${id}`}
              >
                {t('keyRemove')} …
              </DialogButton>
            </>
          )}
        </li>
      ))}
    </ul>
  )
}
