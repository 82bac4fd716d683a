import { createHash } from 'node:crypto'
import { RESERVED } from '../common/checks.ts'
import { amount, fields, oneOf, optional, text, where } from '../common/shapes.ts'
import type { Claims } from '../leases/claims/claims.ts'
import type { Maps } from '../map/maps.ts'
import type { ReplicatedMap } from '../map/replicated-map.ts'
import type { ClusterNode } from '../node/node.ts'
import { eachInSlices } from './listing.ts'

/**
 * The outcome of one run of a scheduled job.
 *
 * - `undecided`: a process could not learn whether it had won the claim for the run, and no process
 *   reported starting it. The job probably did not run.
 * - `lost`: the end of the run was never reported, for example because the process exited or became
 *   unreachable.
 */
export type JobOutcome = 'running' | 'done' | 'failed' | 'undecided' | 'lost'

export interface JobRun {
  /** The time for which the run was scheduled, in ISO 8601. */
  readonly scheduledAt: string
  /**
   * The process that ran the job. For an undecided run, this is one of the processes that tried to
   * claim it.
   */
  readonly member: string
  /** How long the run took, or has taken so far. Undefined if the run is undecided or lost. */
  readonly durationMs: number | undefined
  readonly outcome: JobOutcome
}

export interface JobOverview {
  readonly name: string
  /** The job's last ten runs, newest first. */
  readonly runs: readonly JobRun[]
}

/** Identifies one run of a job, in the same way in every process. */
export interface DueRun {
  readonly job: string
  readonly scheduledAt: number
}

export type EndRun = (outcome: 'done' | 'failed' | 'lost') => void

/** The record of a run in the replicated map. Its field names are part of the wire format. */
interface RunRecord extends DueRun {
  readonly member: string
  readonly instanceId: string
  readonly startedAt: number
  readonly durationMs?: number
  readonly outcome: JobOutcome
}

export const jobOutcomes = ['running', 'done', 'failed', 'undecided', 'lost'] as const
export const jobLimits = {
  runs: 10,
  /**
   * The maximum number of stored runs, across all jobs. Beyond it, a new run replaces the oldest.
   */
  records: 10_000,
  retentionMs: 100 * 86_400_000,
  nameLength: 256,
} as const
/**
 * How long a job waits for another process to confirm the record of its start. The record then
 * survives if the job crashes this process.
 */
const CONFIRM_MS = 250
/** When the history is full, one scan selects this many of the oldest runs to be dropped. */
const DROPS_PER_SCAN = 1_000

/**
 * Records the last runs of the scheduled jobs that adapters manage. The records are kept in an
 * internal replicated map, so that they outlive each process.
 *
 * Each run has its own key, because runs in different processes overlap. A job cycles through ten
 * keys instead of deleting old ones, which would leave tombstones.
 *
 * Runs whose claim was not decided have ten separate keys. A process that is cut off may record a
 * run as undecided after another process has recorded it as done. With a shared key, that later
 * write would win.
 */
export class JobRuns {
  private readonly node: ClusterNode
  private readonly claims: Claims
  private readonly maps: Maps
  /** The runs to drop next, with the oldest last. */
  private oldest: { readonly key: string; readonly at: number }[] = []

  constructor(node: ClusterNode, claims: Claims, maps: Maps) {
    this.node = node
    this.claims = claims
    this.maps = maps
  }

  /**
   * Calls `claim`. If it ends without learning which process has won `key`, records the run as
   * undecided.
   */
  async claim(run: DueRun, key: string, claim: () => Promise<boolean>): Promise<boolean> {
    const stop = this.claims.undecided.add((undecided) => {
      if (undecided === key) void this.write(this.recordOf(run, 'undecided'))
    })
    return await claim().finally(stop)
  }

  /** Records that the run begins in this process. It never rejects. */
  async begin(run: DueRun): Promise<EndRun> {
    const { clock, view, self } = this.node
    const record = this.recordOf(run, 'running')
    const hasPeer = view.active.some(({ name }) => name !== self.name)
    await this.write(record, hasPeer ? 1 : 0)
    const startedAt = clock.now()
    return (outcome) => {
      const duration = outcome !== 'lost' && { durationMs: Math.round(clock.now() - startedAt) }
      void this.write({ ...record, ...duration, outcome })
    }
  }

  /** Runs the work, and records its start and its end. It rejects with what the work throws. */
  async record(run: DueRun, work: () => unknown): Promise<void> {
    const end = await this.begin(run)
    try {
      await work()
    } catch (error) {
      end('failed')
      throw error
    }
    end('done')
  }

