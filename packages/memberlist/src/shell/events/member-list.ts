import type { Member } from '../member.ts'

export function sortedByName(members: Member[]): Member[] {
  return members.sort((one, other) => (one.name < other.name ? -1 : one.name > other.name ? 1 : 0))
}

/** Replaces, inserts or (without `member`) removes the entry with this name in a sorted list. */
export function setByName(sorted: Member[], name: string, member: Member | undefined): void {
  let low = 0
  let high = sorted.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if (sorted[middle].name < name) low = middle + 1
    else high = middle
  }
  const found = sorted.at(low)?.name === name ? 1 : 0
  if (member === undefined) sorted.splice(low, found)
  else sorted.splice(low, found, member)
}
