import { inspect } from 'node:util'

/** @internal For a mistake of the application that no logger or listener would report. */
export function printWarning(text: string, error?: unknown): void {
  const all = error === undefined ? text : `${text}\n${detailOf(error)}`
  // An error may quote what a peer has sent, which must not steer the terminal.
  console.warn(`hearsay: ${all.replace(/[^\P{Cc}\n\t]/gu, '?')}`)
}

/** @internal The message of whatever was thrown. `String` fails on an object without a prototype. */
export function reasonOf(error: unknown): string {
  if (error instanceof Error) return error.message
  return typeof error === 'string' ? error : inspect(error)
}

/** Without the error's other properties, which may hold a request with its credentials. */
function detailOf(error: unknown): string {
  return (error as Partial<Error> | null)?.stack ?? reasonOf(error)
}
