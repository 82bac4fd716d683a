import type { Page } from 'playwright-core'
import { afterAll, afterEach, describe, expect, it } from 'vitest'
import { variants } from '../../../test/support/variants.ts'
import { Agent, Cluster } from './agent.ts'
import { Pages, picture, row, violations, visit } from './pages.ts'

const english = {
  toChange: 'Sign in to make changes',
  wrong: 'rejected this token',
  readsOnly: 'can only read, too',
}
const chinese: typeof english = {
  toChange: '登录后可修改',
  wrong: '不接受这个令牌',
  readsOnly: '也只有读权限',
}

const pages = new Pages()
const cluster = new Cluster()
const [FULL, READ] = ['the-token-that-may-write', 'the-token-that-may-read']
const headers = { authorization: `Bearer ${FULL}` }

afterEach(async () => {
  await pages.closeAll()
  await cluster.stop()
})
afterAll(() => pages.stop())

async function signIn(page: Page, token: string): Promise<void> {
  await page.locator('[name=token]').fill(token)
  await page.keyboard.press('Enter')
}

const locales = variants(['en', english], ['zh', chinese])

describe.each(locales)('the dashboard (%s)', (locale, words) => {
  /** The user is typing a new key when the agent restarts with tokens. */
  async function interrupted() {
    const open = cluster.add(await Agent.start('a'))
    const page = await pages.open(`${open.url}/#/keys`, { locale })
    await page.locator('.toolbar .primary').click()
    await page.locator('[name=key]').fill('k')
    await page.locator('[name=value]').fill('mine')
    await open.kill()
    const flags = ['--http', open.http, '--token', FULL, '--read-token', READ]
    const agent = cluster.add(await Agent.start('a', ...flags))
    await page.locator('dialog [name=token]').waitFor()
    return { agent, page }
  }

  it("asks for a token on top of an open dialog, and keeps that dialog's text and focus", async () => {
    const { agent, page } = await interrupted()
    await signIn(page, 'another-token')
    await page.getByText(words.wrong).waitFor()
    expect(await violations(page)).toEqual([])
    await picture(page, `sign-in-${locale}`)
    await signIn(page, FULL)
    await page.locator('[name=value]:focus').waitFor()
    await page.locator('dialog [type=submit]').click()
    await expect.poll(async () => (await agent.call('kv/k', { headers })).text()).toBe('mine')
  })

  it('returns to the open dialog if the user cancels the sign-in, and asks again at Save', async () => {
    const { page } = await interrupted()
    await page.keyboard.press('Escape')
    await page.locator('[name=value]:focus').waitFor()
    await page.locator('dialog [type=submit]').click()
    await page.locator('dialog [name=token]').fill(READ)
    await page.keyboard.press('Enter')
    await page.locator('dialog').getByRole('button', { name: words.toChange }).waitFor()
    expect(await page.locator('dialog [type=submit]').count()).toBe(0)
    expect(await page.locator('[name=value]').inputValue()).toBe('mine')
  })

  it('offers no change with the read token, until the user signs in with the other one', async () => {
    const key = ['--key', Buffer.alloc(32, 1).toString('base64')]
    const agent = cluster.add(await Agent.start('a', '--token', FULL, '--read-token', READ, ...key))
    // This agent has no store. A store that dies unwatched would leave the other one out of touch.
    const gone = cluster.add(await Agent.start('b', '--join', agent.gossip, '--kv', 'none', ...key))
    const body = JSON.stringify({ key: Buffer.alloc(32, 2).toString('base64') })
    await agent.call('keys', { method: 'POST', headers, body })
    await agent.call('kv/k?ttl=1h', { method: 'PUT', headers, body: 'first' })
    await expect.poll(async () => (await agent.call('members/b', { headers })).status).toBe(200)
    await gone.kill()
    const page = await pages.open(`${agent.url}/#/now`, { locale })
    await signIn(page, READ)
    await page.locator('.row.bad').waitFor()
    expect(await page.locator('.row .name button').count()).toBe(0)
    await visit(page, 'actions')
    await expect.poll(() => page.locator('.key-list li').count()).toBe(2)
    expect(await page.locator('main button').count()).toBe(0)
    await picture(page, `read-actions-${locale}`)
    await visit(page, 'keys')
    await row(page, 'k').click()
    expect(await page.locator('textarea').isEditable()).toBe(false)
    const controls = page.locator('main :is(button:not([data-close]), [type=checkbox])')
    expect(await controls.count()).toBe(0)
    expect(await violations(page)).toEqual([])
    await picture(page, `read-keys-${locale}`)

    await page.getByRole('button', { name: words.toChange }).click()
    await signIn(page, 'another-token')
    await page.getByText(words.wrong).waitFor()
    await signIn(page, READ)
    await page.getByText(words.readsOnly).waitFor()
    await signIn(page, FULL)
    await page.locator('dialog').waitFor({ state: 'detached' })
    await page.locator('textarea').fill('mine')
    await page.locator('[type=submit]').click()
    await expect.poll(async () => (await agent.call('kv/k', { headers })).text()).toBe('mine')
  })
})
