import type { RequestResult } from '@hearsay/memberlist/links'
import { decodeOne } from '../codec/values.ts'
import { errorCodes, HearsayError } from '../common/errors.ts'
import { labelOf } from '../common/ids.ts'
import { requestError } from '../node/requests/request-errors.ts'
import type { Entry } from './directory.ts'
import type { Attempts, ObjectId } from './placement.ts'
import type { CallFailure } from './protocol.ts'

export function callError(
  { name, id }: ObjectId,
  method: string | undefined,
  entry: Entry,
  answer: RequestResult,
): HearsayError {
  const shown = JSON.stringify(method?.slice(0, 100) ?? 'locate')
  const what = `${shown} of ${labelOf(name, id)} at ${entry.member}`
  const thrown = answer.outcome === 'threw' ? decodeOne(answer) : undefined
  const { code, reason, mayHaveRun } = (thrown ?? {}) as Partial<CallFailure>
  if (reason === undefined || code === undefined || !errorCodes.includes(code)) {
    return requestError(what, answer)
  }
  const text = `${what} failed: ${reason}. ${mayHaveRun ? 'It may have run.' : 'Nothing ran.'}`
  return new HearsayError(code, text, undefined, mayHaveRun === true)
}

export function notOpened({ name, id }: ObjectId, { problem }: Attempts): HearsayError {
  if (problem === undefined) {
    const text = `No process that can be reached defines the objects "${name}". Nothing ran.`
    return new HearsayError('ERR_NO_HANDLER', text, undefined, false)
  }
  const text = `${labelOf(name, id)} was not open in time. ${problem} Nothing ran.`
  return new HearsayError('ERR_TIMEOUT', text, undefined, false)
}

export function closed(): HearsayError {
  const text = 'This process has left the cluster, so it cannot call objects. Nothing ran.'
  return new HearsayError('ERR_CLOSED', text, undefined, false)
}

export function shutOut({ name, id }: ObjectId): HearsayError {
  const text = `This process is leaving, and no other process can open ${labelOf(name, id)}. Nothing ran.`
  return new HearsayError('ERR_CLOSED', text, undefined, false)
}
