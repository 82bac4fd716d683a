/** The states of a member, with their values on the wire (Go's `NodeStateType`). */
export const ALIVE = 0
export const SUSPECT = 1
export const DEAD = 2
export const LEFT = 3

export type State = typeof ALIVE | typeof SUSPECT | typeof DEAD | typeof LEFT

export function isGone(state: State): boolean {
  return state === DEAD || state === LEFT
}
