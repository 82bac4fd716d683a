import { calls } from './calls.generated.ts'
import { messagesIn, type PacketMessage } from './messages.ts'
import { memberName, type RunEvent, type Violation } from './run.ts'
import type { Scenario } from './scenario.ts'
import { simulate } from './simulate.ts'

export interface TraceOptions {
  /** How much to show before the violation, in virtual ms. Default: 5,000. */
  readonly beforeMs?: number | undefined
  /**
   * The maximum number of lines in each of the trace's three sections. The last lines are kept.
   * Default: 400.
   */
  readonly maxLines?: number | undefined
  /** Whether to show timers, too. Default: false. */
  readonly timers?: boolean | undefined
}

/**
 * Repeats the run and lists what led up to the violation: the faults, the events of the members
 * concerned, and the packets and streams that were sent to them.
 */
export function traceAround(
  scenario: Scenario,
  seed: number,
  violation: Violation,
  options: TraceOptions = {},
): string[] {
  calls.check('traceAround', arguments)
  const { beforeMs = 5_000, maxLines = 400, timers = false } = options ?? {}
  const concerned = membersIn(violation)
  const faults: string[] = []
  const beliefs: string[] = []
  const lines: string[] = []
  const note = (where: string[], event: RunEvent): void => {
    where.push(lineOf(event))
    if (where.length > maxLines) where.shift()
  }
  simulate(scenario, seed, {
    observe: (event) => {
      if (event.type === 'fault') note(faults, event)
      else if (isBelief(event, concerned)) note(beliefs, event)
      const isNear = event.at >= violation.at - beforeMs && event.at <= violation.at
      if (isNear && concerns(event, concerned, timers)) note(lines, event)
    },
  })
  return [
    `seed ${seed}: ${violation.checker}: ${violation.text}`,
    'faults and other steps:',
    ...faults,
    'how the affected members saw each other:',
    ...beliefs,
    `the last ${Math.round(beforeMs)} ms before the violation, at ${[...concerned].map(memberName).join(', ')}:`,
    ...lines,
  ]
}

/** Returns the member at which a violation was found, and the members that its text names. */
function membersIn({ member, text }: Violation): ReadonlySet<number> {
  const named = [...text.matchAll(/member-(\d{5})/g)].map(([, digits]) => Number(digits))
  return new Set(member < 0 ? named : [member, ...named])
}

/**
 * Whether the event shows how the given members see each other. Completed pings are left out, since
 * they change no member's state.
 */
function isBelief(event: RunEvent, members: ReadonlySet<number>): boolean {
  return (
    event.type === 'told' &&
    members.has(event.member) &&
    members.has(event.subject) &&
    event.event !== 'ping-complete'
  )
}

function concerns(event: RunEvent, members: ReadonlySet<number>, timers: boolean): boolean {
  switch (event.type) {
    case 'sent':
    case 'arrived':
    case 'lost':
    case 'stream':
      return members.has(event.to) || (members.has(event.from) && members.has(event.to))
    case 'told':
    case 'rejected':
      return members.has(event.member)
    case 'timer':
      return timers && members.has(event.member)
    case 'fault':
    case 'violation':
      return true
  }
}

/** Formats an event as one line of a trace. */
export function lineOf(event: RunEvent): string {
  const at = `${(event.at / 1_000).toFixed(3).padStart(9)} s`
  switch (event.type) {
    case 'sent':
      return `${at}  ${name(event.from)} -> ${name(event.to)}: ${messagesOf(event.bytes)}`
    case 'arrived':
      return `${at}  ${name(event.to)} receives from ${name(event.from)}: ${messagesOf(event.bytes)}`
    case 'lost':
      return `${at}  ${name(event.from)} -> ${name(event.to)}: lost (${event.why})`
    case 'stream':
      return `${at}  ${name(event.from)} => ${name(event.to)}: ${event.kind} ${event.phase}`
    case 'timer':
      return `${at}  ${name(event.member)}: timer ${event.kind}`
    case 'told':
      return `${at}  ${name(event.member)} emits: ${event.text}`
    case 'rejected':
      return `${at}  ${name(event.member)} rejects a message from ${event.from}: ${event.reason}`
    case 'fault':
      return `${at}  # ${event.text}`
    case 'violation':
      return `${at}  VIOLATION ${event.violation.checker}: ${event.violation.text}`
  }
}

function name(member: number): string {
  return member < 0 ? 'nobody' : memberName(member)
}

/** Lists the messages in a packet, as in `suspect member-00003 #7 by member-00001, ping`. */
function messagesOf(bytes: Uint8Array): string {
  return messagesIn(bytes).map(describe).join(', ')
}

/**
 * Formats a message: its type and, where present, the member that it is about, the incarnation and
 * the accuser.
 */
function describe({ type, node, incarnation, from }: PacketMessage): string {
  const words: string[] = [type]
  if (node !== undefined) words.push(node)
  if (incarnation !== undefined) words.push(`#${incarnation}`)
  if (from !== undefined) words.push(`by ${from}`)
  return words.join(' ')
}
