import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Page, Route } from 'playwright-core'
import { afterAll, afterEach, describe, expect, it, onTestFinished } from 'vitest'
import { variants } from '../../../test/support/variants.ts'
import type { KnownEvent } from '../src/api/types.ts'
import { Agent, Cluster } from './agent.ts'
import { Pages, phone, picture, row, visit } from './pages.ts'

const english = {
  use: /^Use this key/,
  down: 'are down: b. Those that lack this key will be locked out',
  unasked: 'could not be asked for their keys: b.',
  unsaved: 'a restart brings back the old ones. Put the current keys in --key,',
  dismiss: 'dismiss: b',
  notDismissed: /b could not be dismissed\s+The agent could not be reached/,
  join: /^Join members/,
  facts: [
    ['paused for 10.6 s', /Duration\s+10 s$/],
    ['Joined 0', /Failures\s+127.0.0.1:1 was not joined: No answer\.$/],
    ['has reached', /Written\s+[^T]+\s+Replicated to\s+b · 1.23 ms\s+Not received by\s+c$/],
  ] as [string, RegExp][],
  partly: /1 of 2 addresses answered\.\s+GONE was not joined: .+/,
  started: 'a started',
  metadata: /^Set the metadata/,
  bytes: 'Up to 504 bytes',
  oneKey: '1 key',
  flaps: 'b comes and goes.',
}
const chinese: typeof english = {
  use: /^启用此密钥/,
  down: '不在线：b。其中没有此密钥的成员',
  unasked: '无法查询这些成员的密钥：b。',
  unsaved: '重启后会恢复为旧密钥。请把当前的密钥写入 --key，',
  dismiss: '移除: b',
  notDismissed: /未能移除 b\s+无法连接 Agent/,
  join: /^加入成员/,
  facts: [
    ['停顿了 10.6 s', /时长\s+10 秒$/],
    ['加入成功', /失败原因\s+未能加入 127.0.0.1:1。对方没有及时应答。/],
    ['已收到', /写入时间\s+[^T]+\s+已同步的成员\s+b · 1.23 ms\s+尚未收到\s+c$/],
  ],
  partly: /2 个地址中有 1 个应答。\s+未能加入 GONE。连不上对方.*原文：.+/,
  started: 'a 已启动',
  metadata: /^设置元数据/,
  bytes: '最多 504 字节',
  oneKey: '1 个键',
  flaps: 'b 反复掉线。',
}

const pages = new Pages()
const cluster = new Cluster()
const [OLD = '', NEW = ''] = [1, 2].map((byte) => Buffer.alloc(32, byte).toString('base64'))

afterEach(async () => {
  await pages.closeAll()
  await cluster.stop()
})
afterAll(() => pages.stop())

const alone = async (...flags: string[]) => cluster.add(await Agent.start('a', ...flags))
const stateAt = async (agent: Agent, name: string) =>
  ((await (await agent.call(`members/${name}`)).json()) as { state?: string }).state

async function pair(...flags: string[]): Promise<[Agent, Agent]> {
  const a = await alone(...flags)
  const b = cluster.add(await Agent.start('b', '--join', a.gossip, ...flags))
  await expect.poll(() => stateAt(a, 'b')).toBe('alive')
  return [a, b]
}

const locales = variants(['en', english], ['zh', chinese])

