import { HttpProblem } from '../../../contract/problem.ts'
import type { RequestHead } from '../server/exchange.ts'

/**
 * Returns a function that refuses the preconditions which a route's handler does not evaluate. A
 * client must never get a success that ignored its condition.
 *
 * Cache validators stay allowed, because a full response is always a correct answer to them. They
 * are If-None-Match on a read, If-Modified-Since and If-Range.
 * @param evaluated the request headers that the route declares
 */
export function preconditionChecker(
  call: string,
  evaluated: readonly string[],
  isPlainGet: boolean,
): (head: Pick<RequestHead, 'header'>) => void {
  const refusesMatch = !evaluated.includes('If-Match')
  const refusesNoneMatch = !isPlainGet && !evaluated.includes('If-None-Match')
  const refuse = (name: string): never => {
    const hint =
      'Omit the header. For a conditional write, use PUT or DELETE /v1/kv/{key} with If-Match.'
    const text = `${call} cannot check ${name}. Nothing was changed.`
    throw new HttpProblem('ERR_HEADER', text, { hint })
  }
  return (head) => {
    if (head.header('if-match') !== undefined) {
      if (refusesMatch) refuse('If-Match')
    } else if (head.header('if-unmodified-since') !== undefined) {
      // If-Match overrides this header (RFC 9110, section 13.1.4).
      refuse('If-Unmodified-Since')
    }
    if (refusesNoneMatch && head.header('if-none-match') !== undefined) refuse('If-None-Match')
  }
}
