/** How many names a sentence lists before it says "and N more". */
const maxNames = 3

export function namesText(names: readonly string[]): string {
  const shown = names.length > maxNames + 1 ? names.slice(0, maxNames) : names
  const more = names.length - shown.length
  const all = more > 0 ? [...shown, `${more} more`] : shown
  return all.length < 2 ? (all[0] ?? '') : `${all.slice(0, -1).join(', ')} and ${all.at(-1)}`
}
