import { parseJoinAddress } from '@hearsay/memberlist/internal'

type Environment = Readonly<Record<string, string | undefined>>

/**
 * Removes from hearsay's variables what env files and secret stores leave on them: spaces, line
 * ends and quotes. An empty variable counts as not set.
 */
export function cleanEnvironment(environment: Environment): Environment {
  const entries = Object.entries(environment).flatMap(([name, given]) => {
    if (!name.startsWith('HEARSAY_')) return [[name, given] as const]
    const text = unquoted(given ?? '')
    return text === '' ? [] : [[name, text] as const]
  })
  return Object.fromEntries(entries)
}

/** A Service called `hearsay` makes Kubernetes set HEARSAY_PORT to `tcp://10.0.0.1:80`. */
export function isServiceLink(name: string, text: string): boolean {
  return name.endsWith('_PORT') && /^(?:tcp|udp|sctp):\/\//.test(text)
}

/**
 * Splits at commas, semicolons and white space. Items may be quoted, as in a JSON list. A URL's
 * password stays whole, since an error could not recognize and hide a part of it.
 */
export function splitList(text: string): string[] {
  const items = text
    .replace(/^\s*\[\s*(["'].*["'])\s*\]\s*$/s, '$1')
    .match(/(?:[\w+]+:\/\/\S*@|[^\s,;])[^\s,;]*/g)
  return (items ?? []).map(unquoted).filter((item) => item !== '')
}

/** `[]`, which says "none" where an empty variable would count as not set. */
export function isEmptyList(text: string): boolean {
  return /^\[\s*\]$/.test(text)
}

/**
 * Splits `K=V` pairs. A value may have spaces and semicolons, so those separate only where that
 * leaves nothing but simple pairs. Text that is not made of pairs stays whole.
 */
export function splitPairs(text: string): string[] {
  const items = splitList(text)
  if (items.every((item) => /^[\w.-]+=[^=]*$/.test(item))) return items
  const parts = text.split(',').flatMap((part) => part.trim() || [])
  return parts.every((part) => /^[\w.-]+=/.test(part)) ? parts : [text]
}

export function withoutScheme(address: string): string {
  return address.replace(/^(?:tcp|udp):\/\/([^/]*)\/?$/i, '$1')
}

/** Gives the address as `join` takes it, or undefined if no name server could ever make it valid. */
export function cleanJoinAddress(text: string): string | undefined {
  const address = withoutScheme(text.trim())
  try {
    const { host, kind } = parseJoinAddress(address, 0)
    const isName = host.length <= 254 && /^(?:[\p{L}\p{M}\p{N}_-]{1,63}(?:\.|$))+$/u.test(host)
    // Digits and dots are a mistyped IPv4 address or a lone port, never a name.
    return kind === 'literal' || (isName && /[^\d.]/.test(host)) ? address : undefined
  } catch {
    return undefined
  }
}

function unquoted(text: string): string {
  return text
    .trim()
    .replace(/^"([^"]*)"$|^'([^']*)'$/, '$1$2')
    .trim()
}
