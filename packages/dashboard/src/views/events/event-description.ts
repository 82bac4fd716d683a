import type { ComponentChildren } from 'preact'
import type { AgentEvent } from '../../api/types.ts'
import { eventSentence } from '../../i18n/event-sentence.ts'
import { withCode } from '../../parts/with-code.tsx'

/** Only a warning marks code with backticks. Other events may quote a user's data. */
export function eventDescription(event: AgentEvent): ComponentChildren {
  const text = eventSentence(event)
  return event.event === 'warning' ? withCode(text) : text
}
