import { z } from 'zod'
import { count, instant, named, object, text } from './basic-schemas.ts'

const seenState = z.enum(['suspect', 'failed', 'left', 'never'])

/**
 * The codes of verdicts, the faults that `doctor` diagnoses. Do not add to them: released CLIs
 * reject unknown codes, and users' alerts match on this list. Report a new cause with an existing
 * code and a `subject`.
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
  'store-wire',
  'data-gone',
  'degraded',
  'joining',
  'memory-pressure',
  'coordinator-missing',
  'lock-held',
  'singleton-failing',
  'object-stuck',
  'job-failed',
  'job-lost',
] as const

export const verdictSchema = z.strictObject({
  code: z.enum(verdictCodes).describe('A stable code for the kind of problem, for use in programs'),
  text: text.describe('What is wrong, in a sentence'),
  members: z.array(text).describe('The names of the affected members'),
  subject: text
    .optional()
    .describe('The affected lock, singleton, object or job, or the cause of the problem'),
  since: instant.optional(),
  why: text.describe('The evidence for the verdict, and its consequences'),
  agree: count.describe('The number of members that report the problem'),
  of: count.describe('The number of members that were asked'),
  steps: z
    .array(z.strictObject({ text, command: text.optional() }))
    .describe('The steps to take, in order'),
})
export type VerdictJson = z.infer<typeof verdictSchema>

export const viewSchema = object('View', {
  members: z
    .array(text)
    .describe('The names of all members that any observer knows, except members that have left'),
  sees: z
    .record(
      text,
      z.record(
        text,
        z.strictObject({
          state: seenState,
          sinceMs: count.describe('How long the member has been in this state'),
          by: z
            .array(text)
            .optional()
            .describe('The members that suspect it, as far as the observer knows'),
          heardMs: count
            .optional()
            .describe('The time since the member last answered the observer'),
        }),
      ),
    )
    .describe(
      'For each observer, the members that it does not see as alive. Members that did not answer are not listed as observers',
    ),
  roundTrips: z
    .record(text, z.record(text, z.number()))
    .describe(
      'The round-trip times in ms from each observer to each member. They are left out in clusters of more than 64 members',
    ),
  http: z.record(text, text).describe('The address of the HTTP API of each agent, as HOST:PORT'),
  verdicts: z
    .array(verdictSchema)
    .describe('The problems that were found, with likely causes before their effects'),
  notices: z.array(verdictSchema).optional().describe('Findings that may be intended or temporary'),
})
export type ViewJson = z.infer<typeof viewSchema>

export const changesSchema = named(
  'Changes',
  z
    .strictObject({
      startedAt: instant.describe('When this agent began to record changes'),
      changes: z.array(
        z.strictObject({
          time: instant,
          observer: text,
          member: text,
          state: z.enum(['alive', 'suspect', 'failed', 'left']),
          by: text
            .optional()
            .describe('The member that raised the suspicion or declared the failure'),
        }),
      ),
    })
    .describe('The changes of state that members saw in the last hour, oldest first'),
)
export type ChangesJson = z.infer<typeof changesSchema>
