import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { FakeAgent } from '../test/fake-agent.ts'
import { Pages } from './pages.ts'

const pages = new Pages()
let agent: FakeAgent

beforeAll(async () => {
  agent = await FakeAgent.start(1_000)
})
afterEach(() => pages.closeAll())
afterAll(async () => {
  await pages.stop()
  await agent[Symbol.asyncDispose]()
})

/** A screenful, what is beyond it on both sides, the row with the focus, and the gaps. */
const maxRows = 60

describe('the member table with 1,000 members', () => {
  it('renders only a screenful of rows at any scroll position', async () => {
    const page = await pages.open(agent.url)
    await page.locator('tbody tr').first().waitFor()
    expect(await page.locator('table').getAttribute('aria-rowcount')).toBe('1001')
    for (const top of [0, 5_000, 16_000, 40_000]) {
      await page.locator('.table-box').evaluate((box, to) => {
        box.scrollTop = to
      }, top)
      await expect
        .poll(() => page.locator('tbody tr:not(.gap)').last().getAttribute('aria-rowindex'))
        .toBe(String(await lastRowInSight(page)))
      expect(await page.locator('tbody tr').count()).toBeLessThan(maxRows)
    }
  })

  it('fills the width of a phone screen, although some columns are hidden there', async () => {
    const page = await pages.open(agent.url, { viewport: { width: 390, height: 844 } })
    await page.locator('tbody tr.gap').first().waitFor()
    const free = await page.locator('.table-box').evaluate((box) => {
      const last = [...box.querySelectorAll('th')].filter(({ offsetWidth }) => offsetWidth > 0)
      const edge = last.at(-1)?.getBoundingClientRect().right ?? 0
      return box.getBoundingClientRect().left + box.clientWidth - edge
    })
    expect(Math.abs(free)).toBeLessThan(2)
  })

  it('creates each row only once while it scrolls from end to end', async () => {
    const page = await pages.open(agent.url)
    await page.locator('tbody tr').first().waitFor()
    const created = await page.locator('.table-box').evaluate(async (box) => {
      const rows = new Set<Element>()
      // A step is shorter than the screen, so most rows stay in sight for several steps.
      for (let top = 0; top < 32_000; top += 400) {
        box.scrollTop = top
        await new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)))
        for (const row of box.querySelectorAll('tbody tr:not(.gap)')) rows.add(row)
      }
      return rows.size
    })
    expect(created).toBeGreaterThan(maxRows)
    expect(created).toBeLessThanOrEqual(1_000)
  })

  it('lists a failed member first, and can be navigated by keyboard from the first row to the last', async () => {
    const page = await pages.open(agent.url)
    await page.locator('tbody tr').first().waitFor()
    await page.locator('tbody tr[tabindex="0"]').focus()
    const focused = () => page.evaluate(() => document.activeElement?.textContent)
    expect(await focused()).toContain('failed')
    await page.keyboard.press('End')
    await expect.poll(focused).toContain('node-999')
    await page.keyboard.press('ArrowUp')
    await expect.poll(focused).toContain('node-998')
    await page.keyboard.press('Home')
    await expect.poll(focused).toContain('node-5')
    await page.keyboard.press('PageDown')
    await page.keyboard.press('Enter')
    await page.locator('[data-details]').waitFor()
    expect(await page.locator('tbody tr').count()).toBeLessThan(maxRows)
  })

  it('keeps the focused row rendered when it is scrolled out of view', async () => {
    const page = await pages.open(agent.url)
    await page.locator('tbody tr[tabindex="0"]').focus()
    await page.locator('.table-box').evaluate((box) => {
      box.scrollTop = 20_000
    })
    await expect.poll(() => page.locator('tbody tr.gap').count()).toBe(2)
    expect(await page.evaluate(() => document.activeElement?.tagName)).toBe('TR')
  })
})

/** Counted from the heading as 1; 8 rows beyond what is in sight. */
async function lastRowInSight(page: Awaited<ReturnType<Pages['open']>>): Promise<number> {
  const end = await page.locator('.table-box').evaluate((box) => {
    const bottom = Math.min(box.scrollTop, 32_000 - (box.clientHeight - 32)) + box.clientHeight - 32
    return Math.ceil(bottom / 32) + 8
  })
  return Math.min(1_000, end) + 1
}
