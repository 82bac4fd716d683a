import { signal } from '@preact/signals'
import type { AgentEvent } from '../api/types.ts'
import { namesText, t } from '../i18n/index.ts'

/**
 * Announcements for screen readers: `urgent` interrupts the speech, and `polite` waits for a pause.
 */
export const urgent = signal('')
export const polite = signal('')

/** Announces member events to screen readers. Only failures interrupt the speech. */
export function announceEvents(events: readonly AgentEvent[]): void {
  const names = (kind: string): string[] => [
    ...new Set(
      events.filter(({ event }) => event === kind).map(({ member }) => member?.name ?? ''),
    ),
  ]
  const failed = names('fail')
  if (failed.length > 0) urgent.value = t('announceFailed', { names: namesText(failed) })
  const rest = (['suspect', 'alive', 'join', 'leave'] as const)
    .map((kind) => ({ kind, names: names(kind) }))
    .filter((each) => each.names.length > 0)
    .map((each) => t(announcements[each.kind], { names: namesText(each.names) }))
  if (rest.length > 0) polite.value = rest.join(' ')
}

const announcements = {
  suspect: 'announceSuspect',
  alive: 'announceAlive',
  join: 'announceJoined',
  leave: 'announceLeft',
} as const

export function say(text: string): void {
  polite.value = text
}
