const separator = /[-_.:/ ]/
/**
 * When the middle of a name is cut out, we keep at most this many characters from the point where
 * it differs from the most similar name. Five is the length of the random suffix in a Kubernetes
 * pod's name.
 */
const keptAfterDifference = 5

/**
 * Cuts each name to at most `length` characters, and keeps the part in which it differs from the
 * most similar other name: `checkout-s…x2k4p…`.
 */
export function shortNames(names: Iterable<string>, length: number): Map<string, string> {
  const sorted = [...new Set(names)].sort().map((name) => Array.from(name))
  return new Map(
    sorted.map((name, index) => {
      const shared = Math.max(
        sharedLength(name, sorted[index - 1]),
        sharedLength(name, sorted[index + 1]),
      )
      return [name.join(''), shorten(name, shared, length).join('')]
    }),
  )
}

function sharedLength(name: readonly string[], other: readonly string[] = []): number {
  const at = name.findIndex((character, index) => character !== other[index])
  return at < 0 ? name.length : at
}

function shorten(name: readonly string[], shared: number, length: number): readonly string[] {
  if (name.length <= length) return name
  const wordEnd = name.findIndex((character, index) => index >= shared && separator.test(character))
  const end = Math.min(wordEnd < 0 ? name.length : wordEnd, shared + keptAfterDifference)
  if (end < length || length < keptAfterDifference + 2) return [...name.slice(0, length - 1), '…']
  // Cut out the middle, and keep the part that tells this name apart from the others. That part
  // gets about half of the length, and starts at a word boundary if possible.
  const first = Math.min(shared, end - Math.floor(length / 2))
  const start = first + name.slice(first, shared).findIndex((each) => separator.test(each)) + 1
  const kept = ['…', ...name.slice(start, end), ...(end < name.length ? ['…'] : [])]
  return [...name.slice(0, length - kept.length), ...kept]
}
