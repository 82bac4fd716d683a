import { shown } from '@hearsay/memberlist/internal'
import { checkTiming } from '../common/checks.ts'
import { HearsayError } from '../common/errors.ts'
import type { ClusterNode } from '../node/node.ts'
import { eachInSlices, FirstItems, OneAtATime } from './listing.ts'
import {
  type HeldLock,
  isQuery,
  isReport,
  type ListName,
  listNames,
  longestHeld,
  longestRunning,
  type ObjectOverview,
  type Overview,
  type Query,
  type Report,
  type SingletonOverview,
} from './overview-rows.ts'
import { ownReport, type ReportSources } from './own-report.ts'
import { askEveryone, askOne } from './survey.ts'

export interface OverviewOptions {
  /**
   * Lists only the names that begin with this text. An object's name is its type, a slash, and its
   * id. Default: all names.
   */
  readonly prefix?: string | undefined
  /** The maximum number of rows in each list. Default 1,000; at most 5,000. */
  readonly limit?: number | undefined
  /** How long to wait for a member that does not answer. Default 2,000. */
  readonly timeoutMs?: number | undefined
}

/** Further filters, which only the agent uses. */
export interface OverviewFilter extends Partial<Pick<Query, 'search' | 'troubled'>> {
  readonly lists?: readonly ListName[]
}

export const overviewLimits = { rows: 1_000, maxRows: 5_000, timeoutMs: 2_000 } as const

const OVERVIEW = 'hearsay:overview'

/**
 * Builds the overview by asking each process which locks, singletons and objects it holds. Unlike
 * reading the lease store, this works the same way with every coordinator.
 */
export class Overviews {
  private readonly node: ClusterNode

  constructor(node: ClusterNode, sources: ReportSources) {
    this.node = node
    const turns = new OneAtATime(node.clock)
    node.requests.handle(OVERVIEW, isQuery, (query, context) => {
      const limit = Math.min(query.limit, overviewLimits.maxRows)
      return turns.run(context, () => ownReport(node, sources, { ...query, limit }))
    })
  }

  /** @throws HearsayError ERR_CONFIG, ERR_CLOSED */
  async read(options: OverviewOptions = {}, filter: OverviewFilter = {}): Promise<Overview> {
    const { node } = this
    const query = queryOf(options, filter)
    const { timeoutMs = overviewLimits.timeoutMs } = options
    node.checkOpen('it cannot query the other processes')
    const deadline = node.clock.now() + timeoutMs
    const merged = new MergedReports(query)
    const survey = {
      handler: OVERVIEW,
      isAnswer: isReport,
      take: (_member: string, report: Report) => merged.add(report),
    }
    // The job history is replicated to every process that has joined, so one copy is enough. Ask
    // the processes for it one at a time, until one answers.
    const jobsQuery = { ...query, locks: false, singletons: false, objects: false }
    let jobs = Promise.resolve(!query.jobs)
    const withoutJobs: string[] = []
    const askForJobs = async (member: string): Promise<boolean> => {
      const leftMs = Math.ceil(deadline - node.clock.now())
      const again = { ...survey, request: jobsQuery, timeoutMs: leftMs }
      if (leftMs > 0 && (await askOne(node, member, again))) return true
      withoutJobs.push(member)
      return false
    }
    const silent = await askEveryone(node, {
      ...survey,
      request: { ...query, jobs: false },
      timeoutMs,
      take: (member, report) => {
        merged.add(report)
        if (report.knowsJobs) jobs = jobs.then((isRead) => isRead || askForJobs(member))
      },
    })
    if (!(await node.keepAlive.during(jobs))) silent.push(...withoutJobs)
    return { ...(await merged.lists(node)), silent: silent.sort() }
  }
}

/** Merges the reports of all processes into one overview. */
class MergedReports {
  private readonly query: Query
  private readonly locks: FirstItems<HeldLock>
  private readonly objects: FirstItems<ObjectOverview>
  private readonly singletons = new Map<string, SingletonOverview>()
  private readonly waiting = new Map<string, number>()
  private readonly truncated = new Set<ListName>()
  private jobs: Overview['jobs'] = []

  constructor(query: Query) {
    this.query = query
    this.locks = new FirstItems<HeldLock>(query.limit, longestHeld)
    this.objects = new FirstItems(query.limit, longestRunning)
  }

  add(report: Report): void {
    for (const lock of report.locks) this.locks.add(lock)
    for (const object of report.objects) this.objects.add(object)
    for (const { name, waiting } of report.waiting) {
      this.waiting.set(name, (this.waiting.get(name) ?? 0) + waiting)
    }
    for (const { name, holder, heldMs, failedStarts } of report.singletons) {
      const known = this.singletons.get(name)
      const isBetter = known?.holder === undefined || heldMs > known.heldMs
      if (isBetter) this.singletons.set(name, { name, holder, heldMs, failedStarts })
    }
    for (const name of report.truncated) this.truncated.add(name)
    if (report.jobs.length > 0) this.jobs = report.jobs
  }

  async lists(node: ClusterNode): Promise<Omit<Overview, 'silent'>> {
    const { locks, objects, query, truncated, waiting } = this
    // Add the locks that have waiters but no holder. Skip that if the list is truncated or shows
    // only troubled locks, because the holder's row may just be missing.
    if (!truncated.has('locks') && !locks.isTruncated && !query.troubled) {
      const held = new Set(locks.items.map(({ name }) => name))
      await eachInSlices(node, waiting.keys(), (name) => {
        if (held.has(name)) return
        locks.add({ name, holder: undefined, heldMs: 0, token: undefined })
      })
    }
    const singletons = new FirstItems<SingletonOverview>(query.limit, longestHeld)
    await eachInSlices(node, this.singletons.values(), (row) => singletons.add(row))
    const cut = { locks, objects, singletons, jobs: undefined }
    return {
      locks: locks.items.map(({ name, holder, heldMs, token }) => ({
        name,
        holder,
        heldMs,
        token: token === undefined ? undefined : BigInt(token),
        waiting: waiting.get(name) ?? 0,
      })),
      singletons: singletons.items,
      objects: objects.items,
      jobs: this.jobs,
      truncated: listNames.filter((name) => truncated.has(name) || cut[name]?.isTruncated),
    }
  }
}

function queryOf(options: OverviewOptions, filter: OverviewFilter): Query {
  checkTiming('overview', options)
  const { prefix = '', limit = overviewLimits.rows } = options
  const { lists = listNames, search = '', troubled = false } = filter
  if (typeof prefix !== 'string') {
    throw new HearsayError('ERR_CONFIG', `overview takes prefix as text, not ${typeof prefix}.`)
  }
  if (!Number.isInteger(limit) || limit < 1 || limit > overviewLimits.maxRows) {
    const text = `overview takes a limit from 1 to ${overviewLimits.maxRows}, not: ${shown(limit)}`
    throw new HearsayError('ERR_CONFIG', text)
  }
  const [locks, singletons, objects, jobs] = listNames.map((name) => lists.includes(name))
  return { locks, singletons, objects, jobs, prefix, search, limit, troubled }
}
