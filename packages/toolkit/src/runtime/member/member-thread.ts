import { Worker } from 'node:worker_threads'
import type { Memberlist } from '@hearsay/memberlist'
import type { AddressedTail } from '@hearsay/memberlist/links'
import { MemberHost } from './host.ts'
import type { FromMember, ToMember } from './messages.ts'
import { isSource, workerProgram } from './worker-program.ts'

/** The connection to the member, wherever it runs. */
export interface MemberThread {
  send(message: ToMember): void
  /** Leaves while the process exits, and blocks for at most this time. */
  leaveNow(withinMs: number, tails: readonly AddressedTail[]): void
  stop(): Promise<void>
}

/** A thread that says nothing for so long cannot load its program. */
const START_MS = 30_000
const TICK_MS = 1_000

/** Runs the member on a worker thread, which does not keep the process alive. */
export function onWorker(hear: (message: FromMember) => void): MemberThread {
  const hasLeft = new Int32Array(new SharedArrayBuffer(4))
  // What `--import` or NODE_OPTIONS loads may join the cluster. On this thread it would do so again,
  // and start the next thread. And no thread accepts `--input-type`.
  const bare = !isSource && { execArgv: [], env: { ...process.env, NODE_OPTIONS: '' } }
  const options = { name: 'hearsay', ...bare, workerData: { hasLeft } }
  // Not `new Worker(…)`: `next build` looks for that to find the thread's program. It cannot know this
  // address, takes all files of the package instead, and fails at the first one with types.
  const worker = Reflect.construct(Worker, [workerProgram(), options]) as Worker
  const send = (message: ToMember): void => {
    worker.postMessage(message)
  }
  const failed = (reason: string): void => {
    hear({ type: 'not-opened', problem: { code: '', reason } })
  }
  // Ticks are counted instead of time, because a worker may not get started while this thread is
  // blocked. However long a block lasts, it costs one tick.
  let ticks = 0
  const silence = setInterval(() => {
    if (++ticks < START_MS / TICK_MS) return
    clearInterval(silence)
    failed(`its thread did not start within ${START_MS / 1_000} s`)
  }, TICK_MS).unref()
  worker.once('message', () => clearInterval(silence))
  worker.on('message', hear)
  worker.on('error', (error) => {
    failed(error.message)
  })
  worker.unref()
  return {
    send,
    leaveNow: (withinMs, tails) => {
      send({ type: 'leave', tails })
      Atomics.wait(hasLeft, 0, 0, withinMs)
    },
    stop: async () => {
      await worker.terminate()
    },
  }
}

/**
 * On the application's own thread, for as long as that is not busy.
 * @param given a member that the application runs itself
 */
export function onThisThread(
  hear: (message: FromMember) => void,
  given?: Memberlist,
): MemberThread {
  const host = new MemberHost(hear, false, given)
  return {
    send: (message) => {
      void host.hear(message)
    },
    // Packets that are sent now would not leave the exiting process.
    leaveNow: () => undefined,
    stop: () => Promise.resolve(),
  }
}
