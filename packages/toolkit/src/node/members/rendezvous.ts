/**
 * Finds the owner of a key by rendezvous hashing: the key is hashed with each member's name, and
 * the member with the highest hash owns it. Processes that see the same members agree without
 * exchanging messages. When a member leaves, only its own keys move.
 */
export function ownerOf(key: string, members: readonly string[]): string | undefined {
  const begun = hashesOf(members)
  let owner: string | undefined
  let highest = -1
  for (let index = 0; index < members.length; index++) {
    const member = members[index]
    const number = mixed(hash(key, begun[index]))
    const isHigher = number > highest || (number === highest && member > (owner ?? ''))
    if (!isHigher) continue
    owner = member
    highest = number
  }
  return owner
}

/**
 * Returns the top `count` members for a key, the owner first. When one of them leaves, only the
 * members ranked below it move up.
 */
export function ownersOf(key: string, members: readonly string[], count: number): string[] {
  const owners: string[] = []
  let left = members
  while (owners.length < count) {
    const owner = ownerOf(key, left)
    if (owner === undefined) break
    owners.push(owner)
    left = left.filter((member) => member !== owner)
  }
  return owners
}

const known = new WeakMap<readonly string[], readonly number[]>()

/**
 * Returns the cached hash of each member's name. The name is hashed before the key, so this part is
 * the same for every key.
 */
function hashesOf(members: readonly string[]): readonly number[] {
  const cached = known.get(members)
  if (cached !== undefined) return cached
  const hashes = members.map((member) => hash(`${member}\n`, 0x811c9dc5))
  known.set(members, hashes)
  return hashes
}

/** Computes FNV-1a over the UTF-16 code units, continuing from the hash `value`. */
function hash(text: string, value: number): number {
  for (let index = 0; index < text.length; index++) {
    value = Math.imul(value ^ text.charCodeAt(index), 0x01000193)
  }
  return value
}

/** Mixes the bits of a hash, because FNV alone hardly changes the high bits. */
function mixed(value: number): number {
  value = Math.imul(value ^ (value >>> 16), 0x85ebca6b)
  value = Math.imul(value ^ (value >>> 13), 0xc2b2ae35)
  return (value ^ (value >>> 16)) >>> 0
}