describe.each(locales)('the dashboard (%s)', (locale, words) => {
  const open = (agent: Agent, view: string) => pages.open(`${agent.url}/#/${view}`, { locale })

  async function afterCrash(): Promise<[Agent, Page]> {
    const [a, b] = await pair()
    const page = await open(a, 'now')
    await b.kill()
    await page.getByRole('button', { name: words.dismiss }).waitFor()
    return [a, page]
  }

  it('names a member that is down before it switches to another gossip key', async () => {
    const [a, b] = await pair('--key', OLD, '--key', NEW)
    await b.stop()
    await expect.poll(async () => (await a.call('keys?members')).text()).toContain('"down":["b"]')
    const page = await open(a, 'actions')
    await page.getByRole('button', { name: words.use }).click()
    await expect.poll(() => page.getByRole('dialog').innerText()).toContain(words.down)
  })

  it('names a member that it could not ask before it switches to another gossip key', async () => {
    const a = await alone('--key', OLD, '--key', NEW)
    cluster.add(await Agent.start('b', '--join', a.gossip, '--key', OLD, '--no-links'))
    await expect.poll(() => stateAt(a, 'b')).toBe('alive')
    const page = await open(a, 'actions')
    await page.getByRole('button', { name: words.use }).click()
    await expect.poll(() => page.getByRole('dialog').innerText()).toContain(words.unasked)
    await picture(page, `unasked-${locale}`)
  })

  async function afterNewKey(...flags: string[]): Promise<Page> {
    const a = await alone('--key', OLD, ...flags)
    const page = await open(a, 'actions')
    await expect.poll(() => page.locator('.key-list li').count()).toBe(1)
    expect(await page.locator('.action .banner').count()).toBe(0)
    const headers = { 'content-type': 'application/json' }
    await a.call('keys', { method: 'POST', headers, body: JSON.stringify({ key: NEW }) })
    await expect.poll(() => page.locator('.key-list li').count()).toBe(2)
    return page
  }

  it('follows changes of the gossip keys that are made elsewhere', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'hearsay-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const page = await afterNewKey('--data-dir', folder)
    expect(await page.locator('.action .banner').count()).toBe(0)
  })

  it('names the setting to change if a restart would bring back the old gossip keys', async () => {
    const page = await afterNewKey()
    expect(await page.locator('.action .banner').innerText()).toContain(words.unsaved)
    await picture(page, `unsaved-${locale}`)
  })

  it('stops its times while its agent is down', async () => {
    const a = await alone()
    await a.call('kv/k?ttl=1h', { method: 'PUT', body: 'x' })
    const page = await open(a, 'keys')
    await row(page, 'k').waitFor()
    await page.clock.install()
    await a.kill()
    await page.locator('main[data-stale] > .banner').waitFor()
    const before = await row(page, 'k').innerText()
    await page.clock.fastForward(600_000)
    await expect.poll(() => page.locator('main > .banner').innerText()).toMatch(/10 (min|分)/)
    expect(await row(page, 'k').innerText()).toBe(before)
  })

  it('says why it could not dismiss a member', async () => {
    const [a, page] = await afterCrash()
    await a.kill()
    await page.getByRole('button', { name: words.dismiss }).click()
    await expect.poll(() => page.getByRole('dialog').innerText()).toMatch(words.notDismissed)
    await picture(page, `dismiss-${locale}`)
  })

  it('keeps an open dialog when a dismissal fails late', async () => {
    const [, page] = await afterCrash()
    const held = new Promise<Route>((resolve) => void page.route(/v1\/members\/b$/, resolve))
    await page.getByRole('button', { name: words.dismiss }).click()
    await visit(page, 'actions')
    await page.getByRole('button', { name: words.join }).click()
    await Promise.all([
      page.waitForEvent('requestfailed', (request) => request.method() === 'DELETE'),
      (await held).abort(),
    ])
    await page.getByRole('dialog').getByRole('textbox').fill('typed')
    expect(await page.getByRole('dialog').getByRole('textbox').inputValue()).toBe('typed')
  })

  it('names its own agent in the commands that it suggests', async () => {
    const [a, page] = await afterCrash()
    await expect
      .poll(() => page.locator('.command span').allInnerTexts())
      .toContain(`hearsay forget b --http ${a.http}`)
  })

  it('shows a whole command on a phone, and copies it without the clipboard of HTTPS', async () => {
    const [a, page] = await afterCrash()
    await page.setViewportSize({ width: 320, height: 640 })
    await page.evaluate(() => Object.defineProperty(navigator, 'clipboard', { value: undefined }))
    const text = `hearsay forget b --http ${a.http}`
    const command = page.locator('.command', { hasText: text })
    expect(
      await command.locator('span').evaluate((span) => span.scrollWidth - span.clientWidth),
    ).toBe(0)
    await command.getByRole('button').click()
    await picture(page, `command-${locale}`)
    await visit(page, 'events')
    await page.locator('[data-search]').press('Control+v')
    expect(await page.locator('[data-search]').inputValue()).toBe(text)
  })

  it('has tabs that are large enough for a finger on a phone', async () => {
    const page = await pages.open((await alone()).url, { locale, viewport: phone })
    await row(page, 'a').waitFor()
    const sides = await page
      .locator('.nav a')
      .evaluateAll((tabs: HTMLElement[]) =>
        tabs.flatMap((tab) => [tab.offsetWidth, tab.offsetHeight]),
      )
    expect(Math.min(...sides)).toBeGreaterThanOrEqual(44)
  })

  it("labels and formats an event's details", async () => {
    const page = await open(await alone(), 'events')
    await page.locator('tbody tr').first().waitFor()
    const time = new Date().toISOString()
    const error = { address: '127.0.0.1:1', code: 'ERR_TIMEOUT', detail: 'No answer.' }
    const members = [{ name: 'b', afterMs: 1.23456 }]
    const events: KnownEvent[] = [
      { time, event: 'pause', pausedMs: 10_649.356270999982 },
      { time, event: 'joined', addresses: [error.address], reached: 0, errors: [error] },
      {
        time,
        event: 'spread',
        version: 'v1',
        key: 'k',
        startedAt: time,
        expected: 2,
        members,
        missing: ['c'],
      },
    ]
    const body = events.map((event) => `data: ${JSON.stringify(event)}\n\n`).join('')
    await page.route(
      /v1\/events/,
      (route) => route.fulfill({ contentType: 'text/event-stream', body }),
      { times: 1 },
    )
    await page.reload()
    await expect.poll(() => page.locator('tbody tr').count()).toBeGreaterThan(3)
    for (const [sentence, facts] of words.facts) {
      // On a busy machine, the agent adds events of its own.
      await page.locator('[data-search]').fill(sentence)
      await page.locator('tbody tr', { hasText: sentence }).click()
      await expect.poll(() => page.locator('.facts').innerText()).toMatch(facts)
      await picture(page, `event-${sentence}-${locale}`)
    }
  })

  it('names the address that a join did not reach, if it reached another', async () => {
    const a = await alone()
    const b = cluster.add(await Agent.start('b'))
    const gone = await Agent.start('gone')
    await gone.kill()
    const page = await open(a, 'actions')
    await page.getByRole('button', { name: words.join }).click()
    const dialog = page.getByRole('dialog')
    await dialog.getByRole('textbox').fill(`${b.gossip} ${gone.gossip}`)
    await dialog.getByRole('button', { name: words.join }).click()
    const text = await dialog.getByRole('alert').innerText()
    expect(text.replace(gone.gossip, 'GONE')).toMatch(words.partly)
    await picture(page, `join-${locale}`)
  })

  it('searches the events for the words in the table, and not in their JSON', async () => {
    const page = await open(await alone(), 'events')
    await page.locator('[data-search]').fill(words.started)
    await expect.poll(() => page.locator('tbody').innerText()).toContain(words.started)
    await page.locator('[data-search]').fill('gossip')
    await expect.poll(() => page.locator('tbody tr').count()).toBe(0)
  })

  it("dates a member's flapping from its first suspicion, and not from its join", async () => {
    const [a, b] = await pair()
    const page = await pages.open(`${a.url}/#/now`, { locale, timezoneId: 'UTC' })
    await page.locator('.verdict.well .since', { hasText: /[3-9] (s|秒)/ }).waitFor()
    const calmUntil = new Date().toISOString().slice(11, 19)
    for (let round = 0; round < 5; round++) {
      b.signal('SIGSTOP')
      await expect.poll(() => stateAt(a, 'b')).toBe('suspect')
      b.signal('SIGCONT')
      await expect.poll(() => stateAt(a, 'b')).toBe('alive')
    }
    const since = page.locator('.verdict', { has: page.locator('h1', { hasText: words.flaps }) })
    const [shown = ''] = /\d\d:\d\d:\d\d/.exec(await since.locator('.since').innerText()) ?? []
    expect([shown, calmUntil].sort()).toEqual([calmUntil, shown])
  })

  it('names the number of bytes of metadata that fit', async () => {
    const a = await alone()
    const page = await open(a, 'actions')
    await page.getByRole('button', { name: words.metadata }).click()
    await page.getByText(words.bytes).waitFor()
    const fits = async (bytes: number) =>
      (await a.call('self/meta', { method: 'PUT', body: 'x'.repeat(bytes) })).ok
    expect([await fits(504), await fits(505)]).toEqual([true, false])
  })

  it('counts one key in the singular', async () => {
    const a = await alone()
    await a.call('kv/k', { method: 'PUT', body: 'x' })
    const page = await open(a, 'keys')
    await expect.poll(() => page.locator('.toolbar-end').innerText()).toBe(words.oneKey)
  })

  it('closes the details with Back on a phone, in each view', async () => {
    const a = await alone()
    await a.call('kv/k', { method: 'PUT', body: 'x' })
    const page = await pages.open(a.url, { locale, viewport: phone })
    for (const view of ['members', 'keys', 'events']) {
      await visit(page, view)
      await page.locator('tbody tr').first().click()
      await page.locator('[data-details]').waitFor()
      await page.goBack()
      await page.locator('tbody tr').first().waitFor()
      expect(page.url()).toBe(`${a.url}/#/${view}`)
    }
  })

  it('leaves no history entry behind when the details are closed', async () => {
    const a = await alone()
    const page = await open(a, 'now')
    await visit(page, 'members')
    await row(page, 'a').click()
    await page.locator('[data-close]').click()
    await page.waitForURL(/#\/members$/)
    await page.goBack()
    expect(page.url()).toBe(`${a.url}/#/now`)
  })

  it("takes the chosen language and theme along to another agent's page", async () => {
    const [a, b] = await pair()
    const other = locale === 'en' ? 'zh' : 'en'
    const page = await pages.open(`${a.url}/#/events`, { locale: other }, b.url)
    await page.locator('.through select').waitFor()
    await page.keyboard.press('?')
    await page.getByRole('button', { name: /^(Dark|深色)$/ }).click()
    await page.getByRole('button', { name: locale === 'en' ? 'EN' : '中文', exact: true }).click()
    await page.keyboard.press('Escape')
    await page.locator('.through select').selectOption(b.http)
    await page.waitForURL(`${b.url}/#/events`)
    await page.reload()
    expect(await page.locator('html').getAttribute('lang')).toMatch(locale)
    expect(await page.locator('html').getAttribute('data-theme')).toBe('dark')
  })
})
