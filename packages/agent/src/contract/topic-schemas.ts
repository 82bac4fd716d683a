import { z } from 'zod'
import { readDuration } from '../configuration/duration.ts'
import { count, flagText, named, object, presence, text } from './basic-schemas.ts'

export const dataSchema = named(
  'postAskNameAnswer',
  z
    .unknown()
    .describe(
      'JSON. Where it holds bytes: {"base64": …}; a Date is a text in ISO 8601, a bigint one in digits',
    ),
)

export const publishedSchema = object('Published', {
  messages: count.describe('How many were published'),
  receivers: count.describe('Processes that subscribe, and whose connection took them'),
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
        from: text.optional().describe('The member whose messages may be missing; none: any'),
        reason: text.describe('missed, silent, failed, restarted, behind or reconnected'),
      })
      .describe('Something may be missing: load again what was kept from this topic'),
  ]),
)
export type TopicEventJson = z.infer<typeof topicEventSchema>

const incomplete = z
  .array(text)
  .describe('Members of which not all is known: they did not answer, or do more than they can tell')

export const topicsSchema = object('Topics', {
  topics: z
    .array(
      z.strictObject({
        name: text,
        publishers: z.array(
          z.strictObject({ member: text, messages: count.describe('Since it joined') }),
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
  roundTripMs: milliseconds.describe('Of the greeting'),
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
    .describe('Which members answer which questions'),
  singletons: z
    .array(
      z.strictObject({
        name: text,
        runsAt: z.array(text).describe('One, but for a moment; none: it is about to begin'),
        waitsAt: z.array(text).describe('Members that would take over'),
      }),
    )
    .describe('What is kept running at one member'),
})
export type OwnersJson = z.infer<typeof ownersSchema>

export const ownerSchema = object('Owner', {
  key: text,
  owner: text.optional().describe('The member that keeps the key; missing: there is none'),
})
export const ownerQuery = z.strictObject({
  handles: text.optional().describe('Only among members that answer this question'),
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
    'say whom to ask: one of ?member=NAME, ?owner=KEY and ?any',
  )
