import type { LinkLimits } from './limits.ts'

/** A part of the memory that the host has set aside. */
export interface Budget {
  /** What it may grow to. */
  readonly maxBytes: number
  /** How much more it can get now. */
  readonly room: number
  /** Counts a structure that knows its own size. */
  track(read: () => number): void
  /** Records that something was refused for lack of room. */
  refuse(): void
}

export interface LinkBudgets {
  readonly log: Budget
  readonly subscriptions: Budget
}

const unlimited: Budget = {
  maxBytes: Number.POSITIVE_INFINITY,
  room: Number.POSITIVE_INFINITY,
  track: () => undefined,
  refuse: () => undefined,
}

export const noBudgets: LinkBudgets = { log: unlimited, subscriptions: unlimited }

/** About what a publisher's topic, a peer's subscription and our progress with a peer take. */
export const TOPIC_BYTES = 450
export const PEER_SUBSCRIPTION_BYTES = 200
export const PROGRESS_BYTES = 150

/** Lowers the limits that would not fit a small heap. */
export function fitted(limits: LinkLimits, { log, subscriptions }: LinkBudgets): LinkLimits {
  return {
    ...limits,
    logBytes: Math.min(limits.logBytes, Math.floor(log.maxBytes / 2)),
    logHeapBytes: Math.min(limits.logHeapBytes, log.maxBytes / 4),
    reassemblyBytes: Math.min(
      limits.reassemblyBytes,
      Math.max(2 * limits.frameBytes, log.maxBytes),
    ),
    topics: Math.min(limits.topics, Math.floor(subscriptions.maxBytes / 16 / TOPIC_BYTES)),
  }
}
