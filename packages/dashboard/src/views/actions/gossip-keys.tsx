import { t } from '../../i18n/index.ts'
import { Banner, Problem } from '../../parts/notice.tsx'
import { withCode } from '../../parts/with-code.tsx'
import { gossipKeys, outdatedSetting, pollGossipKeys } from '../../state/gossip-keys.ts'
import { openDialog } from '../../state/open-dialog.ts'
import { usePolling } from '../../state/polling.ts'
import { isReadToken } from '../../state/session.ts'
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
          {!isReadToken.value && (
            <button
              type="button"
              aria-haspopup="dialog"
              onClick={() => {
                openDialog.value = <KeyAddDialog />
              }}
            >
              {t('keyAdd')} …
            </button>
          )}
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
          {!primary && !isReadToken.value && (
            <>
              <button
                type="button"
                aria-label={`${t('keyUse')}: ${id}`}
                onClick={() => {
                  openDialog.value = <KeyChangeDialog change="use" id={id} />
                }}
              >
                {t('keyUse')} …
              </button>
              <button
                type="button"
                class="danger"
                aria-label={`${t('keyRemove')}: ${id}`}
                onClick={() => {
                  openDialog.value = <KeyChangeDialog change="remove" id={id} />
                }}
              >
                {t('keyRemove')} …
              </button>
            </>
          )}
        </li>
      ))}
    </ul>
  )
}
