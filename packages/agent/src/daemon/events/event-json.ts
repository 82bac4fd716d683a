import type { JoinOutcome, JoinResult, Member, MemberlistEvent } from '@hearsay/memberlist'
import { base64 } from '../../contract/bytes-json.ts'
import type { AgentEvent, JoinedJson } from '../../contract/schemas.ts'
import { memberJson } from './member-json.ts'

export type Untimed<Event> = Event extends { time: string } ? Omit<Event, 'time'> : never

/**
 * Converts a memberlist event into the JSON form that is used on stdout and in the HTTP event
 * stream.
 */
export function eventJson(event: MemberlistEvent): Untimed<AgentEvent> {
  switch (event.type) {
    case 'join':
    case 'alive':
    case 'leave':
    case 'forget':
      return about(event.type, event)
    case 'update':
      return { ...about('update', event), previous: memberJson(event.previous) }
    case 'suspect':
    case 'fail':
      return { ...about(event.type, event), from: event.from }
    case 'message': {
      const { from, via, host, port } = event
      const sender = from === undefined ? {} : { from: from.name }
      return { event: 'message', bytes: base64(event.bytes), via, ...sender, host, port }
    }
    case 'conflict':
      return { ...about('conflict', { member: event.existing }), other: memberJson(event.other) }
    case 'joined':
      return { event: 'joined', ...joinedJson(event.result) }
    case 'health':
      return { event: 'health', score: event.score }
    case 'pause':
      return { event: 'pause', pausedMs: event.pausedMs }
    case 'warning': {
      const { code, text, host, port } = event
      return { event: 'warning', code, text, host, port }
    }
  }
}

/**
 * Returns false for an `update` event that leaves the member's address, metadata and protocol
 * versions unchanged. This hides internal announcements, such as a member's link port, from users.
 */
export function isVisible(event: MemberlistEvent): boolean {
  if (event.type !== 'update') return true
  const shown = (member: Member): string => {
    const { host, port, meta, protocol, delegate } = memberJson(member)
    return JSON.stringify([host, port, meta, protocol, delegate])
  }
  return shown(event.member) !== shown(event.previous)
}

function about<Name extends string>(event: Name, { member }: { readonly member: Member }) {
  return { event, member: memberJson(member) }
}

export function joinedJson(result: Omit<JoinResult, 'errors'>): JoinedJson {
  // A restarted agent tries a member both as a `--join` address and as the `name/address` that it
  // has saved. If both attempts end alike, they count as one.
  const unnamed = new Set(result.outcomes.filter(({ name }) => name === undefined).map(endingOf))
  const isRepeat = (outcome: JoinOutcome): boolean =>
    outcome.name !== undefined && unnamed.has(endingOf(outcome))
  const outcomes = result.outcomes.filter((outcome) => !isRepeat(outcome))
  const repeats = result.outcomes.filter((each) => isRepeat(each) && !each.local && !each.error)
  const addresses = [...new Set(outcomes.map(({ address }) => address))]
  const errors = outcomes.flatMap(({ address, error }) =>
    error === undefined ? [] : [{ address, code: error.code, detail: error.message }],
  )
  return { addresses, reached: result.joined - repeats.length, errors }
}

function endingOf({ resolved, local, error }: JoinOutcome): string {
  return JSON.stringify([resolved?.host, resolved?.port, local, error?.code])
}
