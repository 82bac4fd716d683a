import type { ComponentType } from 'preact'
import { t } from '../../i18n/index.ts'
import { DialogButton } from '../../parts/dialog-button.tsx'
import { localMember } from '../../state/members.ts'
import { isReadToken } from '../../state/session.ts'
import { GossipKeys } from './gossip-keys.tsx'
import { JoinDialog, LeaveDialog, MetadataDialog } from './member-dialogs.tsx'

/** Actions on the agent's own member. Each asks for confirmation. */
export function ActionsView() {
  const name = localMember.value?.name ?? '…'
  return (
    <div class="panes">
      <section class="pane" aria-labelledby="view-title">
        <div class="toolbar">
          <h1 id="view-title">{t('viewActions')}</h1>
          <p class="hint">
            {isReadToken.value ? t('signInToChangeIntro') : t('actionsIntro', { name })}
          </p>
        </div>
        <div class="actions" tabindex={0}>
          <Action title={t('actionJoin')} text={t('actionJoinText')} Dialog={JoinDialog} />
          <Action
            title={t('actionMetadata')}
            text={t('actionMetadataText')}
            Dialog={MetadataDialog}
          />
          <Action
            title={t('actionLeave')}
            text={t('actionLeaveText')}
            Dialog={LeaveDialog}
            isDangerous
          />
          <GossipKeys />
        </div>
      </section>
    </div>
  )
}

interface ActionProps {
  readonly title: string
  readonly text: string
  readonly Dialog: ComponentType
  readonly isDangerous?: boolean
}

function Action({ title, text, Dialog, isDangerous = false }: ActionProps) {
  return (
    <section class="action">
      <h2>{title}</h2>
      <p>{text}</p>
      <DialogButton
        opens={<Dialog />}
        class={isDangerous ? 'danger' : ''}
        // The dialogs begin with this member's name and metadata, and events can arrive sooner.
        disabled={localMember.value === undefined}
      >
        {title} …
      </DialogButton>
    </section>
  )
}
