import { limits } from '../limits.ts'
import type { Core } from './core.ts'

/** Allowance for suspicion timers that are still pending after their member was forgotten. */
const SPARE_TIMERS = 64

/**
 * Describes each structure that has outgrown its limit. The list is empty unless there is a bug.
 */
export function exceededBounds(core: Core): string[] {
  const { settings, members, membership, userMessages } = core
  const sizes: [what: string, size: number, bound: number][] = [
    ['members', members.size, settings.maxMembers],
    ['queued membership messages', membership.length, settings.maxMembers],
    ['queued user messages', userMessages.length, settings.maxQueuedBroadcasts],
    ['bytes of queued user messages', userMessages.bytes, settings.maxQueuedBytes],
    ['suspicions', core.suspicions.size, members.size],
    ['suspicion timers', core.suspicionTimers.size, 2 * members.size + SPARE_TIMERS],
    ['failed members to reconnect to', core.sync.failedCount, limits.reconnectTargets],
  ]
  return sizes
    .filter(([, size, bound]) => size > bound)
    .map(([what, size, bound]) => `${size} ${what}; the bound is ${bound}`)
}
