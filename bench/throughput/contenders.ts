import { type Child, startChild } from '../support/child.mjs'
import { type Server, startNats, startRedis } from '../support/peers.mjs'
import { REDIS_MODES } from '../support/redis-modes.ts'
import { progress } from '../support/report.mjs'

export interface Contender {
  readonly name: Name
  readonly server: Server | undefined
  /** The first publishes and asks. The others subscribe, and the second also answers. */
  readonly processes: readonly Child[]
}

interface Kind {
  /** The arguments of each setting that is tried. */
  readonly settings: readonly string[][]
  readonly startServer?: () => Promise<Server>
}

type Name = keyof typeof kinds

const PROCESSES = 4
const redis = { settings: REDIS_MODES.map((mode) => ['redis', mode]), startServer: startRedis }
const kinds = {
  hearsay: { settings: [['hearsay']] },
  Redis: redis,
  'Redis again': redis,
  'Redis with TLS': {
    settings: redis.settings.map((each) => [...each, 'tls']),
    startServer: () => startRedis(true),
  },
  NATS: { settings: [['nats']], startServer: startNats },
  'bare TLS': { settings: [['floor']] },
}

/** Their processes and servers end when this process exits. */
export async function startContenders(names: readonly Name[]): Promise<Contender[]> {
  const contenders: Contender[] = []
  for (const name of names) {
    progress(`starting ${name}`)
    const { settings, startServer }: Kind = kinds[name]
    for (const setting of settings) {
      const server = await startServer?.()
      contenders.push({ name, server, processes: await startProcesses(setting, server) })
    }
  }
  return contenders
}

async function startProcesses(setting: string[], server: Server | undefined): Promise<Child[]> {
  const program = new URL('./process.ts', import.meta.url)
  const processes: Child[] = []
  for (let index = 0; index < PROCESSES; index++) {
    const port = server?.port ?? Number(processes.at(0)?.about ?? 0)
    processes.push(await startChild(program, [`${port}`, ...setting], { NODE_ENV: 'production' }))
    if (index > 0) await processes[index].call('subscribe', { isAnswering: index === 1 })
  }
  return processes
}
