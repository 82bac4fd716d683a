import { reasonOf } from './user-errors.ts'

/**
 * Says why an optional package failed to load, or returns undefined if it is not installed. Only the
 * error's text tells the two apart: Node uses the same code if a file of the package is missing, and
 * Vite uses none.
 */
export function loadFailure(name: string, error: unknown): string | undefined {
  const [reason] = reasonOf(error).trim().split('\n', 1)
  const missing = /(?:Cannot find (?:module|package)|Could not resolve) ['"]([^'"]+)/.exec(reason)
  if (missing?.[1] === name) return undefined
  return `The package ${name} failed to load: ${reason.replace(/\.$/, '')}. If the program is bundled, mark ${name} as external, and deploy it in node_modules.`
}
