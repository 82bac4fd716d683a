import { t } from '../i18n/index.ts'

/** Shows how many rows match the filter, or nothing if all of them match. */
export function Shown({ shown, count }: { readonly shown: number; readonly count: number }) {
  return (
    <p class="toolbar-end" role="status">
      {shown < count && t('shownOf', { shown, count })}
    </p>
  )
}
