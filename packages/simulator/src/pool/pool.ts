import { Worker } from 'node:worker_threads'
import { isError, onAbort } from '@hearsay/memberlist/internal'
import { calls } from '../calls.generated.ts'
import type { RunSummary } from '../results/run-summary.ts'
import type { Scenario } from '../scenario.ts'
import type { FromWorker, ToWorker } from './messages.ts'
import { poolProgram } from './pool-program.ts'

export interface Job {
  readonly scenario: Scenario
  readonly seed: number
}

export interface PoolOptions {
  /** The maximum number of threads. */
  readonly workers: number
  /** Ends current runs early, and starts no more. Default: none. */
  readonly signal?: AbortSignal | undefined
  /**
   * Called whenever a thread reports progress, with the share of the work that is done, from 0 to
   * 1. Default: none.
   */
  readonly onProgress?: ((share: number) => void) | undefined
  /** The heap limit of each thread. Default: Node's own limit. */
  readonly heapMegabytes?: number | undefined
}

/** How long we wait for a run to stop after an abort, before we terminate its thread. */
const TIMEOUT_MS = 10_000

/**
 * Runs all jobs in parallel threads, and reports each outcome as it arrives, in any order. Resolves
 * when all jobs are done or, after an abort, when the running jobs have ended.
 */
export async function runJobs(
  jobs: readonly Job[],
  options: PoolOptions & { readonly onSummary: (job: number, summary: RunSummary) => void },
): Promise<void> {
  calls.check('runJobs', arguments)
  const messages = jobs.map(
    ({ scenario, seed }, id): ToWorker => ({
      id,
      scenario: calls.copy('simulate', scenario),
      seed,
    }),
  )
  await runAll(poolProgram(), messages, options, (job, message) => {
    if (message.type === 'summary') options.onSummary(job, message.summary)
  })
}

/** A task for a custom worker script, with a callback for the outcome that the worker posts. */
export interface Task<Outcome> {
  readonly task: object
  readonly done: (outcome: Outcome) => void
}

/**
 * Like `runJobs`, but runs tasks in a custom worker script. The script receives `{ id, task }`, and
 * must post `{ id, type: 'outcome', outcome }`.
 */
export async function runTasks<Outcome>(
  worker: URL,
  tasks: readonly Task<Outcome>[],
  options: PoolOptions,
): Promise<void> {
  calls.check('runTasks', arguments)
  const messages = tasks.map(({ task }, id) => ({ id, task }))
  await runAll(worker, messages, options, (id, message) => {
    if (message.type === 'outcome') tasks[id]?.done(message.outcome as Outcome)
  })
}

async function runAll(
  program: URL | string,
  messages: readonly { readonly id: number }[],
  { workers, signal, onProgress, heapMegabytes }: PoolOptions,
  done: (id: number, message: FromWorker) => void,
): Promise<void> {
  const stop = new Int32Array(new SharedArrayBuffer(4))
  const shares = new Float64Array(messages.length)
  let next = 0
  const thread = async () => {
    const worker = startWorker(program, stop, heapMegabytes)
    try {
      while (next < messages.length && signal?.aborted !== true) {
        const id = next++
        const asked = messages[id]
        if (asked === undefined) return
        const message = await ask(worker, asked, signal, (share) => {
          shares[id] = share
          onProgress?.(shares.reduce((sum, each) => sum + each, 0) / messages.length)
        })
        if (message === undefined) return
        shares[id] = 1
        done(id, message)
      }
    } finally {
      await worker.terminate()
    }
  }
  const aborted = () => Atomics.store(stop, 0, 1)
  const unwatch = onAbort(signal, aborted)
  try {
    await Promise.all(Array.from({ length: Math.min(workers, messages.length) }, thread))
  } finally {
    unwatch()
    // If one thread has failed, tell the other threads to stop.
    Atomics.store(stop, 0, 1)
    next = messages.length
  }
}

/**
 * Starts a worker thread. When running from source, the thread must also resolve our packages to
 * their sources.
 */
function startWorker(
  program: URL | string,
  stop: Int32Array<SharedArrayBuffer>,
  heapMegabytes?: number,
): Worker {
  const isSource = typeof program !== 'string' && program.href.endsWith('.ts')
  const typescript = new URL('../../../../scripts/typescript.mjs', import.meta.url).href
  return new Worker(program, {
    eval: typeof program === 'string',
    workerData: stop.buffer,
    ...(isSource ? { execArgv: ['--import', typescript] } : {}),
    ...(heapMegabytes === undefined
      ? {}
      : { resourceLimits: { maxOldGenerationSizeMb: heapMegabytes } }),
  })
}

/**
 * Sends one job to a worker and resolves with its outcome, or with undefined if the job did not
 * stop in time after an abort.
 */
function ask(
  worker: Worker,
  message: object,
  signal: AbortSignal | undefined,
  onShare: (share: number) => void,
): Promise<FromWorker | undefined> {
  return new Promise((resolve, reject) => {
    let timeout: NodeJS.Timeout | undefined
    const aborted = () => {
      timeout = setTimeout(() => settle(undefined), TIMEOUT_MS)
    }
    const settle = (outcome: FromWorker | Error | undefined) => {
      clearTimeout(timeout)
      unwatch()
      worker.off('message', onMessage)
      worker.off('error', onError)
      if (isError(outcome)) reject(outcome)
      else resolve(outcome)
    }
    const onMessage = (answer: FromWorker) => {
      if (answer.type === 'progress') onShare(answer.share)
      else settle(answer.type === 'error' ? new Error(answer.text) : answer)
    }
    const onError = (error: unknown) => {
      settle(isError(error) ? error : new Error(String(error)))
    }
    worker.on('message', onMessage)
    worker.on('error', onError)
    const unwatch = onAbort(signal, aborted)
    worker.postMessage(message)
  })
}
