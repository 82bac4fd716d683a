import {
  amount,
  type Check,
  fields,
  flag,
  list,
  oneOf,
  optional,
  text,
  where,
} from '../common/shapes.ts'
import { type JobOverview, type JobRun, jobOutcomes } from './job-runs.ts'
import { compareText } from './listing.ts'

export interface LockOverview {
  readonly name: string
  /**
   * The process that holds the lock. Undefined if calls are waiting, but no process that answered
   * holds it.
   */
  readonly holder: string | undefined
  readonly heldMs: number
  /** The holder's fencing token. */
  readonly token: bigint | undefined
  /** The number of calls that are waiting for the lock, in all processes. */
  readonly waiting: number
}

export interface SingletonOverview {
  readonly name: string
  /** The process that runs the singleton. Undefined if no process is known to run it. */
  readonly holder: string | undefined
  readonly heldMs: number
  /**
   * How many times in a row the singleton's function has thrown in the process that runs it. The
   * count returns to 0 once the function has run for a while without throwing (30 s to 5 minutes).
   */
  readonly failedStarts: number
}

type LeaseRow = Pick<SingletonOverview, 'name' | 'holder' | 'heldMs'>

export interface ObjectOverview {
  /** The name that was given to `cluster.objects`. */
  readonly type: string
  readonly id: string
  readonly member: string
  /** The number of calls that are waiting for the object. */
  readonly queued: number
  /**
   * How long the object's oldest running operation (a method call, `open` or `close`) has been
   * running. 0 if the object is idle.
   */
  readonly runningMs: number
  /**
   * Whether a method call, `open` or `close` of the object has been running for longer than
   * `timeoutMs`.
   */
  readonly stuck: boolean
}

export const listNames = ['locks', 'singletons', 'objects', 'jobs'] as const
export type ListName = (typeof listNames)[number]

/**
 * The locks, singletons, objects and jobs of all processes. Jobs are sorted by name. In the other
 * lists, the rows that have been held or running longest come first.
 */
export interface Overview {
  readonly locks: readonly LockOverview[]
  readonly singletons: readonly SingletonOverview[]
  readonly objects: readonly ObjectOverview[]
  readonly jobs: readonly JobOverview[]
  /**
   * The members that did not answer, or that run a release which does not know this request. Their
   * rows are missing.
   */
  readonly silent: readonly string[]
  /** The lists that had more rows than `limit`. */
  readonly truncated: readonly ListName[]
}

/** Selects the rows of an overview. Its field names are part of the wire format. */
export interface Query extends Readonly<Record<ListName, boolean>> {
  readonly prefix: string
  /** Selects only the rows whose name contains this text, ignoring case. */
  readonly search: string
  readonly limit: number
  /**
   * Selects only long-held locks, failing singletons, stuck objects, and jobs whose last completed
   * run did not succeed.
   */
  readonly troubled: boolean
}

/**
 * A lock as it is sent to other members. The token is a string of digits, because one bigint makes
 * a whole answer several times slower to encode.
 */
export interface HeldLock extends LeaseRow {
  readonly token: string | undefined
}

/** A singleton as it is sent to other members. */
export interface HeldSingleton extends LeaseRow {
  readonly failedStarts: number
}

/**
 * One process's answer to a query. `locks` has the locks that it holds, and `waiting` counts its
 * own waiting calls.
 */
export interface Report extends Omit<Overview, 'locks' | 'singletons' | 'silent'> {
  readonly locks: readonly HeldLock[]
  readonly singletons: readonly HeldSingleton[]
  readonly waiting: readonly Pick<LockOverview, 'name' | 'waiting'>[]
  /** Whether the process has finished joining, and so has its copy of the job history. */
  readonly knowsJobs: boolean
}

export function longestHeld(one: LeaseRow, other: LeaseRow): number {
  return other.heldMs - one.heldMs || byName(one, other)
}

export function longestRunning(one: ObjectOverview, other: ObjectOverview): number {
  return (
    other.runningMs - one.runningMs ||
    other.queued - one.queued ||
    compareText(one.type, other.type) ||
    compareText(one.id, other.id)
  )
}

export function byName(one: { readonly name: string }, other: { readonly name: string }): number {
  return compareText(one.name, other.name)
}

export const isQuery = fields<Query>({
  locks: flag,
  singletons: flag,
  objects: flag,
  jobs: flag,
  prefix: text,
  search: text,
  limit: amount,
  troubled: flag,
})

const held = { name: text, holder: optional(text), heldMs: amount }
const isRun = fields<JobRun>({
  scheduledAt: where(text, (time) => Date.parse(time) >= 0),
  member: text,
  durationMs: optional(amount),
  outcome: oneOf(...jobOutcomes),
})
const isObject = fields<ObjectOverview>({
  type: text,
  id: text,
  member: text,
  queued: amount,
  runningMs: amount,
  stuck: flag,
})

export const isReport = fields<Report>({
  locks: list(fields({ ...held, token: where(text, (token) => /^\d+$/.test(token)) })),
  waiting: list(fields({ name: text, waiting: amount })),
  singletons: list(fields({ ...held, failedStarts: amount })),
  objects: list(isObject),
  jobs: list(fields({ name: text, runs: list(isRun) })),
  // A later release may have more lists.
  truncated: list(text as Check<ListName>),
  knowsJobs: flag,
})
