/**
 * Gives a part of Next.js that has no public name. A release may move it: then Next.js prints this
 * error with its stack, so the stack says no more than the message.
 */
export function fromNext<Part>(find: () => Part | undefined): Part {
  const part = attempt(find)
  if (part !== undefined) return part
  const version = attempt(() => (require('next/package.json') as { version: string }).version)
  const error = new Error(
    version === undefined
      ? 'hearsay/next finds no Next.js: install both in one project, and hearsay as a copy, not as a link.'
      : `hearsay/next does not work with Next.js ${version} yet: use an older one, or take hearsay out of next.config.js.`,
  )
  error.stack = error.message
  throw error
}

function attempt<Found>(find: () => Found): Found | undefined {
  try {
    return find()
  } catch {
    return undefined
  }
}