  async list(): Promise<JobOverview[]> {
    const byJob = new Map<string, Map<number, RunRecord>>()
    await eachInSlices(this.node, this.map, ([, record]) => {
      if (!isRunRecord(record)) return
      const runs = byJob.getOrInsertComputed(record.job, () => new Map())
      if (record.outcome !== 'undecided' || !runs.has(record.scheduledAt)) {
        runs.set(record.scheduledAt, record)
      }
    })
    const jobs: JobOverview[] = []
    const add = ([name, runs]: [string, Map<number, RunRecord>]): void => {
      const newest = [...runs.values()].sort((one, other) => other.scheduledAt - one.scheduledAt)
      jobs.push({ name, runs: newest.slice(0, jobLimits.runs).map((run) => this.runOf(run)) })
    }
    await eachInSlices(this.node, byJob, add)
    return jobs
  }

  private get map(): ReplicatedMap {
    return this.maps.get(`${RESERVED}jobs`)
  }

  private recordOf({ job, scheduledAt }: DueRun, outcome: JobOutcome): RunRecord {
    const { clock, self, instanceId } = this.node
    const name = job.length > jobLimits.nameLength ? `${job.slice(0, 200)}…${digest(job)}` : job
    const startedAt = Math.round(clock.wallNow())
    return { job: name, scheduledAt, member: self.name, instanceId, startedAt, outcome }
  }

  private runOf({ scheduledAt, member, instanceId, startedAt, ...record }: RunRecord): JobRun {
    const { clock, membership, state } = this.node
    const run = { scheduledAt: new Date(scheduledAt).toISOString(), member }
    if (record.outcome !== 'running') {
      return { ...run, durationMs: record.durationMs, outcome: record.outcome }
    }
    const isAlive =
      membership.get(member) !== undefined &&
      (state.instanceOf(member) ?? instanceId) === instanceId
    if (!isAlive) return { ...run, durationMs: undefined, outcome: 'lost' }
    const durationMs = Math.max(0, Math.round(clock.wallNow() - startedAt))
    return { ...run, durationMs, outcome: 'running' }
  }

  /**
   * Writes a record and ignores failures. A job must run even if the maps are full or this process
   * has left.
   */
  private async write(record: RunRecord, acks = 0): Promise<void> {
    const { map } = this
    const key = this.keyFor(record)
    if (key === undefined) return
    const options = { ttlMs: jobLimits.retentionMs, acks, timeoutMs: CONFIRM_MS }
    const isFull = map.size >= jobLimits.records && !map.has(key)
    await Promise.allSettled([map.set(key, record, options), isFull && this.dropOldest()])
  }

  /**
   * Chooses the key for a run's record. In order of preference, it is the key that already holds
   * this run, an unused key of the job, or the key of the job's oldest run. Returns undefined if
   * every key holds a newer run.
   */
  private keyFor({ job, scheduledAt, outcome }: RunRecord): string | undefined {
    const { map } = this
    const prefix = `${digest(job)}:${outcome === 'undecided' ? 'u' : ''}`
    let oldest: { key?: string; at: number } = { at: scheduledAt }
    for (let slot = 0; slot < jobLimits.runs; slot++) {
      const key = `${prefix}${slot}`
      const at = timeOf(map.get(key))
      if (at === scheduledAt) return key
      if (at < oldest.at) oldest = { key, at }
    }
    return oldest.key
  }

  private async dropOldest(): Promise<void> {
    const { map } = this
    for (;;) {
      if (this.oldest.length === 0) {
        const all = Array.from(map, ([key, record]) => ({ key, at: timeOf(record) }))
        this.oldest = all.sort((one, other) => other.at - one.at).slice(-DROPS_PER_SCAN)
      }
      const next = this.oldest.pop()
      if (next === undefined) return
      // `oldest` is a cached list, so skip an entry that is out of date. Any process may since have
      // deleted the run, or reused its key for a new run.
      if (!map.has(next.key) || timeOf(map.get(next.key)) !== next.at) continue
      await map.delete(next.key, { acks: 0 })
      return
    }
  }
}

function digest(name: string): string {
  return createHash('sha256').update(name, 'utf16le').digest('base64url').slice(0, 16)
}

function timeOf(record: unknown): number {
  return isRunRecord(record) ? record.scheduledAt : Number.NEGATIVE_INFINITY
}

const isTime = where(amount, (time) => time < 1e15)
/** Checks the shape of a record, because an agent's client can write any value to any key. */
const isRunRecord = fields<RunRecord>({
  job: text,
  scheduledAt: isTime,
  member: text,
  instanceId: text,
  startedAt: isTime,
  durationMs: optional(isTime),
  outcome: oneOf(...jobOutcomes),
})
