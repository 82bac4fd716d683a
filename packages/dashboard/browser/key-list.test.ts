import type { Page } from 'playwright-core'
import { afterAll, afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest'
import { ON_BUILD } from '../../../test/support/process.ts'
import { startProgram } from '../../../test/support/program.ts'
import { Agent } from './agent.ts'
import { Pages, picture, row, violations } from './pages.ts'

const pages = new Pages()
let agent: Agent

beforeEach(async () => {
  agent = await Agent.start('agent', '--label', 'shop', '--set', 'probeIntervalMs=5000')
})
afterEach(async () => {
  await pages.closeAll()
  await agent.kill()
})
afterAll(() => pages.stop())

const put = (key: string) =>
  agent.call(`kv/${encodeURIComponent(key)}`, { method: 'PUT', body: '1' })
const listed = (page: Page) => page.locator('tbody .name').allInnerTexts()
const focused = (page: Page) => page.locator('tr:focus .name').allInnerTexts()

describe("the toolkit's own records", () => {
  it.each([
    ['en', 'Show hearsay’s own records'],
    ['zh', '显示 hearsay 的内部记录'],
  ])('are listed only on request (%s)', async (locale, label) => {
    const place = { bind: { host: '127.0.0.1', port: 0 }, join: [agent.gossip] }
    const args = [JSON.stringify({ app: 'shop', thread: false, logger: false, ...place })]
    const node = [process.execPath, ...ON_BUILD]
    const shop = await startProgram(new URL('shop.mjs', import.meta.url), { args, node })
    onTestFinished(() => shop.kill())
    await Promise.all([put('config/a'), put('status')])
    await shop.call('runs', 'report', 60_000, ['done', 'done'])
    const page = await pages.open(`${agent.url}/#/keys`, { locale })
    await page.getByLabel(label).waitFor()
    await expect.poll(() => listed(page)).toEqual(['config/a', 'status'])
    expect(await violations(page)).toEqual([])
    await picture(page, `records-${locale}`)
    await page.getByLabel(label).check()
    await expect.poll(async () => (await listed(page)).join()).toContain('hearsay%3Ajobs/')
  })

  it('do not hide the keys behind them if they fill a page, and are found by their prefix', async () => {
    for (let index = 0; index < 250; index++) await put(`hearsay%3Ajobs/${index}`)
    await put('status')
    const page = await pages.open(`${agent.url}/#/keys`)
    await expect.poll(() => listed(page)).toEqual(['status'])
    await page.locator('[data-search]').fill('hearsay%3Ajobs/249')
    await expect.poll(() => listed(page)).toEqual(['hearsay%3Ajobs/249'])
  })
})

describe('the focus', () => {
  async function open(key: string): Promise<Page> {
    await Promise.all(['a', 'b', 'c'].map(put))
    const page = await pages.open(`${agent.url}/#/keys`)
    await row(page, key).focus()
    return page
  }

  async function deleteByKeyboard(page: Page): Promise<void> {
    await page.keyboard.press('Enter')
    await page.getByRole('button', { name: 'Delete the key' }).press('Enter')
    await page.locator('[name=sure]').press('Space')
    await page.keyboard.press('Enter')
    await page.locator('dialog').waitFor({ state: 'detached' })
  }

  it('goes to a neighbour of a deleted key, and stays in the view after the last key', async () => {
    const page = await open('b')
    await deleteByKeyboard(page)
    await expect.poll(() => focused(page)).toEqual(['c'])
    await deleteByKeyboard(page)
    await expect.poll(() => focused(page)).toEqual(['a'])
    await deleteByKeyboard(page)
    await page.locator('main:focus .empty').waitFor()
  })

  it('goes to the row above if another writer deletes the focused last key', async () => {
    const page = await open('c')
    await agent.call('kv/c', { method: 'DELETE' })
    await expect.poll(() => focused(page)).toEqual(['b'])
  })

  it('stays in the details after Discard, and returns to the row when they close', async () => {
    const page = await open('b')
    await page.keyboard.press('Enter')
    await page.locator('textarea').fill('mine')
    await page.getByRole('button', { name: 'Discard' }).press('Enter')
    await page.locator('.details-body:focus').waitFor()
    await page.locator('[data-close]').press('Enter')
    await expect.poll(() => focused(page)).toEqual(['b'])
  })
})
