// A real peer is any other member except a visitor. A visitor is a temporary agent that joins only
// for the duration of one CLI command.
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

/**
 * Calls `callback` at once if a peer is present, and again whenever a peer joins. Temporary agents
 * of CLI commands do not count.
 */
export function onRealPeer(list: List, callback: () => void): void {
  if (hasRealPeer(list)) callback()
  list.on('event', (event) => {
    if (event.type === 'join' && isRealPeer(event.member)) callback()
  })
}
