import { type Flags, flagName } from '../../configuration/flag.ts'
import type { Given } from '../../configuration/resolve.ts'
import { shellQuote } from '../../output/shell-quote.ts'

/** The flags that are left out of a command line for repeating a run. */
const notRepeated = new Set('seed runs report workers force output color config shrink'.split(' '))

/** The flags that somebody needs to get the same again, as they were given. */
export function repeatable(flags: Flags, texts: Given): string {
  const repeated = Object.keys(flags).filter((key) => !notRepeated.has(key))
  return repeated
    .flatMap((key) => (texts[key] ?? []).map((text) => ` --${flagName(key)} ${shellQuote(text)}`))
    .join('')
}
