import { attempt } from '../support/attempt.ts'
import { firstWorking, isBroken } from '../support/broken-hosts.ts'

/**
 * Loads an internal part of Next.js, which a new release may move. Throws if the part is missing or
 * the release is too old. The error has no stack frames, because Next.js would print them along
 * with the message.
 */
export function fromNext<Part>(find: () => Part | undefined): Part {
  const version = attempt(() => (require('next/package.json') as { version: string }).version)
  const isTooOld = version !== undefined && isBroken('next', version)
  const part = isTooOld ? undefined : attempt(find)
  if (part !== undefined) return part
  const advice = isTooOld ? `use ${firstWorking.next} or later` : 'upgrade hearsay'
  const error = new Error(
    version === undefined
      ? 'hearsay/next finds no Next.js: install both in one project, and hearsay as a copy, not as a link.'
      : `hearsay/next does not work with Next.js ${version}: ${advice}, or take hearsay out of next.config.js.`,
  )
  error.stack = error.message
  throw error
}
