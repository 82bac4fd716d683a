import { useSignal } from '@preact/signals'
import { t } from '../../i18n/index.ts'
import { ActionDialog, formText } from '../../parts/action-dialog.tsx'
import { Field } from '../../parts/field.tsx'
import { newGossipKey, putGossipKey, removeGossipKey } from '../../state/gossip-keys.ts'

/** The first step of a rotation: add a key that only decrypts. */
export function KeyAddDialog() {
  const key = useSignal('')
  return (
    <ActionDialog
      title={t('keyAdd')}
      intro={t('keyAddIntro')}
      run={async (form) => {
        await putGossipKey(formText(form, 'key').trim(), false)
        return t('keyAdded')
      }}
    >
      <Field label={t('gossipKey')} hint={t('gossipKeyHint')}>
        {(ids) => (
          <input
            {...ids}
            name="key"
            required
            autocomplete="off"
            spellcheck={false}
            value={key.value}
            onInput={(event) => {
              key.value = event.currentTarget.value
            }}
          />
        )}
      </Field>
      <button
        type="button"
        onClick={() => {
          key.value = newGossipKey()
        }}
      >
        {t('keyGenerate')}
      </button>
    </ActionDialog>
  )
}

export function KeyUseDialog({ id }: { readonly id: string }) {
  return (
    <ActionDialog
      title={t('keyUse')}
      intro={t('keyUseIntro', { id })}
      run={async () => {
        await putGossipKey(id, true)
        return t('keyUsed', { id })
      }}
    >
      <Confirmed text={t('keyUseConfirm')} />
    </ActionDialog>
  )
}

export function KeyRemoveDialog({ id }: { readonly id: string }) {
  return (
    <ActionDialog
      title={t('keyRemove')}
      intro={t('keyRemoveIntro', { id })}
      isDangerous
      run={async () => {
        await removeGossipKey(id)
        return t('keyRemoved', { id })
      }}
    >
      <Confirmed text={t('keyRemoveConfirm')} />
    </ActionDialog>
  )
}

/**
 * A required checkbox, with which the operator confirms a condition that the agent cannot check.
 */
function Confirmed({ text }: { readonly text: string }) {
  return (
    <label class="check">
      <input type="checkbox" name="sure" required />
      {text}
    </label>
  )
}
