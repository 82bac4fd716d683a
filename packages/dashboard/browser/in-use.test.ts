// The page on a cluster that is in use: pods' names, steady writes, 100,000 keys, a deploy, and 60 ms
// to the agent. With HEARSAY_VIEWS=FOLDER, it saves a picture of every view there.
import { join } from 'node:path'
import type { Page } from 'playwright-core'
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest'
import { ON_BUILD } from '../../../test/support/process.ts'
import { type Program, startProgram } from '../../../test/support/program.ts'
import { eventually } from '../../../test/support/until.ts'
import { entryLine } from '../../agent/src/contract/export-format.ts'
import { Agent } from './agent.ts'
import { atDistance } from './distance.ts'
import { Pages, row, violations, visit } from './pages.ts'

const oldPod = (id: string): string => `checkout-service-7d9f8b6c5d-${id}-7946`
const newPod = (id: string): string => `checkout-service-5c64bd97f8-${id}-7946`

const pages = new Pages()
const replicas = new Map<string, Program>()
let agent: Agent
let far: Awaited<ReturnType<typeof atDistance>>
let writing: NodeJS.Timeout

const put = async (path: string, body: string): Promise<string> =>
  (await agent.call(`kv/${path}`, { method: 'PUT', body })).text()
const member = async (name: string) =>
  (await (await agent.call(`members/${name}`)).json()) as { state: string; port: number }
const reaches = (name: string, state: string): Promise<unknown> =>
  eventually(
    `${name} is ${state}`,
    async () => expect(await member(name)).toMatchObject({ state }),
    90_000,
  )
const valueOn = (page: Page) => page.getByLabel('Value', { exact: true })

async function startReplica(name: string, port = 0): Promise<Program> {
  const place = { bind: { host: '127.0.0.1', port }, join: [agent.gossip] }
  const args = [JSON.stringify({ app: 'shop', name, thread: false, logger: false, ...place })]
  const node = [process.execPath, ...ON_BUILD]
  const replica = await startProgram(new URL('shop.mjs', import.meta.url), { args, node })
  replicas.set(name, replica)
  await replica.call('publishSteadily', 'orders')
  await reaches(name, 'alive')
  return replica
}

/** Imports 1,000 keys for each number, into 39 folders. The statuses make 40, and the jobs are hidden. */
async function importThousands(from: number, to: number): Promise<void> {
  for (let batch = from; batch < to; batch++) {
    const lines = Array.from({ length: 1_000 }, (_, index) => {
      const key = `tenant-${batch % 39}/order-${batch * 1_000 + index}`
      return entryLine({ key, value: Buffer.from('paid'), expiresAt: undefined })
    })
    const headers = { 'content-type': 'application/json' }
    const body = `{"entries":[${lines.join()}]}`
    const answer = await agent.call('import', { method: 'POST', headers, body })
    expect(await answer.json()).toMatchObject({ keys: 1_000 })
  }
}

beforeAll(async () => {
  // With the quick probes of the other tests, the replicas would fail on a busy machine.
  const patient = ['--set', 'probeIntervalMs=5000', '--set', 'probeTimeoutMs=3000']
  agent = await Agent.start('hearsay-0', '--label', 'shop', ...patient)
  far = await atDistance(agent.url, 60)
  // A deploy, in which one old replica crashes and its replacement gets its address.
  const [leaves, crashes] = await Promise.all([
    startReplica(oldPod('x2k4p')),
    startReplica(oldPod('m8zqt')),
  ])
  const { port } = await member(oldPod('m8zqt'))
  const first = await startReplica(newPod('b7wnr'))
  await crashes.kill()
  await reaches(oldPod('m8zqt'), 'failed')
  const second = await startReplica(newPod('b9hlc'), port)
  await Promise.all([leaves.call('leave'), reaches(oldPod('x2k4p'), 'left')])
  await first.call('hold', 'invoice:2041')
  await second.call('singleton', 'outbox')
  await second.call('runs', 'import-orders', 60_000, ['done', 'done'])

  await put('status/banner', 'Closed on Monday')
  await importThousands(0, 50)
  let count = 0
  writing = setInterval(
    () => void put(`status/worker-${count++ % 10}`, `${count}`).catch(() => {}),
    20,
  )
}, 300_000)
afterEach(() => pages.closeAll())
afterAll(async () => {
  clearInterval(writing)
  await Promise.all([pages.stop(), ...[agent, ...replicas.values()].map((each) => each.kill())])
  far.close()
})

