import { z } from 'zod'
import { readDuration } from '../configuration/duration.ts'
import { count, flagText, named, object, presence, text } from './basic-schemas.ts'

export const dataSchema = named(
  'postAskNameAnswer',
  z
    .unknown()
    .describe(
      'Any JSON value. In responses, bytes become {"base64": …}, a Date becomes ISO 8601 text, and a bigint a text of digits',
    ),
)

export const publishedSchema = object('Published', {
  messages: count.describe('The number of messages that were published'),
  receivers: count.describe(
    'The number of subscribing processes whose connections accepted the messages',
  ),
})

export const topicEventSchema = named(
  'TopicEvent',
  z.discriminatedUnion('event', [
    z.strictObject({
      event: z.literal('message'),
      from: text.describe('The member that published it'),
      data: dataSchema,
    }),
    z
      .strictObject({
        event: z.literal('gap'),
        from: text
          .optional()
          .describe('The member whose messages may be missing. If absent, it may be any member'),
        reason: text.describe('missed, silent, failed, restarted, behind or reconnected'),
      })
      .describe('Messages may be missing. Reload any state that you derive from this topic'),
  ]),
)
export type TopicEventJson = z.infer<typeof topicEventSchema>

const incomplete = z
  .array(text)
  .describe(
    'Members whose data is incomplete, because they did not answer or have too much to report',
  )

export const topicsSchema = object('Topics', {
  topics: z
    .array(
      z.strictObject({
        name: text,
        publishers: z.array(
          z.strictObject({
            member: text,
            messages: count.describe('Messages since that member joined'),
          }),
        ),
        subscribers: z.array(text),
        gaps: count.describe('How often subscribers were told that something may be missing'),
      }),
    )
    .describe('By name'),
  incomplete,
})
export type TopicsJson = z.infer<typeof topicsSchema>

const milliseconds = z.number().nonnegative()
export const linkSchema = z.strictObject({
  member: text,
  peer: text,
  openMs: milliseconds.describe('How long it has been open'),
  roundTripMs: milliseconds.describe('The round-trip time of the handshake'),
  waitingBytes: count.describe('Written by `member`, and not taken by the network yet'),
})
export const linksSchema = object('Links', {
  links: z.array(linkSchema).describe('Open connections, as each of their two ends sees them'),
  incomplete,
})
export type LinksJson = z.infer<typeof linksSchema>

export const ownersSchema = object('Owners', {
  handlers: z
    .array(z.strictObject({ name: text, members: z.array(text) }))
    .describe('Each request handler, with the members that have it'),
  singletons: z
    .array(
      z.strictObject({
        name: text,
        runsAt: z
          .array(text)
          .describe('Normally one member. Empty if the singleton is about to start'),
        waitsAt: z.array(text).describe('Members that would take over'),
      }),
    )
    .describe('Tasks that run on one member at a time'),
})
export type OwnersJson = z.infer<typeof ownersSchema>

export const ownerSchema = object('Owner', {
  key: text,
  owner: text.optional().describe('The member that owns the key, if there is one'),
})
export const ownerQuery = z.strictObject({
  handles: text.optional().describe('Consider only the members that have this request handler'),
})

const maxTimeoutMs = 3_600_000
export const askQuery = z
  .strictObject({
    member: text.min(1).optional().describe('Ask this member'),
    owner: text.optional().describe('Ask the process that owns this key'),
    any: presence.describe('Ask any process that handles this name'),
    timeout: flagText(readDuration(1, maxTimeoutMs)).describe(
      'How long to wait for the answer; default 5s',
    ),
  })
  .refine(
    ({ any, member, owner }) =>
      [any, member !== undefined, owner !== undefined].filter(Boolean).length === 1,
    'give exactly one of ?member=NAME, ?owner=KEY and ?any',
  )
