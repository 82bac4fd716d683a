import { z } from 'zod'
import { memberSchema } from '../../contract/schemas.ts'
import { launchSchema } from './launch.ts'

/** Larger clusters report no round trips, because the dashboard's table cannot show them. */
export const maxRoundTrips = 64
/** Larger clusters do not report which members each observer knows. */
export const maxKnown = 256
export const maxReportedFailures = 64
export const maxGoExampleWriters = 64
export const maxProblems = 64
export const maxProblemText = 1_024

/** How long a warning counts. memberlist repeats it every 30 s while its cause lasts. */
export const warningLastsMs = 75_000

const name = z.string().max(1_024)
const age = z.number().nonnegative()

/** A reason why an agent is unready, or the subject of a warning that still holds. */
const problemSchema = z.object({
  /** A later release may send codes that this one does not know. They are shown all the same. */
  code: z.string().max(64),
  text: z.string().max(maxProblemText),
  /** The other member that the problem is about, if there is one. */
  member: name.optional(),
  sinceMs: age.optional(),
  /** False if the situation may be intended, or usually ends by itself. */
  isCertain: z.boolean(),
  isUnready: z.boolean().optional(),
})
export type Problem = z.infer<typeof problemSchema>

/**
 * One member's report on itself and the others. Times are ages, because clocks may differ. It comes
 * from the network, so every list has a bound, and earlier releases fix the names of the fields.
 * Application processes fill in only some of them.
 */
export const reportSchema = z.object({
  now: z.number(),
  uptimeMs: age.optional(),
  problems: z.array(problemSchema).max(maxProblems).optional().catch(undefined),
  http: z.string().max(256).optional(),
  runs: launchSchema.optional().catch(undefined),
  sees: z
    .array(
      z.object({
        name,
        state: z.enum(['suspect', 'failed', 'left']),
        sinceMs: age,
        by: z.array(name).max(64).optional(),
        heardMs: age.optional(),
        /** Where a failed member was, if a process of the application reports it. */
        at: z.object({ host: z.string().max(256), port: z.int().min(0).max(65_535) }).optional(),
      }),
    )
    .max(4_096),
  knows: z.array(name).max(maxKnown).optional(),
  roundTrips: z
    .array(z.tuple([name, z.number()]))
    .max(maxRoundTrips)
    .default([]),
  /** The failed members that it remembers, for agents that started later. */
  lost: z.array(memberSchema.loose()).max(maxReportedFailures).default([]),
  flapping: z
    .array(z.object({ name, times: z.number(), sinceMs: age }))
    .max(64)
    .default([]),
  /** Members that answer it over TCP alone. */
  tcpOnly: z
    .array(z.object({ name, sinceMs: age }))
    .max(64)
    .default([]),
  nameTakenBy: z.string().max(256).optional(),
  /** Its event loop delay, if it is overloaded. */
  overloadMs: age.optional(),
  /** Somebody deleted its data directory. */
  isDataGone: z.boolean().optional(),
  /** The agent whose data directory it has a copy of, if it has been alone since. */
  copyOf: z.string().max(2_048).optional(),
  /** Why its store takes no writes: its disk refuses them, or it is full. */
  store: z
    .object({
      isFull: z.boolean(),
      text: z.string().max(1_024),
      path: z.string().max(1_024).optional(),
    })
    .optional(),
  /** What `health()` says in a process of the application. */
  health: z
    .object({
      status: z.string(),
      reasons: z
        .array(z.object({ code: z.string().optional(), message: z.string().max(4_096) }))
        .max(64),
    })
    .optional()
    .catch(undefined),
  /** It has a key, but sends or accepts unencrypted traffic. */
  allowsPlaintext: z.boolean().optional(),
  isCertificateExpired: z.boolean().optional(),
  /** Members whose map it cannot read. */
  unreadable: z.array(name).max(64).optional(),
  /** Members that write keys on the Go example's wire, which it ignores. */
  goExampleWriters: z.array(name).max(maxGoExampleWriters).optional(),
  /** Processes that use the name of a member. */
  namesakes: z
    .array(z.object({ name, at: z.string().max(256), sinceMs: age }))
    .max(64)
    .default([]),
  /** Hosts that send to it with another key or label. */
  strangers: z
    .array(
      z.object({
        kind: z.enum(['key', 'label']),
        host: z.string().max(256),
        /** The source ports: its gossip port, and those of its streams. */
        ports: z.array(z.number()).max(16),
        text: z.string().max(1_024),
        sinceMs: age,
      }),
    )
    .max(64)
    .default([]),
})
export type Report = z.infer<typeof reportSchema>
