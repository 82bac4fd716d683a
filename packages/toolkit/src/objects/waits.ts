// Helps to diagnose deadlocks between objects. An object that is not concurrent runs one call at a
// time. If A awaits B and B awaits A, both hang until a call times out. So when an object is slow,
// its process publishes in its member state which object it has called. A caller that times out
// follows these entries, and names them in its error.

import { labelOf } from '../common/ids.ts'
import { fields, text } from '../common/shapes.ts'
import type { ClusterNode } from '../node/node.ts'
import type { ObjectId } from './placement.ts'

/**
 * When a slow object is waiting for another object, its process publishes a `Wait` in its member
 * state. The entry's id is this prefix plus the slow object's key. The prefix is part of the wire
 * format.
 */
export const WAITS = 'object-waits:'
const LONGEST_CHAIN = 5

/**
 * A slow task, and the object that has not answered the task's call. We cannot tell whether the
 * task actually awaits that call.
 */
export interface Wait {
  /** The slow task's name for error messages, which includes its object and method. */
  readonly task: string
  readonly key: string
  readonly label: string
}

const isWait = fields<Wait>({ task: text, key: text, label: text })

export function waitFor({ key, name, id }: ObjectId, task: string): Wait {
  return { task, key, label: labelOf(name, id) }
}

/**
 * Explains a timeout by following unanswered calls from this object: A called B, B called C, and so
 * on. Returns text to append to the error message, or '' if no such call is known.
 */
export function explainWaits({ membership, state }: ClusterNode, key: string): string {
  const seen = new Set<string>()
  let explanation = ''
  while (!seen.has(key)) {
    seen.add(key)
    const id = WAITS + key
    const wait = membership.members.map(({ name }) => state.get(name, id)).find(isWait)
    if (wait === undefined || seen.size > LONGEST_CHAIN) return explanation
    explanation += ` ${wait.task} had an unanswered call to ${wait.label}.`
    key = wait.key
  }
  return `${explanation} If these calls are awaited, they are a cycle and cannot end: do not await one of them, or set \`concurrent: true\`.`
}
