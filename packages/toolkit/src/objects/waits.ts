// An object that awaits another runs no further call, so objects that await each other only end by a
// timeout. A process lists such waits in its member state, and a caller that times out names them.

import { fields, flag, text } from '../common/shapes.ts'
import type { ClusterNode } from '../node/node.ts'

/** With the key of an object, it is the entry of a `Wait`. It is part of the wire. */
export const WAITS = 'object-waits:'
const LONGEST_CHAIN = 5

/** The object that a slow task has called. */
export interface Awaited {
  readonly key: string
  readonly label: string
  /** Otherwise the call has only been made while the task ran, perhaps by other code. */
  readonly isCertain: boolean
}

/** `task` names the method and its object. */
export type Wait = Awaited & { readonly task: string }

const isWait = fields<Wait>({ task: text, key: text, label: text, isCertain: flag })

/** The sentences that say what the object was waiting for, each after a space. There may be none. */
export function explainWaits({ membership, state }: ClusterNode, key: string): string {
  const seen = new Set<string>()
  let explanation = ''
  while (!seen.has(key)) {
    seen.add(key)
    const id = WAITS + key
    const wait = membership.members.map(({ name }) => state.get(name, id)).find(isWait)
    if (wait === undefined || seen.size > LONGEST_CHAIN) return explanation
    explanation += ` ${wait.task} was ${wait.isCertain ? '' : 'probably '}waiting for ${wait.label}.`
    key = wait.key
  }
  return `${explanation} Calls in a cycle cannot end: do not await one of them, or set \`concurrent: true\`.`
}
