import { ApiProblem } from '../../api/problem.ts'
import { t } from '../../i18n/index.ts'
import { DialogButton } from '../../parts/dialog-button.tsx'
import { Banner, Empty, Loading, Problem } from '../../parts/notice.tsx'
import { SearchField } from '../../parts/search-field.tsx'
import { withCode } from '../../parts/with-code.tsx'
import { drafts, hasDrafts } from '../../state/drafts.ts'
import {
  canListMore,
  entries,
  findMoreFolders,
  folders,
  hasMore,
  hasRecords,
  isIncomplete,
  isReadOnly,
  keysPauseMs,
  listMore,
  pollFolders,
  pollKeys,
  pollStoreMode,
  prefix,
  showsRecords,
} from '../../state/keys.ts'
import { usePolling } from '../../state/polling.ts'
import { detail, look } from '../../state/route.ts'
import { KeyDetails } from './key-details.tsx'
import { KeyDialog } from './key-dialog.tsx'
import { KeyTable } from './key-table.tsx'

/** Folders are polled rarely, because finding them can take one request per folder. */
const foldersPauseMs = 30_000

export function KeysView() {
  const listProblem = usePolling(pollKeys, keysPauseMs)
  // Only a restart changes the mode, and polling starts again with each connection.
  usePolling(pollStoreMode, () => 60_000)
  if (isWithoutStore(listProblem.value)) return <Empty title={t('keysNone')} />
  return (
    <>
      {isReadOnly.value && (
        <Banner kind="warning" sign="warning">
          <p>{withCode(t('storeReadOnly'))}</p>
        </Banner>
      )}
      {isIncomplete.value && (
        <Banner kind="warning" sign="warning">
          <p>{t('storeIncomplete')}</p>
        </Banner>
      )}
      <Panes listProblem={listProblem.value} />
    </>
  )
}

function Panes({ listProblem }: { readonly listProblem: unknown }) {
  return (
    <div class={detail.value === undefined ? 'panes' : 'panes panes-two'}>
      <section class="pane" aria-labelledby="view-title">
        <div class="toolbar">
          <h1 id="view-title">{t('viewKeys')}</h1>
          <SearchField value={prefix} label={t('keysPrefix')} />
          {hasRecords.value && (
            <label class="check">
              <input
                type="checkbox"
                checked={showsRecords.value}
                onChange={({ currentTarget }) => {
                  showsRecords.value = currentTarget.checked
                }}
              />
              {t('keysRecords')}
            </label>
          )}
          <p class="toolbar-end" role="status">
            {t(hasMore.value ? 'keysShownMore' : 'keysShown', {
              count: entries.value?.length ?? 0,
            })}
          </p>
          <DialogButton opens={<KeyDialog />} class="primary" disabled={isReadOnly.value}>
            {t('keyNew')}
          </DialogButton>
        </div>
        {listProblem !== undefined && <Problem error={listProblem} />}
        <List />
        {canListMore.value && (
          <div class="table-foot">
            <button type="button" onClick={listMore}>
              {t('keysMore')}
            </button>
          </div>
        )}
        <Folders />
        <Drafts />
      </section>
      {detail.value !== undefined && <KeyDetails key={detail.value} name={detail.value} />}
    </div>
  )
}

/**
 * Lists the folders. They are shown below the keys because they load later. If they were above,
 * their arrival would shift the list of keys under the mouse pointer.
 */
function Folders() {
  const problem = usePolling(pollFolders, () => foldersPauseMs)
  if (problem.value !== undefined) return <Problem error={problem.value} />
  const { names = [], mayHaveMore = false } = folders.value ?? {}
  if (names.length === 0 && !mayHaveMore) return null
  return (
    <div class="folders">
      <ul class="names">
        {names.map((folder) => (
          <li key={folder}>
            <button
              type="button"
              class="link"
              onClick={() => {
                prefix.value = folder
              }}
            >
              {folder}
            </button>
          </li>
        ))}
      </ul>
      {mayHaveMore && (
        <button type="button" onClick={findMoreFolders}>
          {t('foldersMore')}
        </button>
      )}
    </div>
  )
}

/** Lists the keys with unsaved edits. The table may lack them, since a key can be deleted or filtered out. */
function Drafts() {
  if (!hasDrafts.value) return null
  return (
    <div class="folders drafts">
      <h2>{t('keysUnsaved')}</h2>
      <ul class="names">
        {[...drafts.value.keys()].map((key) => (
          <li key={key}>
            <button type="button" class="link" onClick={() => look(key)}>
              {key}
            </button>
          </li>
        ))}
      </ul>
    </div>
  )
}

function List() {
  if (entries.value === undefined) return <Loading what={t('keysLoading')} />
  if (entries.value.length > 0) return <KeyTable />
  if (isIncomplete.value) return <Empty title={t('keysNoneCopied')} />
  if (prefix.value !== '') return <Empty title={t('keysNoneFound', { prefix: prefix.value })} />
  return (
    <Empty title={t('keysEmpty')}>
      <p>{t('keysEmptyHint')}</p>
    </Empty>
  )
}

function isWithoutStore(problem: unknown): boolean {
  return problem instanceof ApiProblem && problem.code === 'ERR_NO_STORE'
}
