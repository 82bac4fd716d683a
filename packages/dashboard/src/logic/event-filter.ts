import type { AgentEvent, Member } from '../api/types.ts'
import { bytesOfBase64, shownBytes } from './bytes.ts'

/** An event in the page's list. */
export interface ListedEvent {
  readonly id: number
  readonly event: AgentEvent
  /** The original JSON, for the download. */
  readonly json: string
}

/** @param textOf returns the text in which the search looks for each of its words */
export function filterEvents(
  events: readonly ListedEvent[],
  kinds: ReadonlySet<string>,
  search: string,
  textOf: (event: AgentEvent) => string,
): ListedEvent[] {
  const words = search.toLowerCase().split(/\s+/).filter(Boolean)
  return events.filter(({ event }) => {
    if (kinds.size > 0 && !kinds.has(event.event)) return false
    if (words.length === 0) return true
    const text = textOf(event).toLowerCase()
    return words.every((word) => text.includes(word))
  })
}

/**
 * Keeps only the last of consecutive health events. Under load, the agent's health changes many
 * times a minute.
 */
export function withoutRepeats(events: readonly ListedEvent[]): readonly ListedEvent[] {
  const isHealth = (listed: ListedEvent | undefined) => listed?.event.event === 'health'
  return events.filter((listed, index) => !isHealth(listed) || !isHealth(events[index + 1]))
}

/** Formats an event's extra fields as one line of text. */
export function eventDetail(event: AgentEvent): string {
  const { bytes, code, text, member, ...rest } = event
  if (typeof text === 'string') return typeof code === 'string' ? `${code}: ${text}` : text
  if (event.event === 'message' && typeof bytes === 'string') return messageText(bytes)
  const shown = Object.entries(rest)
    .filter(([name]) => !['time', 'event', 'previous', 'other'].includes(name))
    .map(([name, value]) => `${name} ${valueText(value)}`)
  if (event.event === 'update' && member !== undefined) shown.push(...changesOf(event, member))
  return shown.join(', ')
}

/**
 * Lists which of a member's address, metadata and protocol version changed, with the new values.
 */
function changesOf({ previous }: AgentEvent, member: Member): string[] {
  const [before, now] = [previous as Member, member].map(({ host, meta, port, protocol }) => {
    const versions = `protocol ${protocol.current}`
    return [`${host}:${port}`, shownBytes(meta), versions]
  })
  return (now ?? []).filter((each, index) => each !== before?.[index])
}

const maxShown = 200

function messageText(base64: string): string {
  try {
    const text = new TextDecoder('utf-8', { fatal: true }).decode(bytesOfBase64(base64))
    return text.slice(0, maxShown)
  } catch {
    return base64.slice(0, maxShown)
  }
}

function valueText(value: unknown): string {
  if (typeof value === 'number') return String(Math.round(value * 100) / 100)
  return (typeof value === 'string' ? value : JSON.stringify(value)).slice(0, maxShown)
}

/** Formats events with one JSON object per line, each exactly as the agent sent it. */
export function ndjson(events: readonly ListedEvent[]): string {
  return events.map(({ json }) => `${json}\n`).join('')
}
