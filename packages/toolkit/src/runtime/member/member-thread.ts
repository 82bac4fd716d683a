import { Worker, type WorkerOptions } from 'node:worker_threads'
import type { FromMember, Leave, SharedCounters, ToMember } from './messages.ts'
import { workerProgram } from './worker-program.ts'

/** The connection to the member, wherever it runs. */
export interface MemberThread {
  send(message: ToMember): void
  /** Leaves while the process exits, and blocks for at most this time plus `GIVE_UP_MS`. */
  leaveNow(withinMs: number, message: Leave): void
  stop(): Promise<void>
  /** Whether a notice is on its way from the member. After a block, sockets may be read before it. */
  hasUnreadNotice?(): boolean
}

/** A thread that says nothing for so long cannot load its program. */
const START_MS = 30_000
const TICK_MS = 1_000
/** How long a member that has not left in time gets to close its UDP socket. */
const GIVE_UP_MS = 500

/**
 * Runs the program's text as a CommonJS module that needs only Node's own modules. That takes 4 MiB
 * less than a `data:` URL, and unlike `new Function` it works where code generation is disallowed.
 */
const LOADER = `
  const load = (name) => process.getBuiltinModule(name)
  const { program } = load('node:worker_threads').workerData
  load('node:vm').compileFunction(program, ['require'], { filename: 'hearsay-worker.cjs' })(load)`

/** Runs the member on a worker thread, which does not keep the process alive. */
export function onWorker(hear: (message: FromMember) => void): MemberThread {
  const hasLeft = new Int32Array(new SharedArrayBuffer(4))
  const notices = new Int32Array(new SharedArrayBuffer(4))
  const worker = startWorker({ hasLeft, notices })
  let noticesRead = 0
  const send = (message: ToMember): void => {
    worker.postMessage(message)
  }
  const failed = (reason: string): void => {
    hear({ type: 'not-opened', reason })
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
  worker.on('message', (message: FromMember) => {
    if (message.type === 'notice') noticesRead++
    hear(message)
  })
  worker.on('error', (error) => {
    failed(error.message)
  })
  worker.unref()
  // Node.js aborts the process if it ends a thread that is just receiving a UDP packet.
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
      send(message)
      Atomics.wait(hasLeft, 0, 0, withinMs)
      prepareEnd()
    },
    stop: async () => {
      prepareEnd()
      await worker.terminate()
    },
  }
}

function startWorker(counters: SharedCounters): Worker {
  // Not `new Worker(…)`: `next build` looks for that to find the thread's program. It cannot know this
  // address, takes all files of the package instead, and fails at the first one with types.
  const start = (entry: string | URL, options: WorkerOptions): Worker =>
    Reflect.construct(Worker, [entry, { name: 'hearsay', ...options }])
  const program = workerProgram()
  // From the sources, the thread needs the flags of this process, since one of them loads TypeScript.
  if (typeof program !== 'string') return start(program, { workerData: counters })
  return start(LOADER, {
    eval: true,
    workerData: { ...counters, program },
    // What `--import` or NODE_OPTIONS loads may join the cluster. On this thread it would do so again,
    // and start the next thread. And no thread accepts `--input-type`.
    execArgv: [],
    env: { ...process.env, NODE_OPTIONS: '' },
  })
}
