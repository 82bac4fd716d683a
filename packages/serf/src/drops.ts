import type { SerfWarning } from './events.ts'
import type { DropReason } from './protocol/effects.ts'

const WARNING_INTERVAL_MS = 60_000

/**
 * Lost user events cause these warnings, because an application cannot notice the loss by itself.
 * Other dropped messages are only counted.
 */
const warnings: Partial<Record<DropReason, (total: number) => SerfWarning>> = {
  'missed-event': (total) => ({
    type: 'warning',
    code: 'events-missed',
    text:
      `This member has missed at least ${total} user events. ` +
      'They were sent faster than gossip spreads them, or while it was cut off.',
  }),
  'unsent-event': (total) => ({
    type: 'warning',
    code: 'events-unsent',
    text:
      `${total} user events of this member may not have reached the others. ` +
      'Send events after joining, and give leave() enough time to gossip them.',
  }),
}

/**
 * Counts dropped and missed messages by reason. For each kind of lost user event, it also emits a
 * warning, at most once a minute.
 */
export class Drops {
  readonly counts: Partial<Record<DropReason, number>> = {}
  private readonly warnedAt = new Map<DropReason, number>()
  private readonly warn: (warning: SerfWarning) => void

  constructor(warn: (warning: SerfWarning) => void) {
    this.warn = warn
  }

  count(reason: DropReason, count = 1): void {
    const total = (this.counts[reason] ?? 0) + count
    this.counts[reason] = total
    const now = performance.now()
    const warning = warnings[reason]
    const last = this.warnedAt.get(reason) ?? Number.NEGATIVE_INFINITY
    if (warning === undefined || now - last < WARNING_INTERVAL_MS) return
    this.warnedAt.set(reason, now)
    this.warn(warning(total))
  }
}
