import { addressText } from '../configuration/address.ts'
import type { Hue, Paint } from '../output/color.ts'
import { printable } from '../output/printable.ts'
import type { AgentEvent, JoinedJson, MemberJson } from './schemas.ts'

export function eventLine(event: AgentEvent, paint: Paint): string {
  const clock = paint('dim', event.time.slice(11, 23))
  return `${clock}  ${paint(hues[event.event] ?? 'cyan', event.event.padEnd(8))}  ${printable(describe(event))}`
}

const hues: Partial<Record<AgentEvent['event'], Hue>> = {
  join: 'green',
  alive: 'green',
  ready: 'green',
  suspect: 'yellow',
  pause: 'yellow',
  health: 'yellow',
  fail: 'red',
  conflict: 'red',
  warning: 'red',
  'kv-full': 'red',
}

function describe(event: AgentEvent): string {
  switch (event.event) {
    case 'ready':
      return `${event.name} gossips at ${event.gossip}; HTTP at ${event.tls ? 'https' : 'http'}://${event.http}`
    case 'join':
    case 'alive':
    case 'leave':
    case 'forget':
    case 'update':
      return who(event.member)
    case 'suspect':
    case 'fail':
      return `${who(event.member)}, says ${event.from}`
    case 'message':
      return `${Buffer.byteLength(event.bytes, 'base64')} bytes by ${event.via} from ${event.from ?? addressText(event.host, event.port)}: ${preview(event.bytes)}`
    case 'joined':
      return joinedText(event)
    case 'conflict':
      return `${who(event.other)} uses the name of ${who(event.member)}`
    case 'health':
      return `local health is ${event.score} (0 is best)`
    case 'pause':
      return `this process was paused for ${Math.round(event.pausedMs)} ms`
    case 'warning':
      return `${event.code}: ${event.text}`
    case 'spread':
      return `${event.key}: confirmed by ${event.members.length} of ${event.members.length + event.missing.length} other members (version ${event.version})`
    case 'kv-full':
      return `the key/value store holds ${event.bytes} bytes of at most ${event.maxBytes}; writes are refused`
    case 'serf-event':
      return `${event.name}: ${preview(event.payload)}`
    case 'left':
      return event.name
  }
}

/**
 * Summarizes the result of a join. A host name may resolve to several addresses, and this agent's
 * own address is not counted.
 */
export function joinedText({ addresses, reached, errors }: JoinedJson): string {
  const tried = reached + errors.length
  if (tried > 0) return `${reached} of ${tried} addresses could be joined`
  return `no other member was found at ${addresses.join(', ')} yet`
}

function who(member: MemberJson): string {
  const itself = member.local ? ', this agent' : ''
  return `${member.name} (${addressText(member.host, member.port)}${itself})`
}

function preview(bytes: string): string {
  const text = Buffer.from(bytes.slice(0, 120), 'base64').toString('utf8')
  return bytes.length > 120 ? `${text}…` : text
}
