import { Buffer } from 'node:buffer'

export interface Load {
  readonly id: string
  readonly name: string
  /** In one turn. */
  readonly calls: number
  readonly atOnce: number
  /** 0: the calls are requests. */
  readonly topics: number
  readonly value: object
}

export type SingleCall = 'nothing' | 'publish' | 'ask' | 'take'

const json = { calls: 8_000, atOnce: 200, topics: 1, value: { id: 7, text: 'x'.repeat(80) } }
const dated = { id: 7, at: new Date(), text: 'x'.repeat(50) }
const large = { calls: 200, atOnce: 20, topics: 1, value: Buffer.alloc(65_536) }

export const loads: readonly Load[] = [
  { ...json, id: 'json', name: 'JSON of 100 bytes, one topic' },
  { ...json, id: 'bytes', name: '100 bytes as a Buffer', value: Buffer.alloc(100) },
  { ...json, id: 'date', name: 'An object with a Date', value: dated },
  { ...json, id: 'topics', name: 'JSON over 1,000 topics in turn', topics: 1_000 },
  { ...large, id: 'large', name: '64 KiB as a Buffer' },
  { ...json, id: 'requests', name: 'Requests, 50 at once', calls: 5_000, atOnce: 50, topics: 0 },
  { ...json, id: 'request', name: 'Requests, one at a time', calls: 600, atOnce: 1, topics: 0 },
]

export const TOPICS = Array.from({ length: 1_000 }, (_, index) => `t${index}`)
export const ANSWER = { left: 3 }
export const LIMIT = { limit: 1e9, windowMs: 3_600_000 }

/** What each contender offers. The first process publishes and asks, and the second one answers. */
export interface Driver {
  /** Where the other processes find this one, if there is no server. */
  readonly port?: number
  subscribe(listener: (value: unknown) => void, isAnswering: boolean): unknown
  publish(topic: string, value: object): unknown
  /** For clients whose `publish` returns nothing to wait for. */
  flush?(): Promise<unknown>
  ask(): Promise<unknown>
  take?(key: string): Promise<unknown>
}

/** What an application has to do by itself where the transport knows no dates. */
export function withDate(parsed: unknown): unknown {
  const value = parsed as { at?: string | Date }
  if (value.at !== undefined) value.at = new Date(value.at)
  return value
}
