import { afterAll, afterEach, beforeAll, expect, it } from 'vitest'
import { ON_BUILD } from '../../../test/support/process.ts'
import { type Program, startProgram } from '../../../test/support/program.ts'
import { slowIt } from '../../../test/support/variants.ts'
import { Agent } from './agent.ts'
import { Pages, row, screenshot, violations, visit } from './pages.ts'

const pages = new Pages()
let agent: Agent
let shops: Program[] = []

function startShop(name: string): Promise<Program> {
  const place = { bind: { host: '127.0.0.1', port: 0 }, join: [agent.gossip] }
  const args = [JSON.stringify({ app: 'shop', name, thread: false, logger: false, ...place })]
  const node = [process.execPath, ...ON_BUILD]
  return startProgram(new URL('shop.mjs', import.meta.url), { args, node })
}

beforeAll(async () => {
  // With the quick probes of the other tests, the applications would fail on a busy machine.
  agent = await Agent.start(
    'agent',
    '--label',
    'shop',
    '--set',
    'probeIntervalMs=5000',
    '--set',
    'probeTimeoutMs=3000',
  )
  shops = await Promise.all(['web-1', 'web-2'].map(startShop))
  const [first, second] = shops as [Program, Program]
  await Promise.all(shops.map((shop) => shop.call('ready', 2)))
  await first.call('hold', 'invoice:2041')
  await Promise.all(shops.map((shop) => shop.call('wait', 'invoice:2041')))
  await second.call('singleton', 'outbox')
  const done = Array<string>(8).fill('done')
  await first.call('runs', 'daily-report', 86_400_000, [...done, 'done', 'failed'])
  await second.call('runs', 'import-orders', 60_000, [
    'done',
    'done',
    'lost',
    ...done.slice(2),
    'running',
  ])
  await second.call('hold', 'migration')
  await first.call('callCart', 'ada', 'checkOut')
  await first.call('callCart', 'bob', 'add')
})
afterEach(() => pages.closeAll())
afterAll(async () => {
  await Promise.all([pages.stop(), agent.kill(), ...shops.map((shop) => shop.kill())])
})

const cellsOf = (page: Parameters<typeof row>[0], name: string) => () =>
  row(page, name).locator('td').allInnerTexts()

it('the Work view lists locks, singletons, jobs and objects, and puts the longest-held lock first', async () => {
  const page = await pages.open(`${agent.url}/#/work`, { viewport: { width: 1280, height: 800 } })
  const held: unknown = expect.stringMatching(/^\d+ (s|min)/)
  await expect
    .poll(cellsOf(page, 'invoice:2041'))
    .toEqual(['invoice:2041', 'web-1', held, '2', expect.stringMatching(/^\d+$/)])
  const locks = page.getByRole('table', { name: 'Locks' }).locator('tbody td:first-child')
  expect(await locks.allInnerTexts()).toEqual(['invoice:2041', 'migration'])
  await expect.poll(cellsOf(page, 'outbox')).toEqual(['outbox', 'web-2', held, ''])
  const marks = row(page, 'import-orders').locator('.runs [aria-hidden]')
  expect((await marks.allInnerTexts()).join('')).toBe('…✓✓✓✓✓✓!✓✓')
  expect(await row(page, 'daily-report').innerText()).toContain('failed')
  await expect.poll(() => row(page, 'cart/ada').innerText()).toContain('stuck for')
  expect(await violations(page)).toEqual([])
  await screenshot(page, 'work-light', /is stuck at/)
})

it('the dashboard translates the Work view and its diagnoses into Chinese, and the view fits a phone screen in the dark theme', async () => {
  const viewport = { width: 360, height: 740 }
  const page = await pages.open(`${agent.url}/#/work`, {
    locale: 'zh-CN',
    colorScheme: 'dark',
    viewport,
  })
  await expect.poll(() => row(page, 'cart/ada').innerText()).toContain('已卡住')
  expect(await violations(page)).toEqual([])
  expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(viewport.width)
  await visit(page, 'now')
  await expect
    .poll(() => page.locator('main').innerText())
    .toContain('任务“daily-report”最近一次在 web-1 上运行失败。')
})

it("the Work view's search finds a name that is not among the displayed rows, and shows HTML in that name as plain text", async () => {
  const name = '<img src=x onerror=alert(1)>\u202e'
  const [first] = shops as [Program]
  await Promise.all(Array.from({ length: 120 }, (_, index) => first.call('hold', `order:${index}`)))
  await first.call('hold', name)
  const page = await pages.open(`${agent.url}/#/work`)
  await page.getByText('There are more. Search to find them.').waitFor()
  await page.keyboard.press('/')
  await page.keyboard.type('IMG')
  const names = () => page.locator('tbody td:first-child').allInnerTexts()
  await expect.poll(names).toEqual(['<img src=x onerror=alert(1)>\\u{202e}'])
  expect(await page.locator('main img').count()).toBe(0)
})

slowIt(
  "the dashboard shows a singleton's failed starts, and reports them as a problem",
  async () => {
    await shops[0]?.call('failingSingleton', 'indexer')
    const page = await pages.open(`${agent.url}/#/work`)
    await expect.poll(() => row(page, 'indexer').innerText()).toMatch(/\d+ in a row/)
    await visit(page, 'now')
    await page.getByText('The singleton "indexer" keeps failing at').waitFor()
  },
)

slowIt('the Work view names a process that does not answer', async () => {
  const page = await pages.open(`${agent.url}/#/work`)
  await row(page, 'outbox').waitFor()
  shops[1]?.signal('SIGSTOP')
  await page.getByText('No answer from web-2, so').waitFor()
})
