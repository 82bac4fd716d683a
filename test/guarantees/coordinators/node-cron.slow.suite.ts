// The ways in which node-cron ends a run without calling `onComplete`.
import { existsSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { joinCluster } from 'hearsay'
import { createCoordinator } from 'hearsay/node-cron'
import cron, { type ScheduledTask } from 'node-cron'
import { it } from 'vitest'
import { defer, temporaryFolder } from '../../support/index.ts'
import { unique } from './support.ts'

const quiet = { info() {}, warn() {}, error() {}, debug() {} }
const next = (task: ScheduledTask, event: Parameters<ScheduledTask['once']>[0]) =>
  new Promise<void>((resolve) => task.once(event, () => resolve()))

/** A job for every second. Text is the body of a background task. */
async function schedule(work: string | (() => unknown), more = {}, host = cron, minimum = 1) {
  const [name, warnings, folder] = [unique(), [] as string[], temporaryFolder()]
  const logger = { info() {}, warn: (text: string) => void warnings.push(text) }
  const bind = { host: '127.0.0.1', port: 0 }
  const cluster = await joinCluster({ name, join: [], thread: false, bind, logger, minimum })
  defer(() => cluster.leave())
  const file = join(folder, 'job.mjs')
  const prelude = `import fs from 'node:fs'; const flag = ${JSON.stringify(join(folder, 'flag'))}`
  writeFileSync(file, `${prelude}\nexport async function task() { ${String(work)} }`)
  const runCoordinator = createCoordinator({ cluster, noOverlap: true })
  const options = { name, distributed: true, runCoordinator, logger: quiet, startTimeout: 120_000 }
  const task = host.schedule('* * * * * *', typeof work === 'string' ? file : work, {
    ...options,
    ...more,
  })
  defer(() => (task as { forkProcess?: { kill(): void } }).forkProcess?.kill())
  const locks = () => {
    const { acquired, held } = cluster.stats().locks
    return acquired === 0 ? 'unused' : held === 0 ? 'free' : 'held'
  }
  return { cluster, task, locks, warnings, flag: join(folder, 'flag') }
}

const required = createRequire(import.meta.url)('node-cron') as typeof cron

it.concurrent.for([
  ['crashes', 'process.exit(1)', cron],
  ['crashes, with the CommonJS build', 'process.exit(1)', required],
  ['exits with 0', 'process.exit(0)', cron],
  ['gets SIGTERM', 'process.kill(process.pid); await new Promise(() => {})', cron],
] as const)(
  "the node-cron adapter frees a job's lock if a background job %s",
  async ([, work, host], { expect }) => {
    const { locks } = await schedule(work, {}, host)
    await expect.poll(locks).toBe('free')
  },
)

it.concurrent('the node-cron adapter keeps the lock of a stopped background job until that job has ended', async ({
  expect,
}) => {
  const { task, locks, flag } = await schedule(`fs.writeFileSync(flag, '')
    while (!fs.existsSync(flag + '.end')) await new Promise((go) => setTimeout(go, 20))`)
  await expect.poll(() => existsSync(flag)).toBe(true)
  await task.stop()
  expect(locks()).toBe('held')
  writeFileSync(`${flag}.end`, '')
  await expect.poll(locks).toBe('free')
})

it.concurrent('the node-cron adapter keeps the lock of a stopped inline job until that job has ended', async ({
  expect,
}) => {
  const ends: (() => void)[] = []
  const { task, locks } = await schedule(() => new Promise<void>((end) => ends.push(end)))
  await next(task, 'execution:skipped')
  await expect.poll(() => ends).toHaveLength(1)
  await task.stop()
  for (const _ of [1, 2, 3]) await new Promise(setImmediate)
  expect(locks()).toBe('held')
  ends[0]()
  await expect.poll(locks).toBe('free')
})

it.concurrent.for([
  ['an inline', () => undefined],
  ['a background', ''],
] as const)(
  'the node-cron adapter frees the lock if %s job is stopped during its random delay',
  async ([, work], { expect }) => {
    const { task, locks } = await schedule(work, {
      maxRandomDelay: 2 ** 30,
      distributedLease: 2_000,
    })
    await next(task, 'execution:started')
    await new Promise(setImmediate)
    expect(locks()).toBe('held')
    await task.stop()
    await expect.poll(locks).toBe('free')
  },
)

it.concurrent("the node-cron adapter gives up on an undecided claim before the background job's own wait times out", async ({
  expect,
}) => {
  const { cluster, warnings } = await schedule('', { distributedLease: 600_000 }, cron, 2)
  await expect.poll(() => cluster.stats().claims.undecided).toBeGreaterThan(0)
  expect(warnings).toContainEqual(expect.stringContaining('could not be decided'))
})

it.concurrent.for([
  ['done', ''],
  ['failed', 'throw new Error()'],
  ['lost', 'process.exit(1)'],
])(
  'the node-cron adapter records the outcome "%s" for a run of a background job',
  async ([outcome, work], { expect }) => {
    const { cluster } = await schedule(work)
    const oldest = async () => (await cluster.overview()).jobs[0]?.runs.at(-1)?.outcome
    await expect.poll(oldest).toBe(outcome)
  },
)