it('the summary counts a crashed member even if a new member took over its address, but does not count a member that left gracefully', async () => {
  const page = await pages.open(`${far.url}/#/now`)
  const summary = () => page.locator('.verdict').innerText()
  await expect.poll(summary).toMatch(/Failures\s+1 in the last hour/)
})

it('the Keys view fetches a selected value only once and shows it, even while thousands of other keys are being imported', {
  timeout: 180_000,
}, async () => {
  const page = await pages.open(`${far.url}/#/keys`)
  const reads: string[] = []
  // The polls for a newer version get 304, without the value.
  page.on('response', (response) => {
    if (response.url().includes('key=') && response.status() !== 304) reads.push(response.url())
  })
  await row(page, 'status/banner').waitFor()
  await Promise.all([importThousands(50, 100), row(page, 'status/banner').click()])
  expect(await valueOn(page).inputValue()).toBe('Closed on Monday')
  await put('status/imported', 'all')
  await row(page, 'status/imported').waitFor()
  expect(reads).toHaveLength(1)
})

it('the Keys view keeps updating a value that changes faster than it can be read', async () => {
  const page = await pages.open(`${far.url}/#/keys/status%2Fworker-1`)
  const first = await valueOn(page).inputValue()
  await expect.poll(() => valueOn(page).inputValue()).not.toBe(first)
})

it('saving a value keeps its expiry', async () => {
  const stored = async () => {
    const answer = await agent.call('kv/tenant-9/session')
    return [await answer.text(), answer.headers.get('hearsay-expires-at')]
  }
  const expires = new Date(Date.now() + 3_600_000).toISOString()
  await put(`tenant-9/session?expires=${expires}`, 'one')
  const page = await pages.open(`${far.url}/#/keys/tenant-9%2Fsession`)
  await valueOn(page).fill('two')
  await page.getByRole('button', { name: 'Save' }).click()
  await expect.poll(stored).toEqual(['two', expires])
})

it('the Keys view lists all 40 folders when it is open in three browser tabs at once', {
  timeout: 180_000,
}, async () => {
  const first = await pages.open(`${far.url}/#/keys`)
  const others = [await first.context().newPage(), await first.context().newPage()]
  for (const tab of others) await tab.goto(first.url())
  for (const tab of [first, ...others]) {
    await tab.locator('.folders').waitFor({ timeout: 90_000 })
    expect(await tab.locator('.folders button').count()).toBe(40)
    expect(await tab.getByText('Not connected').count()).toBe(0)
  }
})

it('the dashboard does not clip the long name of an application process in any of its views', {
  timeout: 180_000,
}, async () => {
  const page = await pages.open(`${far.url}/#/now`)
  await expect
    .poll(() => page.locator('.row .name [aria-hidden]').allInnerTexts())
    .toEqual(['checkout-se…b7wnr…', 'checkout-se…b9hlc…'])
  const details = [`members/${newPod('b7wnr')}`, 'keys/status%2Fbanner']
  for (const view of [
    'now',
    'members',
    'keys',
    'topics',
    'events',
    'actions',
    'work',
    ...details,
  ]) {
    await visit(page, view)
    if (view === 'keys') await page.locator('.folders').waitFor()
    expect.soft(await violations(page), view).toEqual([])
    const cut = await page
      .locator('main :not(.hidden)', { hasText: /^checkout\S+$/ })
      .evaluateAll((all) =>
        all
          .filter((each) => getComputedStyle(each).textOverflow === 'ellipsis')
          .filter(({ scrollWidth, clientWidth }) => scrollWidth > clientWidth)
          .map(({ textContent }) => textContent),
      )
    expect.soft(cut, view).toEqual([])
    const folder = process.env['HEARSAY_VIEWS']
    if (folder !== undefined) {
      await page.screenshot({ path: join(folder, `${view.replace(/\/.*/, '-details')}.png`) })
    }
  }
})
