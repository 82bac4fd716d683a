/**
 * Lets an error suggest the right name. Each entry pairs one of our names with the names that
 * users may know from Go, other libraries or our other packages.
 */
const synonyms: readonly (readonly [ours: string, theirs: RegExp])[] = [
  ['secretKey', /^(keys?|secret|encrypt.*)$/],
  ['bind', /^(host|port|addr|address)$/],
  ['host', /^(addr|address|ip)$/],
  ['label', /^(app|cluster)$/],
  ['app', /^(label|cluster)$/],
  ['storage', /^((data)?dir(ectory)?|path|folder)$/],
  ['ttlMs', /^(ex|px|expire|expiresin|maxage)$/],
  ['ifAbsent', /^(nx|ifnotexists)$/],
  ['choosePartners', /^(nodeselection|selectnodes)$/],
  ['message', /^(msg|data)$/],
  ['fail', /^dead$/],
]

const simple = (text: string): string => text.toLowerCase().replace(/[-_]/g, '')

/** Whether `name` differs from `known` only in case, in separators, or by a missing `Ms` suffix. */
export function isRespelling(name: string, known: string): boolean {
  return [simple(name), `${simple(name)}ms`].includes(simple(known))
}

/**
 * Whether `name` is clearly a typo of `known`, and not a helper method of the application. A short
 * word that differs by one letter is often a real word, such as `merged` next to `merge`. In a
 * class, only transposed letters count as a typo.
 */
export function isSureTypo(name: string, known: string, isInClass: boolean): boolean {
  if (known === '' || !isTypo(name, known)) return false
  const letters = (text: string): string => text.split('').sort().join('')
  if (letters(name) === letters(known)) return true
  return !isInClass && (known.length > 5 || name.length < known.length)
}

/** Returns the known name that the caller probably meant. */
export function closest(name: string, known: readonly string[]): string | undefined {
  const given = simple(name)
  const find = (isMeant: (each: string) => boolean): string | undefined =>
    known.find((each) => isMeant(simple(each)))
  return (
    find((each) => isRespelling(name, each)) ??
    synonyms.find(([ours, theirs]) => known.includes(ours) && theirs.test(given))?.[0] ??
    find((each) => given.length > 3 && isTypo(given, each)) ??
    find((each) => given.length > 2 && (each.includes(given) || given.includes(each)))
  )
}

/** Whether the two words are equal after removing at most one letter from each. */
function isTypo(one: string, other: string): boolean {
  const variants = (text: string): string[] =>
    Array.from({ length: text.length + 1 }, (_, at) => text.slice(0, at) + text.slice(at + 1))
  return variants(one).some((each) => variants(other).includes(each))
}
