import { readFileSync } from 'node:fs'

export interface Table {
  readonly head: readonly string[]
  readonly rows: readonly (readonly string[])[]
}

const rivalNames = {
  go: 'Go',
  etcd: 'etcd',
  redis: 'Redis',
  redisTls: 'Redis with TLS',
  nats: 'NATS',
}

type Rival = keyof typeof rivalNames

/** The same figure for hearsay and for its rivals. */
export type Pair = { readonly ours: number } & Readonly<Partial<Record<Rival, number>>>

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

/** The rival with the highest rate, or with the lowest cost. */
export function strongestRival(
  pair: Pair,
  kind: 'rate' | 'cost',
): { name: string; figure: number } {
  const rivals = Object.entries(rivalNames).flatMap(([rival, name]) => {
    const figure = pair[rival as Rival]
    return figure === undefined ? [] : { name, figure }
  })
  rivals.sort((one, other) => one.figure - other.figure)
  return rivals[kind === 'cost' ? 0 : rivals.length - 1]
}

/** Each row of the first table, with hearsay's rate as a multiple of the fastest rival's. */
export function ratiosOf({ tables, results }: Results): Ratio[] {
  return Object.values(results).map((pair, row) => ({
    name: tables[0].rows[row][0],
    value: pair.ours / strongestRival(pair, 'rate').figure,
  }))
}

export function markdownTable({ head, rows }: Table): string {
  const rule = head.map((_, column) => (column === 0 ? '---' : '--:'))
  return [head, rule, ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n')
}
