import type { RequestResult } from '@hearsay/memberlist/links'
import { decodeOne } from '../../codec/values.ts'
import { HearsayError } from '../../common/errors.ts'
import { causeOf } from './responses.ts'

/** Sets `mayHaveRun` to false on a HearsayError, unless it is already set. */
export function unsent<Thrown>(error: Thrown): Thrown {
  if (!(error instanceof HearsayError)) return error
  return Object.assign(error, { mayHaveRun: error.mayHaveRun ?? false })
}

export function abortedError(what: string, signal: AbortSignal, wasSent: boolean): HearsayError {
  const consequence = wasSent ? 'It may have run.' : 'Nothing ran.'
  return new HearsayError(
    'ERR_ABORTED',
    `The request to ${what} was aborted. ${consequence}`,
    signal.reason,
    wasSent,
  )
}

/** The error for a request that did not end with a value. */
export function requestError(what: string, answer: RequestResult): HearsayError {
  switch (answer.outcome) {
    case 'threw': {
      const cause = causeOf(decodeOne(answer))
      return new HearsayError('ERR_HANDLER', `${what} failed: ${cause.message}`, cause, true)
    }
    case 'no-handler':
    case 'not-owner':
      return unsent(new HearsayError('ERR_NO_HANDLER', `Nothing handles ${what}. Nothing ran.`))
    case 'overload':
      return unsent(
        new HearsayError('ERR_OVERLOAD', `Too many requests wait for ${what}. Nothing ran.`),
      )
    case 'late':
      return new HearsayError(
        'ERR_TIMEOUT',
        answer.isUnsent
          ? `${what} could not be reached in time. Nothing ran.`
          : `${what} did not answer in time. It may have run.`,
        undefined,
        !answer.isUnsent,
      )
    case 'unsent':
      return unsent(new HearsayError('ERR_MEMBER_GONE', `${what} is gone. Nothing ran.`))
    default:
      return new HearsayError(
        'ERR_MEMBER_GONE',
        `${what} did not answer: the process is gone, or the connection to it broke. It may have run.`,
        undefined,
        true,
      )
  }
}
