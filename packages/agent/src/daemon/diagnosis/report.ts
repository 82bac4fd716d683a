import { reportLimits } from '@hearsay/kv/internal'
import { z } from 'zod'
import { memberSchema } from '../../contract/schemas.ts'
import { launchSchema } from './launch.ts'

/**
 * In a cluster with more members than this, reports omit the round-trip times. `GET /v1/view` would
 * otherwise list one for every pair of members.
 */
export const maxRoundTrips = 64
export const maxReportedFailures = 64
export const maxGoExampleWriters = 64
export const maxProblems = 64
export const maxProblemText = reportLimits.text

/**
 * How long after a warning we assume that its cause persists. memberlist repeats most warnings no
 * sooner than 30 s later.
 */
export const warningLastsMs = 75_000

const name = z.string().max(1_024)
const age = z.number().nonnegative()

/**
 * A problem that an agent reports about itself, such as a reason why it is unready, a recent
 * warning, or a port that it cannot reach.
 */
const problemSchema = z.object({
  /**
   * The problem's code. A later release may send codes that this release does not know, and they
   * are still shown.
   */
  code: z.string().max(64),
  text: z.string().max(maxProblemText),
  /** The other member that the problem is about, if there is one. */
  member: name.optional(),
  sinceMs: age.optional(),
  /**
   * Whether this is definitely a fault. It is false if the situation may be intended, or usually
   * ends by itself.
   */
  isCertain: z.boolean(),
  isUnready: z.boolean().optional(),
})
export type Problem = z.infer<typeof problemSchema>

/**
 * What one member reports about itself and the other members, for diagnosis. An application's
 * process fills in only some fields.
 *
 * Do not rename the fields, because other members use them. Most times are sent as ages, because
 * clocks may differ. The lists have maximum lengths, because the report comes from the network.
 */
export const reportSchema = z.object({
  now: z.number(),
  uptimeMs: age.optional(),
  problems: z.array(problemSchema).max(maxProblems).optional().catch(undefined),
  http: z.string().max(256).optional(),
  tls: z.boolean().optional(),
  runs: launchSchema.optional().catch(undefined),
  sees: z
    .array(
      z.object({
        name,
        state: z.enum(['suspect', 'failed', 'left']),
        sinceMs: age,
        by: z.array(name).max(64).optional(),
        heardMs: age.optional(),
        /** The address of a failed member. Only an application's process sends it. */
        at: z.object({ host: z.string().max(256), port: z.int().min(0).max(65_535) }).optional(),
      }),
    )
    .max(reportLimits.seen),
  knows: z.array(name).max(reportLimits.known).optional(),
  roundTrips: z
    .array(z.tuple([name, z.number()]))
    .max(maxRoundTrips)
    .default([]),
  /** The failed members that the sender remembers, for the benefit of agents that started later. */
  lost: z.array(memberSchema.loose()).max(maxReportedFailures).default([]),
  flapping: z
    .array(z.object({ name, times: z.number(), sinceMs: age }))
    .max(64)
    .default([]),
  /** The members that answer the sender over TCP, but not over UDP. */
  tcpOnly: z
    .array(z.object({ name, sinceMs: age }))
    .max(64)
    .default([]),
  nameTakenBy: z.string().max(256).optional(),
  /** The sender's event loop delay, if the sender is overloaded. */
  overloadMs: age.optional(),
  /** Whether the sender's data directory has been deleted. */
  isDataGone: z.boolean().optional(),
  /**
   * Set if the sender runs on a copy of another agent's data directory, and has had no peer since.
   * It holds the name and address of that other agent.
   */
  copyOf: z.string().max(2_048).optional(),
  /** Why the sender's store refuses writes: its disk refuses them, or the store is full. */
  store: z
    .object({
      isFull: z.boolean(),
      text: z.string().max(reportLimits.text),
      path: z.string().max(1_024).optional(),
    })
    .optional(),
  /** The result of `health()`, if the sender is an application's process. */
  health: z
    .object({
      status: z.string(),
      reasons: z
        .array(z.object({ code: z.string().optional(), message: z.string().max(4_096) }))
        .max(64),
    })
    .optional()
    .catch(undefined),
  /** The ids of the sender's gossip keys, beginning with the key that encrypts. */
  keyIds: z
    .array(z.string().regex(/^[0-9a-f]{16}$/))
    .min(1)
    .max(1_024)
    .optional()
    .catch(undefined),
  /** Whether the sender has a gossip key, but sends or accepts unencrypted traffic. */
  allowsPlaintext: z.boolean().optional(),
  isCertificateExpired: z.boolean().optional(),
  /** The members that write keys with the Go example's protocol, which the sender ignores. */
  goExampleWriters: z.array(name).max(maxGoExampleWriters).optional(),
  /** Processes that use the name of an existing member. */
  namesakes: z
    .array(z.object({ name, at: z.string().max(256), sinceMs: age }))
    .max(64)
    .default([]),
  /** The hosts that contact the sender with a different gossip key or label. */
  strangers: z
    .array(
      z.object({
        kind: z.enum(['key', 'label']),
        host: z.string().max(256),
        /**
         * The source ports that this host has used: its gossip port for packets, and random ports
         * for TCP connections.
         */
        ports: z.array(z.number()).max(16),
        text: z.string().max(1_024),
        sinceMs: age,
      }),
    )
    .max(64)
    .default([]),
})
export type Report = z.infer<typeof reportSchema>
