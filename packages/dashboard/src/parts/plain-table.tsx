import type { ComponentChildren } from 'preact'
import { t } from '../i18n/index.ts'

/** Names in a cell. If there are more, we give their number. */
const maxNames = 3

interface PlainTableProps {
  readonly title: string
  readonly none: string
  readonly headings: readonly string[]
  /** The first cell of a row is a text that tells it from the others. */
  readonly rows: readonly (readonly ComponentChildren[])[]
  /** If there are more rows, we give their number. */
  readonly maxRows?: number
  /** A remark below the table. */
  readonly note?: string | undefined
}

/** A section with a table of few rows. A column without any text is left out. */
export function PlainTable({ headings, maxRows = 50, none, note, rows, title }: PlainTableProps) {
  const columns = [...headings.keys()].filter((index) => rows.some((cells) => cells[index] !== ''))
  return (
    <section>
      <h2>{title}</h2>
      {rows.length === 0 ? (
        <p class="hint">{none}</p>
      ) : (
        <table class="plain" aria-label={title}>
          <thead>
            <tr>
              {columns.map((index) => (
                <th key={index} scope="col">
                  {headings[index]}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {rows.slice(0, maxRows).map((cells) => (
              <tr key={cells[0] as string}>
                {columns.map((index) => (
                  <td key={index} data-heading={headings[index]}>
                    {cells[index]}
                  </td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      )}
      {rows.length > maxRows && (
        <p class="hint">{t('andMore', { count: rows.length - maxRows })}</p>
      )}
      {note !== undefined && <p class="hint">{note}</p>}
    </section>
  )
}

export function namesText(names: readonly string[]): string {
  const first = names.slice(0, maxNames).join(', ')
  const count = names.length - maxNames
  return count > 0 ? t('namesAndMore', { names: first, count }) : first
}
