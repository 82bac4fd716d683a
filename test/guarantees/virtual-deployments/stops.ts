// The four ways in which an application stops gracefully. A virtual process gets no signals, so
// these make the calls that `runtime/process-end.ts` makes at SIGTERM.
import type { Cause } from '../../../packages/toolkit/src/node/lifecycle/phases.ts'
import { Shutdown } from '../../../packages/toolkit/src/node/lifecycle/shutdown.ts'
import type { VirtualProcess } from '../../../packages/toolkit/src/testing/virtual-process.ts'

/** The time for request handlers after a signal that `shutDownOnSignal` does not handle. */
const GRACE_MS = 1_000

/** @param stopWorker ends the application's loops, and waits for their jobs */
type Stop = (process: VirtualProcess, stopWorker: () => Promise<unknown>) => Promise<void>

export const stops: Readonly<Record<Cause, Stop>> = {
  planned: async (process, stopWorker) => {
    process.cluster.shutDownOnSignal([], { beforeLeave: stopWorker })
    await signal(process).run('planned')
    await process.exit()
  },
  unhandled: async (process) => {
    await signal(process).run('unhandled', GRACE_MS)
    await process.exit()
  },
  handled: async (process, stopWorker) => {
    void signal(process).run('handled', GRACE_MS)
    await stopWorker()
    await process.stop()
  },
  leave: (process) => process.stop(),
}

function signal({ node }: VirtualProcess): Shutdown {
  const shutdown = node.use(Shutdown)
  shutdown.signalled(false, true)
  return shutdown
}
