import type { LinkLimits } from './limits.ts'

/** An amount of memory that the links may use for one purpose, such as the message log. */
export interface Budget {
  /** The total size of the budget. */
  readonly maxBytes: number
  /** How many more bytes can be used right now. */
  readonly room: number
  /** Counts a data structure against the budget. `read` returns its current size in bytes. */
  track(read: () => number): void
  /** Records that something was refused or dropped because the budget was exhausted. */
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

/**
 * The approximate heap size of a published topic, of a peer's subscription, and of a `Progress`
 * record (the last message number that we received on one topic from one publisher).
 */
export const TOPIC_BYTES = 450
export const PEER_SUBSCRIPTION_BYTES = 200
export const PROGRESS_BYTES = 150

/** Returns the limits, lowered where they would exceed the budgets of a small heap. */
export function fitToBudgets(limits: LinkLimits, { log, subscriptions }: LinkBudgets): LinkLimits {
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
