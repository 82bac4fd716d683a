import { useSignal } from '@preact/signals'
import { t } from '../../i18n/index.ts'
import { momentText } from '../../i18n/moment-text.ts'
import type { BoardRow } from '../../logic/board.ts'
import { cancelDialog, Dialog } from '../../parts/dialog.tsx'
import { MemberName } from '../../parts/member-name.tsx'
import { Problem } from '../../parts/notice.tsx'
import { readAll } from '../../state/connection.ts'
import { isCutOff, matrix, past } from '../../state/matrix.ts'
import { localMember, members } from '../../state/members.ts'
import { end, moment } from '../../state/moment.ts'
import { openDialog } from '../../state/open-dialog.ts'
import { routeHash } from '../../state/route.ts'
import { client, isReadToken } from '../../state/session.ts'
import { cellOf } from './cells.ts'
import { Lane, troubleOf } from './lane.tsx'

interface RowProps {
  readonly row: BoardRow
  readonly columns: readonly BoardRow[]
}

/**
 * One row of the member state chart: a timeline, followed by one cell for each observing member or
 * group.
 */
export function Row({ row, columns }: RowProps) {
  const trouble = troubleOf(row)
  const member = row.isMember ? members.value?.get(row.name) : undefined
  const isDoubted = member?.state === 'suspect'
  const isSelf = row.members.includes(localMember.value?.name ?? '')
  const isBad = trouble !== undefined && (!isCutOff.value || isSelf)
  const since = isCutOff.value ? matrix.value?.verdicts[0]?.since : member?.since
  const at = moment.value ?? end.value
  const isLost = (name: string): boolean =>
    past.value?.bands(name, at, at + 1)[0]?.kind === 'lost' && !isCutOff.value
  const isLostNow = row.members.slice(0, 60).some(isLost)
  return (
    <tr class={`row ${isBad ? 'bad' : isDoubted ? 'maybe' : ''}`}>
      <th class="name" scope="row">
        {row.isMember ? (
          <a href={routeHash('members', row.name)}>
            <MemberName name={row.name} />
          </a>
        ) : (
          <b>{row.name}</b>
        )}
        <small>
          <span>{row.about}</span>
          {member?.state === 'failed' && !isCutOff.value && <Dismiss name={row.name} />}
        </small>
        <span class="says">
          {isBad && trouble}
          {isBad && since !== undefined && `, ${momentText(since)}`}
        </span>
      </th>
      <Lane row={row} />
      {columns.map((column) => {
        const { kind, label, text } = cellOf(row, column, isLostNow)
        return (
          <td key={column.name} class={`cell cell-${kind}`}>
            <span aria-hidden="true">{text}</span>
            <span class="hidden">{label}</span>
          </td>
        )
      })}
    </tr>
  )
}

function Dismiss({ name }: { readonly name: string }) {
  const isBusy = useSignal(false)
  if (isReadToken.value) return null
  const dismiss = async (): Promise<void> => {
    isBusy.value = true
    try {
      await client.call(`v1/members/${encodeURIComponent(name)}`, { method: 'DELETE' })
      await readAll()
    } catch (error) {
      // The failure may come late, and must not replace a dialog in which the user is typing.
      openDialog.value ??= (
        <Dialog title={t('dismissFailed', { name })}>
          <Problem error={error} />
          <div class="dialog-buttons">
            <button type="button" onClick={cancelDialog}>
              {t('close')}
            </button>
          </div>
        </Dialog>
      )
    }
    isBusy.value = false
  }
  return (
    <button type="button" aria-label={`${t('dismiss')}: ${name}`} onClick={() => void dismiss()}>
      {t(isBusy.value ? 'working' : 'dismiss')}
    </button>
  )
}
