// The process of a `ChildMember`.
import { NodeMember } from './node-member.ts'

let member: NodeMember

export async function start(name, options) {
  member = await NodeMember.start(name, options)
  const tell = (event) => process.send(event)
  for (const event of member.log.events) tell(event)
  member.log.onEvent(tell)
  return member.address
}

export const perform = (method, given) => member[method](...given)
