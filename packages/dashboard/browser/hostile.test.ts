import { afterAll, afterEach, beforeAll, expect, it } from 'vitest'
import { Agent } from './agent.ts'
import { Pages, row } from './pages.ts'

const pages = new Pages()
let agent: Agent
beforeAll(async () => {
  agent = await Agent.start('evil\u202egpj.exe')
})
afterEach(() => pages.closeAll())
afterAll(async () => {
  await pages.stop()
  await agent.kill()
})

it("the dashboard escapes a right-to-left override in a member's name", async () => {
  const page = await pages.open(agent.url)
  await row(page, 'evil\\u{202e}gpj.exe').waitFor()
  expect(await page.locator('body').innerText()).not.toContain('\u202e')
  await expect.poll(() => page.title()).toContain('evil\\u{202e}gpj.exe')
})

it('the dashboard writes and reads the key ".." like any other', async () => {
  const page = await pages.open(`${agent.url}/#/keys`)
  await page.getByRole('button', { name: 'New key' }).click()
  const dialog = page.getByRole('dialog')
  await dialog.getByLabel('Key', { exact: true }).fill('..')
  await dialog.getByLabel('Value', { exact: true }).fill('up')
  await dialog.getByRole('button', { name: 'Save' }).click()
  await row(page, '..').waitFor()
  await expect.poll(() => page.getByLabel('Value', { exact: true }).inputValue()).toBe('up')
  expect(await (await agent.call('kv/?key=..')).text()).toBe('up')
})
