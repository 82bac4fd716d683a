import { afterAll, afterEach, describe, expect, it } from 'vitest'
import { Agent, Cluster } from './agent.ts'
import { Pages, violations } from './pages.ts'

const pages = new Pages()
const cluster = new Cluster()
const [OLD = '', NEW = ''] = [1, 2].map((byte) => Buffer.alloc(32, byte).toString('base64'))

afterEach(async () => {
  await pages.closeAll()
  await cluster.stop()
})
afterAll(() => pages.stop())

async function pair(keysOfA: string[], keysOfB: string[]): Promise<[Agent, Agent]> {
  const flags = (keys: string[]) => keys.flatMap((key) => ['--key', key])
  const a = cluster.add(await Agent.start('a', ...flags(keysOfA)))
  const b = cluster.add(await Agent.start('b', '--join', a.gossip, ...flags(keysOfB)))
  await expect.poll(async () => (await a.call('keys?members')).text()).toContain('"b"')
  return [a, b]
}

describe('If a step of a key rotation comes too early, the page', () => {
  it('names the member that still uses the key, and the other page then blames the key', async () => {
    const [a, b] = await pair([NEW, OLD], [OLD, NEW])
    const page = await pages.open(`${a.url}/#/actions`)
    await page.getByRole('button', { name: /^Remove this key/ }).click()
    const dialog = page.getByRole('dialog')
    expect(await dialog.getByRole('alert').innerText()).toContain('encrypt with this key: b.')
    expect(await violations(page)).toEqual([])
    await dialog.getByLabel('Cut them off anyway.').check()
    await dialog.getByRole('button', { name: 'Remove this key' }).click()
    await expect.poll(() => page.locator('.key-list li').count()).toBe(1)

    const other = await pages.open(`${b.url}/#/now`, { locale: 'zh' })
    await expect
      .poll(() => other.locator('.verdict').innerText())
      .toMatch(/^a 缺少当前节点用于加密的 gossip 密钥.*hearsay keys use [\da-f]{16}/s)
  })

  it('names a member that is down before the old key is removed', async () => {
    const [a, b] = await pair([NEW, OLD], [NEW, OLD])
    await b.stop()
    await expect.poll(async () => (await a.call('keys?members')).text()).toContain('"down":["b"]')
    const page = await pages.open(`${a.url}/#/actions`)
    await page.getByRole('button', { name: /^Remove this key/ }).click()
    await expect.poll(() => page.getByRole('dialog').innerText()).toContain('are down: b.')
  })

  it.each(['en', 'zh'])('shows the commands in its advice as code (%s)', async (locale) => {
    const a = cluster.add(await Agent.start('a', '--key', OLD))
    cluster.add(await Agent.start('b', '--join', a.gossip, '--key', NEW))
    const page = await pages.open(`${a.url}/#/now`, { locale })
    await expect.poll(() => page.locator('.side code').allInnerTexts()).toContain('keys remove')
    expect(await page.locator('.verdict').innerText()).not.toContain('`')
  })

  it('asks again if a member loses the key while the dialog is open', async () => {
    const [a, b] = await pair([OLD, NEW], [OLD, NEW])
    const page = await pages.open(`${a.url}/#/actions`)
    const checked = page.waitForResponse(/keys\?members/)
    await page.getByRole('button', { name: /^Use this key/ }).click()
    await checked
    const dialog = page.getByRole('dialog')
    await dialog.getByLabel('Every member has this key.').check()
    const before = await (await a.call('keys')).text()
    const headers = { 'content-type': 'application/json' }
    await b.call('keys', { method: 'DELETE', headers, body: JSON.stringify({ key: NEW }) })
    await dialog.getByRole('button', { name: 'Use this key' }).click()
    expect(await dialog.getByRole('alert').innerText()).toContain('lack this key: b.')
    expect(await dialog.getByLabel('Cut them off anyway.').isChecked()).toBe(false)
    expect(await (await a.call('keys')).text()).toBe(before)
  })
})
