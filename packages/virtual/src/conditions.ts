/** A range from which values are drawn uniformly. */
export type Range = readonly [min: number, max: number]

/**
 * The distribution from which each packet's delay is drawn. A pair of numbers is a uniform range.
 */
export type Delay =
  | Range
  | { readonly kind: 'exponential'; readonly minMs: number; readonly meanMs: number }
  | { readonly kind: 'log-normal'; readonly medianMs: number; readonly sigma: number }
  /** A heavy-tailed distribution. With `shape` 1.5, rare delays reach a hundred times `minMs`. */
  | { readonly kind: 'pareto'; readonly minMs: number; readonly shape: number }

/** Packet loss in bursts (Gilbert-Elliott): each member alternates between good and bad periods. */
export interface Burst {
  readonly meanGoodMs: number
  readonly meanBadMs: number
  /** The fraction of packets that are lost in a bad period, from 0 to 1. */
  readonly loss: number
}

/** The network conditions for all members. Fractions are from 0 to 1. */
export interface Network {
  readonly loss: number
  readonly burst?: Burst | undefined
  readonly delayMs: Delay
  /** The maximum of a uniformly distributed extra delay for each packet. */
  readonly jitterMs: number
  readonly duplication: number
  /** The fraction of packets that get an extra delay of up to `reorderingMs`. */
  readonly reordering: number
  readonly reorderingMs: number
  /**
   * The fraction of packets that cannot be sent at all, as if a kernel queue were full. Only the
   * simulator applies this condition.
   */
  readonly sendFailure: number
  /** The fractions of TCP streams that hang without a reply, and that break halfway. */
  readonly streamHang: number
  readonly streamBreak: number
}

/** The network within one data centre: no loss, and about half a millisecond each way. */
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
