// The handlers and content of `MemberLinks.ask` and `MemberLinks.answer`.

import { Buffer } from 'node:buffer'
import { withInherited } from '../../arguments/copy.ts'
import { kindOf } from '../../arguments/shape.ts'
import { detached } from '../../context.ts'
import { MemberlistError } from '../../errors.ts'
import { parseArray } from '../../links/content.ts'
import type { IncomingRequest, OutgoingResponse } from '../../links/requests/types.ts'
import type { Memberlist } from '../memberlist.ts'
import type { UnfinishedWork } from '../messaging/unfinished.ts'
import { copyOf, isReserved, queued, type Serve } from './handlers.ts'
import { threw } from './request-errors.ts'

/** The content of a request or a response. */
export interface LinkContent {
  /** The format of `data`: 0 for a JSON array of one value, or 1 for raw bytes. */
  readonly form: number
  readonly data: Uint8Array
}

/** Handles a request from the member `from`. */
export type LinkAnswer = (question: LinkContent, from: string) => LinkContent

/** Serves requests with a handler of `MemberLinks.answer`. */
export function answerWith(
  name: string,
  answer: LinkAnswer,
  list: Memberlist,
  unfinished: UnfinishedWork,
  isOpen: () => boolean,
): Serve {
  const serveNow: Serve = (request, respond) =>
    respond(answerTo(request, copyOf(request), answer, list))
  // A store's writes pass the queue, since a reply must not arrive before the write that it reports.
  if (isReserved(name)) return serveNow
  // A member that closes waits only briefly for its calls of `ask`, so they must outlive their link.
  const serveLater = queued(
    (request, question, respond) => respond(answerTo(request, question, answer, list)),
    unfinished,
    isOpen,
  )
  return (request, respond) => {
    if (!unfinished.callbacks.runIfIdle(() => serveNow(request, respond)))
      serveLater(request, respond)
  }
}

/** Leaves the error in the debug log, because the caller does not get its stack. */
export function logFailure(list: Memberlist, handler: string, from: string, error: unknown): void {
  // An application's fake of a member may lack this call.
  list.internal.messages.handlerFailed?.(handler, from, error)
}

/** Runs a handler. Its failure also causes a warning, because `ask` hides the reason. */
function answerTo(
  request: IncomingRequest,
  question: LinkContent,
  answer: LinkAnswer,
  list: Memberlist,
): OutgoingResponse {
  const warn = (error: unknown): void =>
    list.internal.callbackFailed?.(`The handler for "${request.handler}"`, error)
  try {
    const result = detached(() => answer(question, request.from))
    if (result instanceof Promise) result.catch(warn)
    const content = withInherited(result, ['form', 'data'])
    checkSendable(content.data)
    return { outcome: 'value', ...content }
  } catch (error) {
    warn(error)
    logFailure(list, request.handler, request.from, error)
    return threw(error)
  }
}

/**
 * Checks that the data is bytes or one valid JSON value. Text is batched into one JSON array with
 * other requests, so invalid JSON would corrupt the whole batch.
 * @throws MemberlistError ERR_CONFIG
 */
export function checkSendable(data: unknown): void {
  if (data instanceof Uint8Array || /array$/i.test(kindOf(data))) return
  if (typeof data === 'string' && parseArray(Buffer.from(`[${data}]`), 0, 1)) return
  throw new MemberlistError(
    'ERR_CONFIG',
    'The content must be { form: 1, data } with bytes as data, and must not be a promise',
  )
}
