import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { Cluster } from './agent.ts'
import { Pages, row, screenshot, violations, visit } from './pages.ts'

const pages = new Pages()
const cluster = new Cluster()
let url = ''

const names = ['api-1', 'api-2', 'cache-1', 'db-1', 'db-2', 'queue-1']

beforeAll(async () => {
  const agents = await cluster.start(names)
  url = agents[0]?.url ?? ''
  for (const agent of agents) {
    const { name } = agent
    const [role = ''] = name.split('-')
    await agent.call('self/meta', { method: 'PUT', body: `role=${role} zone=${name.slice(-1)}` })
    await agent.call(`kv/config%2F${name}`, { method: 'PUT', body: `limit=${name.length * 100}` })
  }
})
afterEach(() => pages.closeAll())
afterAll(async () => {
  await pages.stop()
  await cluster.stop()
})

const views = ['now', 'members', 'keys', 'topics', 'events', 'actions', 'work'] as const

describe.each(['light', 'dark'] as const)('the dashboard in the %s theme', (colorScheme) => {
  it('has no accessibility violation in any view, according to axe', async () => {
    const page = await pages.open(url, { colorScheme })
    await row(page, 'db-1').waitFor()
    for (const view of views) {
      await visit(page, view)
      expect(await violations(page), view).toEqual([])
    }
    await visit(page, 'members')
    await row(page, 'db-1').click()
    expect(await violations(page), 'details').toEqual([])
    await page.keyboard.press('?')
    await page.getByRole('dialog').waitFor()
    expect(await violations(page), 'help').toEqual([])
  })

  it('shows which members have received a saved value, and which have not', async () => {
    const page = await pages.open(url, { colorScheme, viewport: { width: 1440, height: 900 } })
    const [seed, , , , victim] = cluster.agents
    victim?.signal('SIGSTOP')
    try {
      await row(page, 'db-2').click()
      await page.locator('.suspicion-panel').waitFor()
      // A save waits for a suspect's verdict, and on a busy machine it would time out first.
      await expect
        .poll(async (): Promise<unknown> => (await seed?.call('members/db-2'))?.json(), {
          timeout: 40_000,
        })
        .toMatchObject({ state: 'failed' })
      await page.mouse.move(0, 0)
      await visit(page, 'keys/config%2Fapi-1')
      await page.getByLabel('Value', { exact: true }).fill('limit=900')
      await page.getByRole('button', { name: 'Save' }).click()
      await page.getByText('Not yet received by db-2').waitFor()
    } finally {
      victim?.signal('SIGCONT')
    }
    const holders = () => page.locator('.held .has').count()
    await expect.poll(holders).toBe(5)
    const version = () => page.locator('.facts dd.code').innerText()
    const before = await version()
    await page.getByLabel('Value', { exact: true }).fill('limit=1000')
    await page.getByRole('button', { name: 'Save' }).click()
    await expect.poll(version).not.toBe(before)
    await expect.poll(holders).toBe(5)
    if (colorScheme === 'dark') await screenshot(page, 'keys-dark', /^Half of them had it after/)
    await visit(page, 'members')
    await expect.poll(() => page.locator('.toggles').innerText()).toMatch(/alive\s+6/)
  })
})

describe("the dashboard's language", () => {
  it("matches the browser's language until the user picks another, and then remembers that choice", async () => {
    const page = await pages.open(url, { locale: 'zh-CN' })
    await page.getByRole('heading', { name: '成员' }).waitFor()
    expect(await page.locator('html').getAttribute('lang')).toBe('zh-CN')
    for (const view of views) {
      await visit(page, view)
      expect(await violations(page), view).toEqual([])
    }
    await page.keyboard.press('?')
    await page.getByRole('button', { name: 'EN', exact: true }).click()
    await page.keyboard.press('Escape')
    await page.getByRole('heading', { name: 'Work' }).waitFor()
    await page.reload()
    await page.getByRole('heading', { name: 'Work' }).waitFor()
  })
})

describe("the dashboard's theme", () => {
  it('matches the system theme until the user picks another, and then remembers that choice', async () => {
    const page = await pages.open(url, { colorScheme: 'dark' })
    const ground = () => page.evaluate(() => getComputedStyle(document.body).backgroundColor)
    const scheme = () =>
      page.evaluate(() => getComputedStyle(document.documentElement).backgroundColor)
    const dark = await scheme()
    await page.getByRole('button', { name: 'Settings and help' }).click()
    await page.getByRole('button', { name: 'Light' }).click()
    await expect.poll(scheme).not.toBe(dark)
    const light = await scheme()
    await page.reload()
    await expect.poll(scheme).toBe(light)
    expect(await ground()).toBeDefined()
  })
})

