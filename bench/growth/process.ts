// One process under measurement.
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { setTimeout as sleep } from 'node:timers/promises'
import { serve } from '../support/child.mjs'
import { type Cluster, joinWithKey } from '../support/keyed-cluster.ts'
import { features } from './features.ts'

export interface Usage {
  readonly cpuMs: number
  readonly memoryMb: number
  readonly stallMs: number
}

const [row, size] = process.argv.slice(2).map(Number)
const delays = monitorEventLoopDelay({ resolution: 5 })
const cpuAtStart = process.cpuUsage()
let cluster: Cluster

serve({
  join: async ({ port }: { port: number }) => {
    delays.enable()
    cluster = await joinWithKey(port)
    return cluster.self.port
  },
  fill: async () => void (await features[row].fill(cluster, size)),
  check: async () => void (await features[row].check(cluster, size)),
  usage: async (): Promise<Usage> => {
    // A stall is recorded by the next timer after it.
    await sleep(20)
    const { user, system } = process.cpuUsage(cpuAtStart)
    const memoryMb = process.resourceUsage().maxRSS / 1_024
    return { cpuMs: (user + system) / 1_000, memoryMb, stallMs: delays.max / 1e6 }
  },
})
