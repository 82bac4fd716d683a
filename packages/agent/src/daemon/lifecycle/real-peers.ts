// A real peer is any other member except a visitor, which joins only for the length of one command.
import type { Member } from '@hearsay/memberlist'
import { isVisitor } from 'hearsay/internal'
import type { AgentMemberlist } from '../network/memberlist-port.ts'

type List = Pick<AgentMemberlist, 'members' | 'on'>

function isRealPeer({ local, name }: Member): boolean {
  return !local && !isVisitor(name)
}

export function hasRealPeer(list: List): boolean {
  return list.members.some(isRealPeer)
}

/** Calls back at once if a real peer is present, and again whenever one joins. */
export function onRealPeer(list: List, callback: () => void): void {
  if (hasRealPeer(list)) callback()
  list.on('event', (event) => {
    if (event.type === 'join' && isRealPeer(event.member)) callback()
  })
}
