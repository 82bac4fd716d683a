type Environment = Readonly<Record<string, string | undefined>>

/**
 * Strips the spaces, line endings and quotes that env files and secret stores often leave around
 * the values of HEARSAY_ variables. An empty variable counts as not set.
 */
export function cleanEnvironment(environment: Environment): Environment {
  const entries = Object.entries(environment).flatMap(([name, given]) => {
    if (!name.startsWith('HEARSAY_')) return [[name, given] as const]
    const text = unquoted(given ?? '')
    return text === '' ? [] : [[name, text] as const]
  })
  return Object.fromEntries(entries)
}

/**
 * Whether Kubernetes, and not the user, has set this variable. A Service called `hearsay` makes
 * Kubernetes set HEARSAY_PORT to a value such as `tcp://10.0.0.1:80`.
 */
export function isServiceLink(name: string, text: string): boolean {
  return name.endsWith('_PORT') && /^(?:tcp|udp|sctp):\/\//.test(text)
}

/**
 * Splits a list at commas, semicolons and white space. Items may be quoted, as in a JSON list.
 *
 * A comma or semicolon in a URL's password does not split it. Error messages mask passwords, but
 * would not recognize a fragment of one.
 */
export function splitList(text: string): string[] {
  const items = text
    .replace(/^\s*\[\s*(["'].*["'])\s*\]\s*$/s, '$1')
    .match(/(?:[\w+]+:\/\/\S*@|[^\s,;])[^\s,;]*/g)
  return (items ?? []).map(unquoted).filter((item) => item !== '')
}

/**
 * Whether the text is `[]`. Users write this for an empty list, since an empty variable counts as
 * not set.
 */
export function isEmptyList(text: string): boolean {
  return /^\[\s*\]$/.test(text)
}

/** The start of a pair. The excluded characters mean that this is part of a value, a URL or JSON. */
const NAMED = /^[^\s=?&"{[]+=/

/**
 * Splits a list of `K=V` pairs. Commas separate the pairs. Spaces and semicolons do so too, but
 * only if that yields nothing but simple pairs: `a=1 b=2` has two pairs, and `a=x y,b=2` keeps the
 * value `x y`. Text that does not consist of pairs is returned as one item.
 */
export function splitPairs(text: string): string[] {
  const items = splitList(text)
  if (items.every((item) => NAMED.test(item) && item.split('=').length === 2)) return items
  const parts = text.split(',').flatMap((part) => part.trim() || [])
  return parts.every((part) => NAMED.test(part)) ? parts : [text]
}

function unquoted(text: string): string {
  return text
    .trim()
    .replace(/^"([^"]*)"$|^'([^']*)'$/, '$1$2')
    .trim()
}
