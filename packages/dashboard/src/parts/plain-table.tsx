import type { ComponentChildren } from 'preact'
import { t } from '../i18n/index.ts'

interface PlainTableProps {
  readonly title: string
  readonly none: string
  readonly headings: readonly string[]
  /**
   * The rows. The first cell of each must be a unique string, because it is used as the row's key.
   */
  readonly rows: readonly (readonly ComponentChildren[])[]
  /**
   * The maximum number of rows to show. If there are more, a line below the table says how many.
   */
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
