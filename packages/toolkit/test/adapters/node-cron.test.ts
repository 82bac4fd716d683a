import cron, { type TaskContext } from 'node-cron'
import { expect, it, onTestFinished } from 'vitest'
import { coordinator, createCoordinator } from '../../src/adapters/node-cron.ts'
import { joinCluster } from '../../src/index.ts'
import { virtualCluster } from './virtual.ts'

it("with node-cron's noOverlap option, no replica starts a job while another replica is still running it", {
  tags: 'slow',
}, async () => {
  const { network, members } = await virtualCluster(3)
  const replicas = members.map((cluster) => createCoordinator({ cluster, noOverlap: true }))
  const key = (minute: number, job = '文'.repeat(300)) =>
    `${job}:${new Date(minute * 60_000).toISOString()}`
  const starting = async (key: string, among = replicas) => {
    await network.advance(15_000)
    const results = await Promise.all(among.map((each) => each.shouldRun(key, 30_000)))
    return among.filter((_, index) => results[index])
  }
  const first = await starting(key(0))
  expect(first).toHaveLength(1)
  expect(
    await starting(
      key(1),
      replicas.filter((each) => each !== first[0]),
    ),
  ).toHaveLength(0)
  expect(await starting(key(1, 'another job'))).toHaveLength(1)
  first[0].onComplete(key(0))
  expect(await starting(key(2), [replicas[2]])).toHaveLength(1)
  network.crash(members[2])
  expect(await starting(key(3), replicas.slice(0, 2))).toHaveLength(1)
})

it('a node-cron job runs only once per scheduled time, even if several tasks schedule it', {
  tags: 'slow',
}, async () => {
  const cluster = await joinCluster({ app: 'jobs', thread: false, logger: false, join: [] })
  onTestFinished(async () => {
    cron.setRunCoordinator(undefined)
    await cluster.leave()
  })
  cron.setRunCoordinator(coordinator)
  const ran: string[] = []
  const skipped: string[] = []
  const options = { name: 'report', distributed: true }
  const tasks = [1, 2, 3].map(() =>
    cron.schedule('* * * * * *', ({ date }: TaskContext) => ran.push(date.toISOString()), options),
  )
  for (const task of tasks) {
    task.on('execution:skipped', ({ date, reason }) => {
      skipped.push(`${date.toISOString()} ${String(reason)}`)
    })
  }
  await expect.poll(() => skipped.length, { timeout: 30_000 }).toBeGreaterThan(3)
  for (const task of tasks) await task.destroy()
  expect(new Set(ran).size).toBe(ran.length)
  expect(ran.length).toBeGreaterThan(0)
  expect(skipped.every((each) => each.endsWith('not-elected'))).toBe(true)
})

it('the node-cron coordinator records every outcome when many executions of a task overlap, and adds only one listener to the task', async () => {
  const {
    members: [cluster],
  } = await virtualCluster(1)
  const task = cron.schedule('0 3 1 1 *', () => undefined, { name: 'slow' })
  onTestFinished(() => task.destroy())
  const { emitter } = task
  const { shouldRun, onComplete } = createCoordinator({ cluster })
  const dates = Array.from({ length: 12 }, (_, second) => new Date(second * 1_000))
  const keys = dates.map((date) => `slow:${date.toISOString()}`)
  for (const key of keys) await shouldRun(key, 30_000)
  expect(emitter.listenerCount('execution:failed')).toBe(1)
  emitter.emit('execution:failed', { date: dates[10] })
  for (const key of keys) onComplete(key)
  expect(emitter.listenerCount('execution:failed')).toBe(0)
  const [{ runs }] = (await cluster.overview()).jobs
  expect(runs.map(({ outcome }) => outcome)).toEqual(['done', 'failed', ...Array(8).fill('done')])
})