describe('keyboard navigation', () => {
  it('reaches the skip links, views, search, rows and details', async () => {
    const page = await pages.open(url)
    await row(page, 'db-1').waitFor()
    const focused = () => page.evaluate(() => document.activeElement?.textContent ?? '')
    await page.keyboard.press('Tab')
    expect(await focused()).toBe('Skip to the content')
    await page.keyboard.press('Enter')
    expect(await page.evaluate(() => document.activeElement?.id)).toBe('main')
    await page.keyboard.press('/')
    await page.keyboard.type('db-')
    await expect.poll(() => page.locator('tbody tr').count()).toBe(2)
    await page.keyboard.press('Escape')
    await expect.poll(() => page.locator('tbody tr').count()).toBe(6)
    await page.locator('tbody tr[tabindex="0"]').focus()
    await page.keyboard.press('ArrowDown')
    await expect.poll(focused).toContain('api-2')
    await page.keyboard.press('Enter')
    await page.locator('[data-details]').waitFor()
    await page.keyboard.press('Escape')
    await expect.poll(() => page.locator('[data-details]').count()).toBe(0)
    await expect.poll(focused).toContain('api-2')
    for (const [index, view] of views.entries()) {
      await page.keyboard.press(String(index + 1))
      await expect.poll(() => page.url()).toContain(`#/${view}`)
    }
    await page.keyboard.press('?')
    await page.getByRole('dialog').waitFor()
    await page.keyboard.press('Escape')
    await expect.poll(() => page.getByRole('dialog').count()).toBe(0)
  })

  it('ignores single-key shortcuts when they are turned off', async () => {
    const page = await pages.open(url)
    await row(page, 'db-1').waitFor()
    await page.keyboard.press('?')
    await page.getByLabel('Enable single-key shortcuts').uncheck()
    await page.keyboard.press('Escape')
    await expect.poll(() => page.getByRole('dialog').count()).toBe(0)
    await page.keyboard.press('3')
    await page.keyboard.press('?')
    expect(await page.getByRole('dialog').count()).toBe(0)
    expect(page.url()).not.toContain('keys')
  })
})

describe('the dashboard on a phone', () => {
  it('shows every view without horizontal scrolling, and keeps member names in events visible', async () => {
    const page = await pages.open(url, { viewport: { width: 390, height: 844 } })
    await row(page, 'db-1').waitFor()
    for (const view of views) {
      await visit(page, view)
      const over = await page.evaluate(() => document.documentElement.scrollWidth - innerWidth)
      expect(over, view).toBeLessThanOrEqual(0)
    }
    await visit(page, 'events')
    await page.locator('.toggle', { hasText: 'join' }).first().click()
    await expect.poll(() => page.getByText('cache-1 joined.').isVisible()).toBe(true)
  })

  it('shows the details in place of the list, and returns to the list when the details are closed', async () => {
    const page = await pages.open(url, { viewport: { width: 390, height: 844 } })
    await row(page, 'db-1').click()
    await page.locator('[data-details]').waitFor()
    expect(await row(page, 'db-2').isVisible()).toBe(false)
    await page.getByRole('button', { name: 'Close' }).click()
    await row(page, 'db-2').waitFor()
  })
})

describe('the events in the dashboard', () => {
  it('can be filtered by kind and text, and downloaded as NDJSON', async () => {
    const page = await pages.open(`${url}/#/events`)
    await page.locator('.toggle', { hasText: 'join' }).first().click()
    await page.locator('[data-search]').fill('cache-1 joined')
    await expect.poll(() => page.locator('tbody tr').count()).toBe(1)
    const downloading = page.waitForEvent('download')
    await page.getByRole('button', { name: 'Download' }).click()
    const download = await downloading
    expect(download.suggestedFilename()).toMatch(/^hearsay-events-.*\.ndjson$/)
    const stream = await download.createReadStream()
    let text = ''
    for await (const chunk of stream) text += String(chunk)
    expect(
      text
        .trim()
        .split('\n')
        .map((line) => (JSON.parse(line) as Told).event),
    ).toEqual(['join'])
  })
})

describe('the list of events', () => {
  it('stays unchanged while it is paused, and counts the new events', async () => {
    const page = await pages.open(`${url}/#/events`)
    await page.locator('tbody tr').first().waitFor()
    await page.getByRole('button', { name: 'Pause', exact: true }).click()
    const before = await page.locator('tbody tr').first().innerText()
    await cluster.agents[1]?.call('self/meta', { method: 'PUT', body: 'role=api zone=9' })
    await expect.poll(() => page.getByText(/Resume \([1-9]/).count()).toBe(1)
    expect(await page.locator('tbody tr').first().innerText()).toBe(before)
    await page.getByText(/Resume/).click()
    await expect.poll(() => page.locator('tbody').innerText()).toContain('zone=9')
  })
})

describe('the dashboard with reduced motion', () => {
  it('runs no animations', async () => {
    const page = await pages.open(`${url}/#/now`, { reducedMotion: 'reduce' })
    await page.locator('.rows tr').first().waitFor()
    expect(await page.evaluate(() => document.getAnimations().length)).toBe(0)
  })
})

interface Told {
  readonly event: string
}
