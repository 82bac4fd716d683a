import { readFileSync } from 'node:fs'

export interface Table {
  readonly head: readonly string[]
  readonly rows: readonly (readonly string[])[]
}

/** The same figure for hearsay and for its rival. */
export type Pair = {
  readonly ours: number
  /** How many times better hearsay was in each run, if the figures are those of the median run. */
  readonly leads?: readonly number[]
} & ({ readonly redis: number } | { readonly go: number } | { readonly etcd: number })

/** What `Report.finish` writes. */
export interface Results {
  readonly processor: string
  readonly cores: number
  readonly memoryGiB: number
  readonly system: string
  readonly node: string
  readonly settings: Readonly<Record<string, string>>
  readonly tables: readonly Table[]
  readonly results: Readonly<Record<string, Pair>>
}

export interface Ratio {
  readonly name: string
  readonly value: number
}

export function readResults(name: string): Results {
  const file = new URL(`../../.cache/bench/${name}.json`, import.meta.url)
  return JSON.parse(readFileSync(file, 'utf8')) as Results
}

/** The first ratio in each row of the first table, which is the one to Redis. */
export function ratiosOf({ tables }: Results): Ratio[] {
  return tables[0].rows.flatMap(([name, ...cells]) => {
    const cell = cells.find((each) => /^[\d.]+x$/.test(each))
    return cell === undefined ? [] : { name, value: Number.parseFloat(cell) }
  })
}

export function markdownTable({ head, rows }: Table): string {
  const rule = head.map((_, column) => (column === 0 ? '---' : '--:'))
  return [head, rule, ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n')
}
