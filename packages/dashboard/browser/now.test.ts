import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { root } from '../../../test/support/agent.ts'
import { ON_BUILD, Process } from '../../../test/support/process.ts'
import { FakeAgent } from '../test/fake-agent.ts'
import { type Agent, Cluster } from './agent.ts'
import { Pages, screenshot, violations } from './pages.ts'

const pages = new Pages()
const cluster = new Cluster()
let url = ''

beforeAll(async () => {
  const agents = await cluster.start(['web-1', 'web-2', 'db-1', 'cache-1', 'db-2', 'queue-1'])
  url = `${agents[0]?.url}/#/now`
  for (const agent of agents) {
    const [role = '', zone = ''] = agent.name.split('-')
    await agent.call('self/meta', { method: 'PUT', body: `role=${role} zone=${zone}` })
  }
})
afterEach(() => pages.closeAll())
afterAll(async () => {
  await pages.stop()
  await cluster.stop()
})

describe('when one member is not an agent, the Now view', () => {
  it("says that it cannot fetch that member's view of the cluster, and explains how to share keys with that member", async () => {
    const demo = new Cluster()
    onTestFinished(() => demo.stop())
    const [agent] = (await demo.start(['node-1', 'node-2'])) as [Agent]
    const words = ['examples/key-value/main.ts', '--port', '0', '--members', agent.gossip]
    const example = new Process([process.execPath, ...ON_BUILD, ...words], { cwd: root })
    onTestFinished(() => example.kill())
    const http = (await example.printed(/^http /)).replace(' ', '://')
    const page = await pages.open(`${agent.url}/#/now`)
    await page.getByText('1 of them sent no diagnostic report.').waitFor()
    expect(await page.locator('h1').innerText()).toBe('All 3 members are online.')
    await fetch(`${http}/add?key=foo&val=bar`)
    await expect.poll(() => page.locator('h1').innerText()).toMatch(/shares no keys/)
    expect(await page.locator('.side').innerText()).toContain('npm start -- --kv go-example')
  })
})

describe('the Now view', () => {
  it('shows a healthy cluster, and then a failure with its start time and recommended steps', async () => {
    const page = await pages.open(url, { viewport: { width: 1440, height: 900 } })
    const headline = page.locator('h1')
    await expect.poll(() => headline.innerText()).toBe('All 6 members are reachable.')
    expect(await violations(page)).toEqual([])
    await cluster.agents[3]?.kill()
    await expect.poll(() => headline.innerText()).toBe('cache-1 crashed.')
    await expect
      .poll(() => page.locator('.since').innerText())
      .toContain('The other 5 members agree.')
    expect(await page.title()).toContain('cache-1 crashed.')
    expect(await page.locator('.side').innerText()).toContain('hearsay forget cache-1')
    const lost = page.locator('.rows tr', { hasText: 'cache-1' })
    await expect.poll(() => lost.locator('.cell-lost').count()).toBe(5)
    expect(await violations(page)).toEqual([])
    await screenshot(page, 'now-light', /, for 1\d s/)
  })

  it('shows the state before a failure when the time slider is moved back, and returns to the present on Escape', async () => {
    const page = await pages.open(url)
    await page.locator('.cell-lost').first().waitFor()
    await page.getByLabel('Time shown').selectOption('2')
    const slider = page.getByLabel('Moment shown')
    // The board moves on, and returns to now when the moment passes its left edge.
    await slider.fill('30')
    await expect.poll(() => page.locator('.cell-lost').count()).toBe(0)
    expect(await page.locator('.ticks .now').innerText()).toMatch(/^at /)
    await slider.press('Escape')
    await expect.poll(() => page.locator('.cell-lost').count()).toBe(5)
  })

  it('can jump to the start of a failure, and can show the cluster as one chosen member sees it', async () => {
    const page = await pages.open(url)
    await page.locator('.cell-lost').first().waitFor()
    await page.getByRole('button', { name: /^Since \d\d:\d\d:\d\d/ }).click()
    await expect.poll(() => page.locator('.ticks .now').innerText()).toMatch(/^at /)
    await page.getByLabel('Moment shown').press('Escape')
    await page.getByLabel('Point of view').selectOption('db-1')
    await expect.poll(() => page.locator('.lane .lost').count()).toBe(1)
  })

  it('keeps the time labels clear of the label "now" in narrow and wide windows', async () => {
    const page = await pages.open(url)
    for (const width of [900, 1024, 1280]) {
      await page.setViewportSize({ width, height: 760 })
      for (const minutes of ['2', '10', '60']) {
        await page.getByLabel('Time shown').selectOption(minutes)
        const gaps = await page
          .locator('.ticks .now')
          .evaluate((now) =>
            [...document.querySelectorAll('.ticks :is(span, button):not(.now)')]
              .filter((label) => label.checkVisibility())
              .map(
                (label) => now.getBoundingClientRect().left - label.getBoundingClientRect().right,
              ),
          )
        expect(gaps.length).toBeGreaterThan(0)
        expect(Math.min(...gaps)).toBeGreaterThanOrEqual(0)
      }
    }
  })

  it('fits a phone screen when it is shown in Chinese with the dark theme', async () => {
    const viewport = { width: 390, height: 844 }
    const page = await pages.open(url, { viewport, colorScheme: 'dark', locale: 'zh-CN' })
    await expect.poll(() => page.locator('h1').innerText()).toBe('cache-1 已崩溃。')
    const over = await page.evaluate(() => document.documentElement.scrollWidth - innerWidth)
    expect(over).toBeLessThanOrEqual(0)
    expect(await violations(page)).toEqual([])
  })

  it('removes a failed member when it is dismissed', async () => {
    const page = await pages.open(url)
    await page.getByRole('button', { name: 'dismiss: cache-1' }).click()
    await expect.poll(() => page.locator('h1').innerText()).toBe('All 5 members are reachable.')
  })
})

describe('the Now view of a large cluster', () => {
  it('groups 60 members into one row for each zone', async () => {
    await using agent = await FakeAgent.start(60)
    const page = await pages.open(`${agent.url}/#/now`)
    await expect.poll(() => page.locator('.rows tr').count()).toBe(3)
    expect(await page.locator('.rows').innerText()).toContain('zone a')
    expect(await violations(page)).toEqual([])
  })

  it('summarizes 1,000 members in one row for each zone', async () => {
    await using agent = await FakeAgent.start(1_000)
    const page = await pages.open(`${agent.url}/#/now`)
    await expect.poll(() => page.locator('.rows tr').count()).toBe(3)
    // One of the 333 is not heard by one.
    expect(await page.locator('.rows tr', { hasText: 'zone c' }).innerText()).toContain('✕ 1')
    expect(await violations(page)).toEqual([])
  })
})
