// What a failed round prints, since the files of a CI run are often gone when somebody looks.
import type { AgentEvent } from '../../../packages/agent/src/contract/schemas.ts'
import type { Evidence } from './evidence.ts'
import type { Line } from './ledger.ts'

/** A flood repeats some events without end, so only the first of each kind and agent are kept. */
const EVENTS_OF_A_KIND = 8
const WRITES_OF_A_KEY = 12

/** Faults and the agents' events, in the order in which the test saw them. */
export class Timeline {
  readonly lines: string[] = []
  private readonly startedAt = Date.now()
  private readonly counts = new Map<string, number>()

  seconds(at: number): string {
    return Number.isFinite(at) ? `${((at - this.startedAt) / 1_000).toFixed(2)} s` : 'never'
  }

  add(text: string): void {
    this.lines.push(`${this.seconds(Date.now()).padStart(9)}  ${text}`)
  }

  addEvent(observer: string, event: AgentEvent): void {
    if (['message', 'spread', 'update'].includes(event.event)) return
    const { event: type, time: _, member, ...fields } = event as Record<string, unknown>
    const about = (member as { name: string } | undefined)?.name ?? fields.code ?? ''
    const kind = [observer, type, about].join(' ')
    const count = (this.counts.get(kind) ?? 0) + 1
    this.counts.set(kind, count)
    if (count > EVENTS_OF_A_KIND) return
    const rest = count === EVENTS_OF_A_KIND ? ' (no more of these are shown)' : ''
    this.add(`${kind} ${JSON.stringify(fields).slice(0, 300)}${rest}`)
  }
}

/** The last writes of each key that a complaint names, and what each member holds in the end. */
export function describeKeys(
  complaints: readonly string[],
  { lines, replicas }: Evidence,
  timeline: Timeline,
): string[] {
  const describe = ({ askedAt, answeredAt, holders, key: _, ...rest }: Line): string => {
    const times = `${timeline.seconds(askedAt)} to ${timeline.seconds(answeredAt)}`
    return `  ${times} ${JSON.stringify({ ...rest, holders: [...holders] })}`
  }
  const keys = new Set(complaints.join(' ').match(/\w+\/\w+/g))
  return [...keys].flatMap((key) => {
    const writes = lines.filter((line) => line.key === key).slice(-WRITES_OF_A_KEY)
    const held = [...replicas].map(([name, keys]) => `${name} ${JSON.stringify(keys.get(key))}`)
    return writes.length === 0 ? [] : [`${key}: ${held.join(', ')}`, ...writes.map(describe)]
  })
}
