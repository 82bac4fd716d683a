// CI checks the main promises once. Further engines, releases and runtimes wait for `--all`.
import { it } from 'vitest'

/** `npm run check -- --all` sets this variable. Set it yourself for `npm run suite`. */
export const IS_ALL = process.env['CHECK_ALL'] === '1'

/** The variants to test: the first one always, and the others with `--all`. */
export function variants<const Variant>(first: Variant, ...others: Variant[]): Variant[] {
  return IS_ALL ? [first, ...others] : [first]
}

/** The cases of a table that only `--all` runs. */
export function slowCases<Case>(cases: Case[]): Case[] {
  return IS_ALL ? cases : []
}

/** A test that only `--all` runs. CI does not list it as skipped, since nothing is missing there. */
export function slowIt(name: string, test: () => Promise<void> | void, timeoutMs?: number): void {
  if (IS_ALL) it(name, test, timeoutMs)
}
