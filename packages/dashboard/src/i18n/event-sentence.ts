import { durationText } from '@hearsay/input/duration'
import type { AgentEvent } from '../api/types.ts'
import { eventDetail } from '../logic/event-filter.ts'
import { formatBytes } from '../logic/format.ts'
import { allMembers } from '../state/members.ts'
import { language } from '../state/preferences.ts'
import { chineseWarnings } from './chinese-warnings.ts'
import { fill } from './fill.ts'
import { textIfKnown } from './index.ts'
import { concerning, mentionsIn } from './mentions.ts'

/** An event as a sentence in the user's language. */
export function eventSentence(event: AgentEvent): string {
  const detail = eventDetail(event)
  if (event.event === 'warning') {
    const known = language.value === 'zh' ? chineseWarnings[String(event['code'])] : undefined
    const text = textOf(event['text']) ?? detail
    if (known === undefined) return text
    const [cause, advice] = known
    return `${cause}${concerning(peersOf(event, text))}。${advice}`
  }
  const isWell = event.event === 'health' && event['score'] === 0
  const form = textIfKnown(isWell ? 'said_healthy' : `said_${event.event}`)
  return form === undefined ? detail : fill(form, valuesOf(event, detail))
}

/** Returns the members that a warning is about, or the host of a sender that is no member. */
function peersOf({ host, port }: AgentEvent, text: string): string[] {
  if (typeof host !== 'string') return mentionsIn(text)
  const member = allMembers.value.find((each) => each.host === host && each.port === port)
  if (member !== undefined) return [member.name]
  // The port is left out, because a TCP sender's is random.
  return [...mentionsIn(text).filter((each) => !each.includes(host)), host]
}

const textOf = (value: unknown): string | undefined =>
  typeof value === 'string' ? value : undefined

function valuesOf(event: AgentEvent, detail: string): Readonly<Record<string, string | number>> {
  const { bytes, errors, from, key, maxBytes, member, members, missing, pausedMs, reached } = event
  const count = (list: unknown): number => (Array.isArray(list) ? list.length : 0)
  const found = event.event === 'joined' ? Number(reached) : count(members)
  return {
    detail,
    name: member?.name ?? textOf(event['name']) ?? '',
    by: typeof from === 'string' ? from : '?',
    key: String(key),
    reached: found,
    tried: found + count(errors),
    total: found + count(missing),
    score: Number(event['score']),
    time: durationText(Number(pausedMs)),
    size: formatBytes(Number(bytes)),
    max: formatBytes(Number(maxBytes)),
  }
}
