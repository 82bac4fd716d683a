/**
 * A network fault between some members. The network consults every active fault for each packet.
 */
export interface LinkFault {
  /** The fraction of packets from one member to another that are lost now. 1 means all of them. */
  lossOf(from: number, to: number, now: number): number
}

/**
 * A fault that drops all traffic between chosen pairs of members. Each direction is cut separately.
 */
export class CutLinks implements LinkFault {
  private readonly ways = new Set<string>()

  lossOf(from: number, to: number): number {
    return this.ways.has(`${from}>${to}`) ? 1 : 0
  }

  /** Drops all traffic from `from` to `to`. The opposite direction is unaffected. */
  cut(from: number, to: number): void {
    this.ways.add(`${from}>${to}`)
  }

  mend(from: number, to: number): void {
    this.ways.delete(`${from}>${to}`)
  }

  clear(): void {
    this.ways.clear()
  }
}

/** Converts a set of members to an array of flags, which is fast to look up for every packet. */
export function columnOf(members: readonly number[], capacity: number): Uint8Array {
  const column = new Uint8Array(capacity)
  for (const member of members) column[member] = 1
  return column
}

/** Drops all traffic between the members in `inside` and the other members. */
export function wholePartition(inside: Uint8Array): LinkFault {
  return { lossOf: (from, to) => (inside[from] === inside[to] ? 0 : 1) }
}

/** Drops all traffic from the other members to those in `deaf`, but none in the other direction. */
export function oneWayPartition(deaf: Uint8Array): LinkFault {
  return { lossOf: (from, to) => (deaf[to] === 1 && deaf[from] === 0 ? 1 : 0) }
}

/** The two groups cannot reach each other. All other members reach both. */
export function partialPartition(one: Uint8Array, other: Uint8Array): LinkFault {
  return {
    lossOf: (from, to) =>
      (one[from] === 1 && other[to] === 1) || (other[from] === 1 && one[to] === 1) ? 1 : 0,
  }
}

export function lossyLink(from: Uint8Array, to: Uint8Array, loss: number): LinkFault {
  return { lossOf: (sender, receiver) => (from[sender] === 1 && to[receiver] === 1 ? loss : 0) }
}

/**
 * Drops packets to these members, from them, or both. With `turns`, the loss alternates between on
 * and off, starting with on.
 */
export function lossyMembers(
  members: Uint8Array,
  direction: 'in' | 'out' | 'both',
  loss: number,
  turns: { readonly since: number; readonly onMs: number; readonly offMs: number } | undefined,
): LinkFault {
  const isIn = direction !== 'out'
  const isOut = direction !== 'in'
  return {
    lossOf: (from, to, now) => {
      const affected = (isIn && members[to] === 1) || (isOut && members[from] === 1)
      if (!affected) return 0
      if (turns === undefined) return loss
      return (now - turns.since) % (turns.onMs + turns.offMs) < turns.onMs ? loss : 0
    },
  }
}
