import type { ClusterNode } from '../../node/node.ts'

/** The member state entry with `DefaultStore.place`. The name is part of the wire format. */
const PLACE = 'store-place'
/** The member state entry with the name of the folder that holds a process's default file. */
export const FOLDER = 'lease-folder'

export function announcePlace(node: ClusterNode, place: string): void {
  node.add({ start: () => node.state.set(PLACE, place) })
}

/** Returns where a member keeps its default store, or undefined if it has none. */
export function placeOf({ state }: ClusterNode, member: string): unknown {
  return state.get(member, PLACE)
}
