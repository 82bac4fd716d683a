import type { Spread } from '../api/types.ts'

export function isSpread(value: object): value is Spread {
  return (
    'version' in value &&
    typeof value.version === 'string' &&
    'members' in value &&
    Array.isArray(value.members) &&
    'missing' in value &&
    Array.isArray(value.missing)
  )
}

/** Returns whichever of two reports on a write's propagation lists more members. */
export function newerSpread(known: Spread, more: Spread): Spread {
  return more.members.length < known.members.length ? known : more
}

export interface SpreadSummary {
  readonly reached: number
  readonly total: number
  /** How long the write took to reach half of the members. Undefined until it has. */
  readonly halfMs: number | undefined
  /** How long the write took to reach its latest recipient. */
  readonly lastMs: number | undefined
  /** The members in the order in which they received the write. */
  readonly order: readonly { readonly name: string; readonly afterMs: number }[]
}

export function summarizeSpread({ members, missing }: Spread): SpreadSummary {
  const order = [...members].sort((a, b) => a.afterMs - b.afterMs)
  const total = order.length + missing.length
  const half = Math.ceil(total / 2)
  return {
    reached: order.length,
    total,
    halfMs: order[half - 1]?.afterMs,
    lastMs: order.at(-1)?.afterMs,
    order,
  }
}
