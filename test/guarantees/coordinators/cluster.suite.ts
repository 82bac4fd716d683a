import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, expect, it, onTestFinished } from 'vitest'
import type { LocalPostgres } from '../../../scripts/testing/local-postgres.ts'
import { hearsayOf, Process, startAgent, startPostgres } from '../../support/index.ts'
import {
  addressOf,
  hostOf,
  mostAtOnce,
  network,
  runningAt,
  startReplica,
  untilTogether,
  urlOf,
  winnersOf,
} from './replicas.ts'
import { sql, unique } from './support.ts'

let server: LocalPostgres

beforeAll(async () => {
  const log = ['log_statement=all', 'logging_collector=on', 'log_filename=log']
  server = await startPostgres(...log, 'log_line_prefix=%a %n ')
})

const newApp = () => ({ HEARSAY_COORDINATOR: urlOf(server), HEARSAY_LABEL: unique() })

it('PostgreSQL keeps claims through a restart of all processes, and keeps applications apart', async () => {
  const app = newApp()
  const [before, other] = await Promise.all([startReplica(1, app), startReplica(2, newApp())])
  expect(await winnersOf([before, other], 'report')).toBe(2)
  expect(await before.call('cron', 'monday')).toBe(true)
  await before.kill()
  const { call } = await startReplica(3, app)
  expect([await call('claim', 'report'), await call('cron', 'monday')]).toEqual([false, false])
  expect(await call('cron', 'tuesday')).toBe(true)
})

it('a lease holder that cannot reach PostgreSQL is aborted before another process takes over', async () => {
  const app = { HEARSAY_LABEL: unique() }
  const start = (n: number) =>
    startReplica(n, app, { database: [urlOf(server), { leaseMs: 4_000 }] })
  const [holder, next] = await Promise.all([1, 2].map(start))
  await holder.call('singleton', 'clock')
  await expect.poll(() => holder.call('running')).toEqual(['clock'])
  const heal = holder.cut(`tcp dport ${server.port}`)
  onTestFinished(() => void heal())
  await next.call('singleton', 'clock')
  await expect.poll(() => next.call('running')).toEqual(['clock'])
  expect(await holder.call('running')).toEqual([])
  expect(mostAtOnce([holder, next])).toBe(1)
})

it('an idle process with 100 singletons sends PostgreSQL at most one query a second', async () => {
  const app = newApp()
  const named = { ...app, HEARSAY_COORDINATOR: `${urlOf(server)}?application_name=idle` }
  const replicas = await Promise.all([startReplica(1, named), startReplica(2, app)])
  await untilTogether(replicas)
  // Each process holds half of them, and waits for the other half.
  for (const shift of [0, 1]) {
    for (let n = 0; n < 100; n++) await replicas[(n + shift) % 2].call('singleton', `job-${n}`)
    await expect.poll(() => runningAt(replicas)).toHaveLength(100)
  }
  const secondsForLast12 = () => {
    const log = readFileSync(join(server.folder, 'log/log'), 'utf8')
    const times = [...log.matchAll(/^idle ([\d.]+) LOG: +(?:statement|execute)/gm)]
    return Number(times.at(-1)?.[1]) - Number(times.at(-13)?.[1])
  }
  await expect.poll(secondsForLast12).toBeGreaterThanOrEqual(12)
})

it('a process that is cut off from its peers can still win claims and run singletons if it can reach PostgreSQL', async () => {
  const app = { ...newApp(), HEARSAY_BOOTSTRAP_TIMEOUT_MS: '600000' }
  const web = await startReplica(1, app)
  const established = "SELECT FROM hearsay_leases WHERE app = $1 AND name = '\\store' AND token = 1"
  await expect.poll(() => sql(server.url, established, app.HEARSAY_LABEL)).toHaveLength(1)
  onTestFinished(network.cut([hostOf(1)], [hostOf(2)]))
  const task = await startReplica(2, app)
  expect([await task.call('cron', 'monday'), await task.call('lock', 60_000)]).toEqual([
    true,
    'ran',
  ])
  expect([(await task.call('health')).status, await web.call('cron', 'monday')]).toEqual([
    'joining',
    false,
  ])
  await task.call('singleton', 'clock')
  await expect.poll(() => task.call('running')).toEqual(['clock'])
})

it('when the processes of a cluster use two different PostgreSQL schemas, only one schema grants claims, and `hearsay doctor` names both', async () => {
  const app = { ...newApp(), HEARSAY_JOIN: addressOf(1) }
  const replicas = []
  for (const [index, role] of ['web', 'worker'].entries()) {
    await sql(server.url, `CREATE ROLE ${role} LOGIN; CREATE SCHEMA AUTHORIZATION ${role}`)
    const url = urlOf(server).replace('postgres@', `${role}@`)
    // Tables that the search path shows would be used instead of new ones.
    replicas.push(
      await startReplica(index + 1, {
        ...app,
        HEARSAY_COORDINATOR: `${url}?options=-c%20search_path%3D${role}`,
      }),
    )
  }
  await untilTogether(replicas, () => ['coordinator-differs'])
  for (const name of ['a', 'b', 'c']) expect(await winnersOf(replicas, name)).toBe(1)
  const env = { ...app, HEARSAY_COORDINATOR: undefined }
  const agent = await startAgent(['--name', 'agent', '--http', '127.0.0.1:0'], {
    host: hostOf(3),
    env,
  })
  const diagnosis = async () => {
    const doctor = new Process([...hearsayOf(), 'doctor', '--http', agent.http], {
      host: hostOf(3),
      env,
    })
    await doctor.ended
    return doctor.output.replace(/\s+/g, ' ')
  }
  await expect.poll(diagnosis).toMatch(/schema web .*\(store \w{12}\).*schema worker/)
})
