import { availableParallelism } from 'node:os'
import * as simulator from '@hearsay/simulator'
import { CommandFailure, exitCodes, systemCode, usageFailure } from '../../failure.ts'
import type { ProgressLine } from '../../output/progress.ts'
import type { Plan } from './plan.ts'
import { progressText } from './progress.ts'

export interface Execution {
  readonly outcomes: readonly simulator.Outcome[]
  readonly planned: number
  readonly finished: number
}

export type OnRun = (label: string, run: simulator.RunSummary) => void

/**
 * Simulates every candidate (a set of settings to compare) with every seed. After an interrupt, it
 * returns the results so far.
 */
export async function execute(
  plan: Plan,
  workers: number,
  progress: ProgressLine,
  interrupted: AbortSignal,
  onRun: OnRun,
): Promise<Execution> {
  const jobs = plan.candidates.flatMap((candidate) =>
    plan.seeds.map((seed) => ({ candidate, scenario: plan.scenarioFor(candidate, seed), seed })),
  )
  const runs = new Map(
    plan.candidates.map((candidate) => [candidate, [] as simulator.RunSummary[]]),
  )
  const startedAt = performance.now()
  let done = 0
  try {
    await simulator.runJobs(jobs, {
      workers,
      signal: interrupted,
      heapMegabytes: Math.floor(simulator.usableBytes() / workers / 1e6),
      onProgress: (share) => {
        progress.show(progressText(share, done, jobs.length, performance.now() - startedAt))
      },
      onSummary: (job, run) => {
        const candidate = jobs[job]?.candidate
        if (candidate === undefined) return
        if (run.complete) done++
        runs.get(candidate)?.push(run)
        onRun(candidate.label, run)
      },
    })
  } catch (error) {
    if (systemCode(error) !== 'ERR_WORKER_OUT_OF_MEMORY') throw error
    const text = 'A run ran out of memory.'
    const hint = 'Give fewer --nodes or fewer --workers.'
    throw new CommandFailure(exitCodes.failed, 'ERR_MEMORY', text, hint)
  } finally {
    progress.clear()
  }
  const outcomes = plan.candidates.map((candidate) => {
    const own = runs.get(candidate) ?? []
    return simulator.outcomeOf(
      candidate,
      [...own].sort((one, other) => one.seed - other.seed),
    )
  })
  return { outcomes, planned: jobs.length, finished: done }
}

/**
 * Returns how many simulations can run in parallel, given the free memory and the requested number
 * of workers.
 * @throws CommandFailure with exit code 2 if even one simulation would not fit into memory, unless
 * `isForced` is set
 */
export function fittingWorkers(plan: Plan, wanted: number | undefined, isForced: boolean): number {
  const usable = simulator.usableBytes()
  const scenarios = plan.candidates.map(({ scenario }) => scenario)
  const each = Math.max(...scenarios.map(simulator.estimatedBytes))
  const fit = Math.floor(usable / each)
  const largest = scenarios.find((scenario) => simulator.estimatedBytes(scenario) === each)
  if (fit < 1 && !isForced && largest !== undefined) {
    throw usageFailure(
      `--nodes got ${largest.nodes}: that takes about ${gigabytes(each)} of memory, and ${gigabytes(usable)} are free; at most ${maxNodes(largest, usable)} fit.`,
      'Give fewer nodes or --checkers none, or --force to start anyway.',
      'ERR_MEMORY',
    )
  }
  return Math.max(1, Math.min(wanted ?? availableParallelism(), Math.max(1, fit)))
}

function maxNodes(scenario: simulator.Scenario, usable: number): number {
  let nodes = 2
  for (;;) {
    const more = Math.ceil(nodes * 1.02)
    if (simulator.estimatedBytes({ ...scenario, nodes: more }) > usable) return nodes
    nodes = more
  }
}

function gigabytes(bytes: number): string {
  return `${(bytes / 1e9).toFixed(bytes < 10e9 ? 1 : 0)} GB`
}
