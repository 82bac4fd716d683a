import { shown } from '@hearsay/memberlist'
import { linkLimits } from '@hearsay/memberlist/links'
import { fitsName } from './checks.ts'
import { HearsayError } from './errors.ts'

/**
 * Joins a name and an id to a key that no other pair has. The id may come from a browser.
 * @throws HearsayError ERR_NAME
 */
export function keyOf(name: string, id: unknown): string {
  if (typeof id === 'string' && id !== '' && fitsName(id)) return `${name.length}:${name}:${id}`
  throw new HearsayError(
    'ERR_NAME',
    `An id must be text of 1 to ${linkLimits.nameBytes} bytes, not: ${shown(id, "'")}`,
    undefined,
    false,
  )
}

/** Names an object or a stream in a message. The quotes keep line breaks out of logs. */
export function labelOf(name: string, id: string): string {
  return `${name} ${JSON.stringify(id)}`
}
