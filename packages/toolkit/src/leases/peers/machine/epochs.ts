/** One set of acceptors. */
export interface Epoch {
  /** Each proposal has its own, above all that its proposer knows. */
  readonly number: number
  /** The first is the leader. */
  readonly acceptors: readonly string[]
  readonly minimum: number
  /** The number of the first epoch or of the latest recovery. Each side of a split has its own. */
  readonly lineage: number
}

/**
 * What a process knows of the epochs. An epoch never travels without it: whoever knew only one that
 * is not established would take its majority for enough, and miss what the earlier ones decided.
 */
export interface History {
  readonly open: readonly Epoch[]
  /** The number of the latest epoch that is known to have begun, or 0. */
  readonly current: number
  /** The number of the latest epoch in which a majority has all earlier state, or 0. */
  readonly established: number
}

export function begunOf({ open, current }: History): Epoch | undefined {
  return open.find(({ number }) => number === current)
}

/** The votes for a renewal, or for a grant. A grant always has the leader's, so two overlap. */
export function halfOf({ acceptors, minimum }: Epoch): number {
  return Math.max(Math.ceil(acceptors.length / 2), minimum)
}

/** The votes that end a lease or an epoch. They overlap with every half. */
export function majorityOf({ acceptors }: Epoch): number {
  return Math.floor(acceptors.length / 2) + 1
}

/** Epoch numbers count in this unit. The rest is a hash of the proposer, which keeps them distinct. */
const STEP = 2 ** 20

export function nextNumber(highest: number, proposer: string): number {
  let hash = 0
  for (let index = 0; index < proposer.length; index++) {
    hash = (hash * 131 + proposer.charCodeAt(index)) % (STEP - 3)
  }
  return (Math.floor(highest / STEP) + 1) * STEP + hash
}

/** The epochs that may have decided something which no later epoch has taken over yet. */
export class Epochs {
  /** The latest established epoch and every proposal since, in order. */
  open: readonly Epoch[] = []
  current: Epoch | undefined
  established = 0

  get history(): History {
    return { open: this.open, current: this.current?.number ?? 0, established: this.established }
  }

  get highest(): number {
    return this.open.at(-1)?.number ?? 0
  }

  merge(history: History): void {
    const { open, current, established } = history
    this.established = Math.max(this.established, established)
    // A proposal gets its lineage when it begins, so the record of one that has begun counts.
    const begun = begunOf(history)
    if (begun !== undefined && current > (this.current?.number ?? 0)) this.current = begun
    const byNumber = new Map([...open, ...this.open].map((each) => [each.number, each]))
    if (this.current !== undefined) byNumber.set(this.current.number, this.current)
    this.open = [...byNumber.values()]
      .filter(({ number }) => number >= this.established)
      .sort((one, other) => one.number - other.number)
  }
}
