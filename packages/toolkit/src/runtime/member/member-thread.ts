import { Worker, type WorkerOptions } from 'node:worker_threads'
import { systemClock, unref, within } from '@hearsay/memberlist/internal'
import { messageOf } from '../../common/errors.ts'
import type { FromMember, Leave, SharedCounters, ToMember } from './messages.ts'
import { workerProgram } from './worker-program.ts'

/** The main thread's handle on the gossip member, which runs on a worker or on the same thread. */
export interface MemberThread {
  send(message: ToMember): void
  /**
   * Leaves the cluster while the process exits. It blocks for at most `withinMs` plus `GIVE_UP_MS`.
   */
  leaveNow(withinMs: number, message: Leave): void
  stop(): Promise<void>
  /**
   * Whether the gossip thread has posted a `notice` that the main thread has not read yet. A notice
   * means that we must fetch a peer's map writes before we work under a lease. After being blocked,
   * the main thread may read a lease grant from a socket before it reads the notice.
   */
  hasUnreadNotice?(): boolean
}

/**
 * If the worker's first message has not arrived after this long, we assume that it cannot load its
 * program.
 */
const START_MS = 30_000
const TICK_MS = 1_000
/**
 * If the gossip member has not finished leaving in time, it gets this much longer to close its UDP
 * socket.
 */
const GIVE_UP_MS = 500
/**
 * How long we wait for a terminated worker to end. A thread cannot end during a name lookup, which
 * takes many seconds if the name servers are silent.
 */
const TERMINATE_MS = 500

/**
 * The worker's entry code. It runs the program text as a CommonJS module, which may require only
 * Node's built-in modules. A `data:` URL would use 4 MiB more, and `new Function` fails where code
 * generation is disallowed.
 */
const LOADER = `
  const load = (name) => process.getBuiltinModule(name)
  const { program } = load('node:worker_threads').workerData
  load('node:vm').compileFunction(program, ['require'], { filename: 'hearsay-worker.cjs' })(load)`

/** Runs the member on a worker thread, which does not keep the process alive. */
export function onWorker(receive: (message: FromMember) => void): MemberThread {
  const hasLeft = new Int32Array(new SharedArrayBuffer(4))
  const notices = new Int32Array(new SharedArrayBuffer(4))
  const worker = startWorker({ hasLeft, notices })
  let noticesRead = 0
  const send = (message: ToMember): void => {
    worker.postMessage(message)
  }
  let isOver = false
  const failed = (reason: string): void => {
    if (isOver) return
    isOver = true
    receive({ type: 'not-opened', reason })
  }
  // Count timer ticks instead of elapsed time. A worker may be unable to start while this thread is
  // blocked, and a block of any length uses up only one tick.
  let ticks = 0
  const silence = setInterval(() => {
    if (++ticks < START_MS / TICK_MS) return
    clearInterval(silence)
    failed(`its thread did not start within ${START_MS / 1_000} s`)
  }, TICK_MS)
  unref(silence)
  worker.once('message', () => clearInterval(silence))
  worker.on('message', (message: FromMember) => {
    if (message.type === 'notice') noticesRead++
    receive(message)
  })
  worker.on('error', (error) => failed(messageOf(error)))
  worker.on('exit', (code) => failed(`it ended with code ${code}`))
  worker.unref()
  // Have the worker close its UDP socket before it is terminated. Node.js aborts the process if it
  // terminates a thread that is receiving a packet.
  const prepareEnd = (): void => {
    const hasEnded = worker.threadId < 0
    if (hasEnded || Atomics.load(hasLeft, 0) === 1) return
    send({ type: 'give-up' })
    Atomics.wait(hasLeft, 0, 0, GIVE_UP_MS)
  }
  return {
    send,
    hasUnreadNotice: () => Atomics.load(notices, 0) > noticesRead,
    leaveNow: (withinMs, message) => {
      if (worker.threadId < 0) return
      send(message)
      Atomics.wait(hasLeft, 0, 0, withinMs)
      prepareEnd()
    },
    stop: async () => {
      isOver = true
      prepareEnd()
      await within(systemClock, TERMINATE_MS, worker.terminate())
    },
  }
}

function startWorker(counters: SharedCounters): Worker {
  // Avoid the syntax `new Worker(…)`, which `next build` searches for in order to bundle a thread's
  // program. The build cannot resolve our path, so it would bundle every file of the package, and
  // fail on the first one that contains TypeScript types.
  const start = (entry: string | URL, options: WorkerOptions): Worker =>
    Reflect.construct(Worker, [entry, { name: 'hearsay', ...options }])
  const program = workerProgram()
  // When running from source, the worker must inherit this process's flags, because one of them
  // resolves our packages to their sources.
  if (typeof program !== 'string') return start(program, { workerData: counters })
  return start(LOADER, {
    eval: true,
    workerData: { ...counters, program },
    // Do not inherit flags. A module preloaded by `--import` or NODE_OPTIONS may join the cluster,
    // and would do so again in the worker, starting yet another worker. Workers also reject
    // `--input-type`.
    execArgv: [],
    env: { ...process.env, NODE_OPTIONS: '' },
  })
}
