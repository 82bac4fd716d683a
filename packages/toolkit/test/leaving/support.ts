import { Shutdown, type ShutdownOptions } from '../../src/node/lifecycle/shutdown.ts'
import type { VirtualProcess } from '../../src/testing/virtual-process.ts'

export const defaults = { drainTimeoutMs: 25_000 }

/** The four ways in which a process stops gracefully. Each resolves once the process has exited. */
export const stopWith = {
  async shutDownOnSignal(process: VirtualProcess, plan: ShutdownOptions = {}) {
    process.cluster.shutDownOnSignal([], plan)
    process.node.use(Shutdown).signalled(false, true)
    await process.node.use(Shutdown).run('planned')
    await process.exit()
  },
  async noCode(process: VirtualProcess) {
    await process.node.use(Shutdown).run('unhandled', 1_000)
    await process.exit()
  },
  async ownHandler(process: VirtualProcess) {
    await Promise.all([process.node.drain(1_000), process.cluster.leave()])
    await process.exit()
  },
  async leave(process: VirtualProcess) {
    await process.cluster.leave()
    await process.exit()
  },
}
