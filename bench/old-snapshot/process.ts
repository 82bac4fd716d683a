// A process that holds idle objects, a lock and perhaps a singleton, and times their renewals.
import { once } from 'node:events'
import type * as Postgres from '../../packages/toolkit/src/coordinators/postgres.ts'
import type * as Hearsay from '../../packages/toolkit/src/index.ts'
import { serve } from '../support/child.mjs'
import { HOST, KEY } from '../support/keyed-cluster.ts'

/** What has happened since the previous sample. */
export interface Sample {
  readonly renewalsMs: number[]
  lost: number
  warnings: number
}

const OPENED_AT_ONCE = 200
const built = (path: string): Promise<unknown> =>
  import(new URL(`../../packages/toolkit/dist/${path}`, import.meta.url).href)
const { joinCluster } = (await built('index.js')) as typeof Hearsay
const { postgres } = (await built('coordinators/postgres.js')) as typeof Postgres

const emptySample = (): Sample => ({ renewalsMs: [], lost: 0, warnings: 0 })
let current = emptySample()

function timed(coordinator: Hearsay.Coordinator): Hearsay.Coordinator {
  const connect: Hearsay.Coordinator['connect'] = async (context) => {
    const connection = await coordinator.connect(context)
    const { leases } = connection
    const renew = leases.renew.bind(leases)
    leases.renew = (held, signal) => {
      const since = performance.now()
      return renew(held, signal).finally(() => current.renewalsMs.push(performance.now() - since))
    }
    return connection
  }
  return { name: coordinator.name, connect }
}

async function hold({ signal }: Hearsay.Lease): Promise<void> {
  await once(signal, 'abort')
  current.lost++
}

function warn(text: string): void {
  current.warnings++
  console.error(text)
}

process.env.HEARSAY_KEY = KEY
const cluster = await joinCluster({
  app: 'bench',
  bind: { host: HOST, port: 0 },
  coordinator: timed(postgres(process.argv[2])),
  logger: { info: () => undefined, warn },
})
const rooms = cluster.objects('room', {
  idleMs: 86_400_000,
  open: (_id, lease) => {
    void hold(lease)
    return { enter: () => undefined }
  },
})
cluster.singleton('scheduler', hold)
cluster.lock(`import-${process.pid}`, hold).catch(console.error)

async function open({ objects, members }: Record<'objects' | 'members', number>): Promise<void> {
  await cluster.ready({ members })
  let next = 0
  const loop = async (): Promise<void> => {
    while (next < objects) await rooms.get(`room-${next++}`).enter()
  }
  await Promise.all(Array.from({ length: OPENED_AT_ONCE }, loop))
}

function sample(): Sample {
  const taken = current
  current = emptySample()
  return taken
}

serve({ open, sample }, cluster.self.port)
