import { z } from 'zod'
import { count, instant, named, object, text } from './basic-schemas.ts'

/**
 * Schemas for two features of the dashboard: the history of the metrics, and tracing which members
 * have received a write.
 */
const counts = z.array(count)
const counted = (what: string) => counts.describe(`${what}, in the interval`)

export const historySchema = named(
  'History',
  z
    .strictObject({
      intervalMs: count.describe('The time between two rows'),
      columns: z.strictObject({
        time: z.array(z.number()).describe('End of the interval, seconds since the epoch'),
        packetsIn: counted('Packets received'),
        packetsOut: counted('Packets sent'),
        bytesIn: counted('Bytes received, by packet and by stream'),
        bytesOut: counted('Bytes sent, by packet and by stream'),
        queue: counts.describe('State changes and messages that waited to be gossiped'),
        health: counts.describe('Local health: 0 is best'),
        roundTripMs: z
          .array(z.number().nullable())
          .describe('The median round-trip time of the probes, or null if none was answered'),
        probesFailed: counted('Probes without an answer'),
        suspicions: counted('Members that came under suspicion'),
        failures: counted('Members that failed'),
        members: counts.describe('Members that were alive or suspect'),
        kvKeys: counts.describe('Keys in the key/value store'),
        kvBytes: counts.describe('Bytes in the key/value store'),
      }),
    })
    .describe(
      'The last 15 minutes in columns, oldest first; every column has a value for every row',
    ),
)
export type HistoryJson = z.infer<typeof historySchema>

export const historyQuery = z.strictObject({
  since: z.coerce
    .number()
    .nonnegative()
    .optional()
    .describe('Only rows newer than that, in seconds since the epoch'),
})

const spreadMemberSchema = object('SpreadMember', {
  name: text,
  afterMs: z.number().describe('The time from the write until the ack of this member arrived'),
})
export const spreadShape = {
  version: text,
  key: text,
  startedAt: instant,
  expected: count.describe('Members other than the writer that take part in the key/value store'),
  members: z
    .array(spreadMemberSchema)
    .describe('The members that have the write, in the order of their acks'),
  missing: z
    .array(text)
    .describe(
      'The other members of the store that have not confirmed the write, including failed ones',
    ),
}
export const spreadSchema = object('Spread', spreadShape)
export type SpreadJson = z.infer<typeof spreadSchema>

export const spreadQuery = z.strictObject({
  version: text.min(1).max(256).describe('The version of a write that was made with `?trace`'),
})
