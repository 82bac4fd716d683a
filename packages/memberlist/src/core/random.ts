/** Every random decision has a name, so that a test can control one without the others. */
export type Draw =
  | 'insert-position'
  /** Shuffles the probe list before each pass through it. */
  | 'probe-order'
  | 'gossip-target'
  | 'indirect-target'
  | 'push-pull-target'
  /**
   * Decides whether this member tries to reconnect in this interval, and to which failed member.
   */
  | 'reconnect-target'
  /**
   * A random delay that keeps members from acting at the same time, such as before the first run of
   * a periodic task or before a retry.
   */
  | 'stagger'
  /** The sequence numbers of pings, which an attacker must not be able to guess. */
  | 'sequence'

/** Returns a uniformly distributed integer from 0 to `below` - 1. `below` is from 1 to 2^32. */
export type Random = (draw: Draw, below: number) => number
