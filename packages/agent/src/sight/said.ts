import { z } from 'zod'
import { memberSchema } from '../http/schemas.ts'
import { runsSchema } from './runs.ts'

/** Members whose round trips are told to others: for more, the table has no cells for them. */
export const maxRoundTrips = 64
/** Members that are named one by one: in a larger cluster nobody is told who has never met whom. */
export const maxKnown = 256
export const maxLostTold = 64

/** How long a warning of the library holds: it is repeated every half minute while its cause lasts. */
export const warningLastsMs = 75_000

const name = z.string().max(1_024)
const age = z.number().nonnegative()

/**
 * What one agent says of itself and of the others, when another one asks. Times are ages, since
 * clocks may differ. It comes from the network, so that every list has a bound. Applications say
 * less: whom they hear and whom they lost.
 */
export const saidSchema = z.object({
  now: z.number(),
  http: z.string().max(256).optional(),
  runs: runsSchema.optional().catch(undefined),
  sees: z
    .array(
      z.object({
        name,
        state: z.enum(['suspect', 'failed', 'left']),
        sinceMs: age,
        by: z.array(name).max(64).optional(),
        heardMs: age.optional(),
      }),
    )
    .max(4_096),
  knows: z.array(name).max(maxKnown).optional(),
  roundTrips: z
    .array(z.tuple([name, z.number()]))
    .max(maxRoundTrips)
    .default([]),
  /** Those that it remembers as lost, for agents that came later. */
  lost: z.array(memberSchema.loose()).max(maxLostTold).default([]),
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
  /** How late its timers come, if it is overloaded. */
  overloadMs: age.optional(),
  /** Somebody deleted its data directory. */
  isDataGone: z.boolean().optional(),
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
      reasons: z.array(z.object({ message: z.string().max(4_096) })).max(64),
    })
    .optional()
    .catch(undefined),
  /** Members whose map it cannot read. */
  unreadable: z.array(name).max(64).optional(),
  /** Processes that use the name of a member. */
  namesakes: z
    .array(z.object({ name, at: z.string().max(256), sinceMs: age }))
    .max(64)
    .default([]),
  /** Hosts that speak to it in a way that it cannot read. */
  strangers: z
    .array(
      z.object({
        kind: z.enum(['key', 'label']),
        host: z.string().max(256),
        /** That it was heard from: its gossip port, and any that its streams had. */
        ports: z.array(z.number()).max(16),
        text: z.string().max(1_024),
        sinceMs: age,
      }),
    )
    .max(64)
    .default([]),
})
export type Said = z.infer<typeof saidSchema>
