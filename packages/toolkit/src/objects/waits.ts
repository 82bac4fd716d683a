// An object that awaits another runs no further call, so objects that await each other only end by a
// timeout. A process lists such waits in its member state, and a caller that times out names them.

import { labelOf } from '../common/ids.ts'
import { fields, flag, text } from '../common/shapes.ts'
import type { ClusterNode } from '../node/node.ts'
import type { ObjectId } from './placement.ts'

/** With the key of an object, it is the entry of a `Wait`. It is part of the wire. */
export const WAITS = 'object-waits:'
const LONGEST_CHAIN = 5

/** A slow task, and the object that has not answered its call. Whether it awaits that call is unknown. */
export interface Wait {
  /** Names the method and its object. */
  readonly task: string
  readonly key: string
  readonly label: string
  /** Release 0.7 also lists calls that any other code may have made. */
  readonly isCertain: boolean
}

const isWait = fields<Wait>({ task: text, key: text, label: text, isCertain: flag })

export function waitFor({ key, name, id }: ObjectId, task: string): Wait {
  return { task, key, label: labelOf(name, id), isCertain: true }
}

/** The sentences that say what the object was waiting for, each after a space. There may be none. */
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
