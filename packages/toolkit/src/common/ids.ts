import { shown } from '@hearsay/memberlist/internal'
import { linkLimits } from '@hearsay/memberlist/links'
import { fitsName } from './checks.ts'
import { HearsayError } from './errors.ts'

/**
 * Combines a name and an id into a key that no other pair can produce. The id is validated, because
 * it may come from a browser.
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

/**
 * Formats the name and id of an object or stream for a message. Quoting the id keeps line breaks
 * out of logs.
 */
export function labelOf(name: string, id: string): string {
  return `${name} ${JSON.stringify(id)}`
}
