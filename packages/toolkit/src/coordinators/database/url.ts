// Error messages here never quote the URL, because it may contain a password.
import { HearsayError } from '../../common/errors.ts'

export function parametersOf(url = ''): URLSearchParams {
  return new URLSearchParams(/\?.*/s.exec(url)?.[0])
}

/**
 * Returns the URL's login and hosts, or undefined if the URL has another scheme or is ambiguous.
 */
export function authorityOf(url: string, schemes: RegExp): string | undefined {
  const [, scheme = '', authority, afterHost = ''] = /^([^:]*):\/\/([^/?#]*)(.*)$/.exec(url) ?? []
  // Reject a URL with an @ or # in the wrong place. Its password probably has an unescaped / ? or
  // #, so part of the password would be taken for a host or database name.
  return schemes.test(scheme) && !/^[^?]*@|^[^=]*@|#/.test(afterHost) ? authority : undefined
}

export function malformedUrl(engine: string, example: string): HearsayError {
  return new HearsayError(
    'ERR_CONFIG',
    `The URL of ${engine} must look like ${example}, with special characters in the password percent-encoded.`,
  )
}

/**
 * Rejects a pool or client. hearsay opens its own connections, because the application's busy pool
 * would delay renewals.
 */
export function checkNoClient(given: unknown, takes: string): asserts given is object {
  const isObject = typeof given === 'object' && given !== null
  if (isObject && !('query' in given || 'watch' in given || 'model' in given)) return
  const instead = isObject
    ? 'not a pool or client'
    : `but got ${given === null ? 'null' : typeof given}`
  throw new HearsayError('ERR_CONFIG', `${takes}, ${instead}.`)
}
