import { z } from 'zod'
import { count, instant, named, object, text } from './basic-schemas.ts'

const seenState = z.enum(['suspect', 'failed', 'left', 'never'])

/**
 * The verdict codes. Do not add to them: released CLIs reject unknown codes, and users' alerts
 * match on this list. Report a new cause with an existing code and a `subject`.
 */
export const verdictCodes = [
  'overloaded',
  'failed',
  'hangs',
  'cut-off',
  'split',
  'one-way',
  'udp-blocked',
  'flaps',
  'name-conflict',
  'wrong-key',
  'stuck',
  'clock',
  'store',
  'store-version',
  'store-wire',
  'data-gone',
  'degraded',
  'joining',
  'memory-pressure',
  'lock-held',
  'singleton-failing',
  'object-stuck',
  'job-failed',
  'job-lost',
] as const

export const verdictSchema = z.strictObject({
  code: z.enum(verdictCodes).describe('For programs'),
  text: text.describe('What is wrong, in a sentence'),
  members: z.array(text).describe('Whom it is about'),
  subject: text
    .optional()
    .describe('The lock, singleton, object or job that it is about, or the cause'),
  since: instant.optional(),
  why: text.describe('How it is known, and what it means'),
  agree: count.describe('Members that see it so'),
  of: count.describe('Members that were asked about it'),
  steps: z
    .array(z.strictObject({ text, command: text.optional() }))
    .describe('What to do, one after the other'),
})
export type VerdictJson = z.infer<typeof verdictSchema>

export const viewSchema = object('View', {
  members: z.array(text).describe('All that anybody knows and that did not leave, by name'),
  sees: z
    .record(
      text,
      z.record(
        text,
        z.strictObject({
          state: seenState,
          sinceMs: count.describe('For how long'),
          by: z.array(text).optional().describe('Who suspects it, as far as is known there'),
          heardMs: count.optional().describe('How long ago it last answered there'),
        }),
      ),
    )
    .describe(
      'By observer, what it does not see as alive. Members that did not answer are not among the observers',
    ),
  roundTrips: z
    .record(text, z.record(text, z.number()))
    .describe('By observer, in ms; left out in clusters of more than 64 members'),
  http: z.record(text, text).describe('Where the HTTP API of each agent is, HOST:PORT'),
  verdicts: z.array(verdictSchema).describe('What is wrong, the worst first'),
  notices: z
    .array(verdictSchema)
    .optional()
    .describe('Findings that may be intended or may pass. Releases up to 0.9 send none'),
})
export type ViewJson = z.infer<typeof viewSchema>

export const changesSchema = named(
  'Changes',
  z
    .strictObject({
      startedAt: instant.describe('When the agent that answers began to look'),
      changes: z.array(
        z.strictObject({
          time: instant,
          observer: text,
          member: text,
          state: z.enum(['alive', 'suspect', 'failed', 'left']),
          by: text.optional().describe('Who suspected it, or said that it failed'),
        }),
      ),
    })
    .describe('The changes of state that members saw in the last hour, oldest first'),
)
export type ChangesJson = z.infer<typeof changesSchema>
