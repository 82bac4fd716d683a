import { RESERVED } from '../common/checks.ts'
import type { Holding } from '../leases/holder/holding.ts'
import type { Leasing } from '../leases/leasing.ts'
import { SINGLETON } from '../leases/singletons/singleton.ts'
import type { ClusterNode } from '../node/node.ts'
import type { LiveObjects } from '../objects/live-objects.ts'
import type { JobOverview, JobRuns } from './job-runs.ts'
import { eachInSlices, FirstItems } from './listing.ts'
import {
  byName,
  type HeldLock,
  listNames,
  longestHeld,
  longestRunning,
  type ObjectOverview,
  type Query,
  type Report,
  type SingletonOverview,
} from './overview-rows.ts'

/**
 * A lock that has been held for this long matches the `troubled` filter. `hearsay doctor` reports
 * such a lock if calls are waiting for it.
 */
const LONG_HELD_MS = 60_000

export interface ReportSources {
  readonly leasing: Leasing
  readonly objects: LiveObjects
  readonly jobs: JobRuns
}

/**
 * Lists this process's locks, singletons and objects that match the query, and the matching job
 * runs of all processes.
 */
export async function ownReport(
  node: ClusterNode,
  { leasing, objects, jobs }: ReportSources,
  query: Query,
): Promise<Report> {
  const lists = {
    locks: new FirstItems<HeldLock>(query.limit, longestHeld),
    singletons: new FirstItems<SingletonOverview>(query.limit, longestHeld),
    objects: new FirstItems<ObjectOverview>(query.limit, longestRunning),
    jobs: new FirstItems<JobOverview>(query.limit, byName),
  }
  if (query.locks) await addLocks(node, leasing, query, lists.locks)
  if (query.singletons) await addSingletons(node, leasing, query, lists.singletons)
  if (query.objects) await addObjects(node, objects, query, lists.objects)
  if (query.jobs) await addJobs(jobs, query, lists.jobs)
  return {
    locks: lists.locks.items,
    singletons: lists.singletons.items,
    objects: lists.objects.items,
    jobs: lists.jobs.items,
    waiting: query.locks ? await countWaiters(node, leasing, query) : [],
    truncated: listNames.filter((name) => lists[name].isTruncated),
    knowsJobs: node.isStarted && node.phase !== 'joining',
  }
}

function matches({ prefix, search }: Query, name: string): boolean {
  if (!name.startsWith(prefix)) return false
  return search === '' || name.toLowerCase().includes(search.toLowerCase())
}

/**
 * Visits the leases of one kind that this process still holds. Each is passed with the name that
 * the application gave it.
 */
function eachHeld(
  node: ClusterNode,
  { leases }: Leasing,
  kind: string,
  visit: (name: string, heldMs: number, holding: Holding) => void,
): Promise<void> {
  const prefix = RESERVED + kind
  return eachInSlices(node, [...leases.held], (holding) => {
    const { name } = holding.held
    if (!name.startsWith(prefix) || holding.lost !== undefined) return
    visit(name.slice(prefix.length), Math.round(leases.now() - holding.acquiredAt), holding)
  })
}

function addLocks(
  node: ClusterNode,
  leasing: Leasing,
  query: Query,
  rows: FirstItems<HeldLock>,
): Promise<void> {
  const holder = node.self.name
  return eachHeld(node, leasing, 'lock:', (name, heldMs, { held: { token } }) => {
    if (!matches(query, name) || (query.troubled && heldMs < LONG_HELD_MS)) return
    rows.add({ name, holder, heldMs, token: String(token) })
  })
}

/**
 * Counts this process's waiting calls for each lock. The query's row limit is not applied, because
 * we do not know which locks the other processes will list.
 */
async function countWaiters(
  node: ClusterNode,
  { locks }: Leasing,
  query: Query,
): Promise<Report['waiting']> {
  const counts = new Map<string, number>()
  await eachInSlices(node, [...locks.waiting], ({ name }) => {
    if (matches(query, name)) counts.set(name, (counts.get(name) ?? 0) + 1)
  })
  return Array.from(counts, ([name, waiting]) => ({ name, waiting }))
}

/**
 * Adds the singletons that this process has registered. That includes those it does not run, so
 * that a singleton is listed even if the process that runs it does not answer, or if no process
 * runs it.
 */
async function addSingletons(
  node: ClusterNode,
  leasing: Leasing,
  query: Query,
  rows: FirstItems<SingletonOverview>,
): Promise<void> {
  const held = new Map<string, number>()
  await eachHeld(node, leasing, SINGLETON, (name, heldMs) => held.set(name, heldMs))
  const { singletons } = leasing
  await eachInSlices(node, singletons.stats(), ({ name, holder }) => {
    const heldMs = held.get(name)
    const failedStarts = singletons.failedStartsOf(name)
    if (!matches(query, name) || (query.troubled && failedStarts === 0)) return
    const place = heldMs === undefined ? { holder, heldMs: 0 } : { holder: node.self.name, heldMs }
    rows.add({ name, ...place, failedStarts })
  })
}

function addObjects(
  node: ClusterNode,
  objects: LiveObjects,
  query: Query,
  rows: FirstItems<ObjectOverview>,
): Promise<void> {
  const member = node.self.name
  return eachInSlices(node, objects.list(), (object) => {
    const { type, id, queued, runningMs, isStuck: stuck } = object
    if (!matches(query, `${type}/${id}`) || (query.troubled && !stuck)) return
    rows.add({ type, id, member, queued, runningMs: Math.round(runningMs), stuck })
  })
}

async function addJobs(jobs: JobRuns, query: Query, rows: FirstItems<JobOverview>): Promise<void> {
  for (const job of await jobs.list()) {
    const { outcome = 'done' } = job.runs.find((run) => run.outcome !== 'running') ?? {}
    if (matches(query, job.name) && !(query.troubled && outcome === 'done')) rows.add(job)
  }
}
