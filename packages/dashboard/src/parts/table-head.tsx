import type { ComponentChildren } from 'preact'

export interface TableColumn<Row> {
  readonly id: string
  readonly header: string
  readonly cell: (row: Row) => ComponentChildren
  readonly sort?: {
    readonly state: 'ascending' | 'descending' | 'none'
    readonly toggle: () => void
  }
}

const arrows = { ascending: '▲', descending: '▼', none: '' } as const

/** A table's sticky header row. The headings of sortable columns are buttons. */
export function TableHead<Row>({ columns }: { readonly columns: readonly TableColumn<Row>[] }) {
  return (
    <thead>
      <tr aria-rowindex={1}>
        {columns.map(({ id, header, sort }) => (
          <th key={id} class={`column-${id}`} scope="col" aria-sort={sort?.state}>
            {sort === undefined ? (
              header
            ) : (
              <button type="button" onClick={sort.toggle}>
                {header}
                <span class="sort-arrow" aria-hidden="true">
                  {arrows[sort.state]}
                </span>
              </button>
            )}
          </th>
        ))}
      </tr>
    </thead>
  )
}
