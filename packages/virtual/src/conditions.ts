/** From … to, uniformly distributed. */
export type Range = readonly [min: number, max: number]

/** How long a packet takes, drawn for each packet. A pair is a uniform distribution. */
export type Delay =
  | Range
  | { readonly kind: 'exponential'; readonly minMs: number; readonly meanMs: number }
  | { readonly kind: 'log-normal'; readonly medianMs: number; readonly sigma: number }
  /** Heavy tail: `shape` 1.5 has rare delays of a hundred times the least. */
  | { readonly kind: 'pareto'; readonly minMs: number; readonly shape: number }

/** Gilbert-Elliott: the network access of each member is good or bad in turn. */
export interface Burst {
  readonly meanGoodMs: number
  readonly meanBadMs: number
  /** The share of packets that is lost while it is bad, 0 … 1. */
  readonly loss: number
}

/** The conditions for all members. Shares are from 0 to 1. */
export interface Network {
  readonly loss: number
  readonly burst?: Burst | undefined
  readonly delayMs: Delay
  /** Added to the delay; uniformly distributed from 0 to this. */
  readonly jitterMs: number
  readonly duplication: number
  /** The share of packets that is delayed by up to `reorderingMs` more. */
  readonly reordering: number
  readonly reorderingMs: number
  /** The share of packets that cannot be sent at all, as if a queue of the kernel were full. */
  readonly sendFailure: number
  /** The share of streams that nobody answers, and of those that break half way. */
  readonly streamHang: number
  readonly streamBreak: number
}

/** Between hosts of one data centre: no loss, and about half a millisecond each way. */
export const defaultNetwork: Network = {
  loss: 0,
  delayMs: [0.25, 0.75],
  jitterMs: 0,
  duplication: 0,
  reordering: 0,
  reorderingMs: 0,
  sendFailure: 0,
  streamHang: 0,
  streamBreak: 0,
}
