import type { Feature } from '../../node/feature.ts'
import type { ClusterNode } from '../../node/node.ts'

/**
 * A process that is about to leave waits up to this long before it claims a scheduled run, so that
 * another process can win the claim.
 */
const HEAD_START_MS = 1_000

/** One run of a scheduled job, from its claim to its end. */
export interface TrackedRun {
  /** Records that this process has won the claim, so no other process will perform this run. */
  begin(): void
  end(): void
}

/**
 * Lets a leaving process finish its running scheduled jobs, and warns about each job that the
 * shutdown interrupts.
 */
export class RunningJobs implements Feature {
  private readonly node: ClusterNode
  private readonly runs = new Set<{ readonly job: string; hasBegun: boolean }>()

  constructor(node: ClusterNode) {
    this.node = node
  }

  track(job: string): TrackedRun {
    const run = { job, hasBegun: false }
    this.runs.add(run)
    return {
      begin: () => {
        run.hasBegun = true
      },
      end: () => {
        this.runs.delete(run)
        this.node.leaving.idle.notify()
      },
    }
  }

  /**
   * Delays a claim if this process is about to leave. After a shutdown signal, a process may keep
   * serving for a while, and could win a run that it has no time to finish. The delay lets another
   * process win instead. If none does, this process still claims the run, so that it is not
   * skipped.
   */
  async letOthersGoFirst(): Promise<void> {
    const { node } = this
    if (node.leaving.isAnnounced)
      await node.changed.until(() => node.phase === 'leaving', HEAD_START_MS)
  }

  /**
   * Waits for the current runs to end. Runs that become due later are ignored, because a frequent
   * job could otherwise prolong the wait. Those runs never execute here, since a leaving process
   * wins no new claims.
   */
  handOver(deadline: number): Promise<unknown> {
    const earlier = [...this.runs]
    return this.node.leaving.until(() => !earlier.some((run) => this.runs.has(run)), deadline)
  }

  stop(): void {
    for (const { job, hasBegun } of this.runs) {
      if (!hasBegun) continue
      this.node.leaving.warn(
        `The job ${JSON.stringify(job)} is still running at shutdown, and no process will repeat it.`,
      )
    }
  }

  exit(): undefined {
    this.stop()
  }
}
