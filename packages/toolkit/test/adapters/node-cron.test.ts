import cron, { type TaskContext } from 'node-cron'
import { afterEach, expect, it } from 'vitest'
import { coordinator } from '../../src/adapters/node-cron.ts'
import { joinCluster } from '../../src/index.ts'

afterEach(async () => {
  cron.setRunCoordinator(undefined)
  await (await joinCluster()).leave()
})

it('each run of a job happens once, however many schedule it', async () => {
  await joinCluster({ app: 'jobs', thread: false, logger: false, join: [] })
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
