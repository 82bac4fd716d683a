// Helps to diagnose deadlocks between objects. Unless it is concurrent, an object that awaits a
// call to another object runs no further calls, so a cycle of such waits only ends with a timeout.
// Each process lists in its member state which objects its slow objects are waiting for. A caller
// that times out includes that chain in its error.

import { labelOf } from '../common/ids.ts'
import { fields, flag, text } from '../common/shapes.ts'
import type { ClusterNode } from '../node/node.ts'
import type { ObjectId } from './placement.ts'

/**
 * The prefix of the member state entry that holds a `Wait`, followed by the object's key. It is
 * part of the wire format.
 */
export const WAITS = 'object-waits:'
const LONGEST_CHAIN = 5

/**
 * A slow task, and the object that has not answered the task's call. We cannot tell whether the
 * task actually awaits that call.
 */
export interface Wait {
  /** Describes the slow task by its method and object. */
  readonly task: string
  readonly key: string
  readonly label: string
  /**
   * True if this task certainly made the call. Release 0.7 also lists calls that other code may
   * have made.
   */
  readonly isCertain: boolean
}

const isWait = fields<Wait>({ task: text, key: text, label: text, isCertain: flag })

export function waitFor({ key, name, id }: ObjectId, task: string): Wait {
  return { task, key, label: labelOf(name, id), isCertain: true }
}

/**
 * Returns sentences that describe the chain of calls for which an object was waiting, each with a
 * leading space. The result is empty if no wait is known.
 */
export function explainWaits({ membership, state }: ClusterNode, key: string): string {
  const seen = new Set<string>()
  let explanation = ''
  while (!seen.has(key)) {
    seen.add(key)
    const id = WAITS + key
    const wait = membership.members.map(({ name }) => state.get(name, id)).find(isWait)
    if (wait?.isCertain !== true || seen.size > LONGEST_CHAIN) return explanation
    explanation += ` ${wait.task} had an unanswered call to ${wait.label}.`
    key = wait.key
  }
  return `${explanation} If these calls are awaited, they are a cycle and cannot end: do not await one of them, or set \`concurrent: true\`.`
}
