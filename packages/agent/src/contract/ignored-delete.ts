import { HttpProblem } from './problem.ts'
import type { ProblemCode } from './problem-codes.ts'

/**
 * This header is `true` on the response to a delete that the agent has not recorded. The agent did
 * not have the key, so a write of that key that is still on its way will stay.
 */
export const deleteIgnoredHeader = 'hearsay-delete-ignored'

/** @param missing the sentence that says which key is missing */
export function ignoredDelete(code: ProblemCode, missing: string): HttpProblem {
  const text = `${missing} The delete was not recorded, so the key stays if it was just written at another member.`
  return new HttpProblem(code, text, {
    hint: 'If the key appears, delete it again.',
    headers: { [deleteIgnoredHeader]: 'true' },
  })
}
