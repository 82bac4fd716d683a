// Encodes and decodes the state that Serf adds to a push/pull. Members use this state to catch up
// on gossip that they missed.
import { limits } from '@hearsay/memberlist'
import { serfLimits } from '../limits.ts'
import { asName, type EventMessage } from './messages.ts'
import {
  asBytes,
  asList,
  asMap,
  asText,
  asUnsigned,
  encode,
  fieldsOf,
  Malformed,
  orUndefined,
  type Value,
} from './msgpack.ts'

const STATE = 2
/**
 * The largest Lamport time that we accept in a peer's state. A clock that adopts it still has
 * enough room to count in exact integers.
 */
const MAX_TIME = 2 ** 52

export interface State {
  readonly memberTime: number
  readonly eventTime: number
  readonly queryTime: number
  /** The Lamport time of the latest intent (join or leave message) about each member, by name. */
  readonly intentTimes: ReadonlyMap<string, number>
  readonly left: ReadonlySet<string>
  readonly events: readonly EventMessage[]
}

export function encodeState(state: State): Uint8Array {
  return encode(STATE, {
    LTime: state.memberTime,
    EventLTime: state.eventTime,
    QueryLTime: state.queryTime,
    StatusLTimes: Object.fromEntries(state.intentTimes),
    LeftMembers: [...state.left],
    Events: state.events.map(({ time, name, payload }) => ({
      LTime: time,
      Events: [{ Name: name, Payload: payload }],
    })),
  })
}

export const decodeState = orUndefined((bytes): State => {
  const fields = fieldsOf(STATE, bytes, serfLimits.stateValues)
  const times = [...asMap(fields.get('StatusLTimes'))].filter(
    ([name]) => name.length <= limits.nameBytes,
  )
  return {
    memberTime: asTime(fields.get('LTime')),
    eventTime: asTime(fields.get('EventLTime')),
    queryTime: asTime(fields.get('QueryLTime')),
    intentTimes: new Map(times.map(([name, time]) => [name, asTime(time)])),
    left: new Set(asList(fields.get('LeftMembers')).map(asName)),
    events: asList(fields.get('Events')).map(asMap).flatMap(eventsOfSlot),
  }
})

function eventsOfSlot(slot: Map<string, Value>): EventMessage[] {
  const time = asTime(slot.get('LTime'))
  return asList(slot.get('Events')).map((event) => {
    const name = asText(asMap(event).get('Name'), serfLimits.receivedBytes)
    const payload = asBytes(asMap(event).get('Payload'))
    if (name.length + payload.length > serfLimits.receivedBytes) throw new Malformed()
    return { type: 'event', time, name, payload, coalesce: false }
  })
}

function asTime(field: Value | undefined): number {
  return asUnsigned(field, MAX_TIME)
}
