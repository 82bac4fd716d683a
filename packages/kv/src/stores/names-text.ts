const MAX_NAMES = 5

/** Lists member names for a message, as in `a, b, c, d, e and 3 more`. */
export function namesText(names: readonly string[]): string {
  const more = names.length > MAX_NAMES ? ` and ${names.length - MAX_NAMES} more` : ''
  return names.slice(0, MAX_NAMES).join(', ') + more
}
