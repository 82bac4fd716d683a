import type { Page } from 'playwright-core'
import { afterAll, afterEach, describe, expect, it } from 'vitest'
import { variants } from '../../../test/support/variants.ts'
import { Agent, Cluster } from './agent.ts'
import { Pages, picture, row, violations } from './pages.ts'

const english = {
  newer: 'The key has a newer value.',
  showIt: 'Show it',
  overwrite: 'Overwrite',
  saving: 'Saving …',
  waiting: /Waiting for the agent: \d+ s/,
  saved: 'Saved.',
  late: 'The agent did not answer in time.',
  again: 'does not have this text',
  repeat: 'may have missed this action',
  silent: 'Nothing was changed, because silent did not answer in time; try again in a moment.',
}
const chinese: typeof english = {
  newer: '这个键已有新值',
  showIt: '显示新值',
  overwrite: '覆盖',
  saving: '正在保存……',
  waiting: /正在等待 Agent 响应： ?\d+ 秒/,
  saved: '已保存。',
  late: 'Agent 没有及时应答',
  again: 'Agent 上没有这份内容',
  repeat: '刚才的操作不一定生效',
  silent: 'silent 响应超时，本次修改未生效，请稍后重试。',
}

const pages = new Pages()
const cluster = new Cluster()
const lines = (last: string) => `${'line\n'.repeat(30)}${last}`
const submit = (page: Page) => page.locator('form [type=submit]').last()

afterEach(async () => {
  await pages.closeAll()
  await cluster.stop()
})
afterAll(() => pages.stop())

const locales = variants(['en', english], ['zh', chinese])

describe.each(locales)('the editor (%s)', (locale, words) => {
  async function open(...flags: string[]) {
    const agent = cluster.add(await Agent.start('here', ...flags))
    const put = (body: string, key = 'k') => agent.call(`kv/${key}`, { method: 'PUT', body })
    const read = async () => await (await agent.call('kv/k')).text()
    await put(lines('first'))
    await put('x', 'other')
    const page = await pages.open(`${agent.url}/#/keys/k`, { locale })
    return { agent, put, read, page, field: page.locator('.details textarea') }
  }

  async function copied() {
    const opened = await open()
    await opened.field.press('Control+a')
    await opened.field.press('Control+c')
    return opened
  }

  async function pasteAndSave({ field, page, read }: Awaited<ReturnType<typeof open>>) {
    await field.press('Control+a')
    await field.press('Control+v')
    await field.press('!')
    await submit(page).click()
    await page.getByRole('button', { name: words.overwrite }).waitFor()
    expect(await read()).toBe(lines('theirs'))
  }

  it('keeps the text once it has had the focus, and asks before that text replaces a newer one', async () => {
    const { field, page, put, read } = await open()
    await field.focus()
    await field.blur()
    await put(lines('theirs'))
    await page.getByText(words.newer).waitFor()
    expect(await field.inputValue()).toBe(lines('first'))
    expect(await violations(page)).toEqual([])
    await picture(page, `behind-${locale}`)
    await field.fill(lines('first!'))
    await submit(page).click()
    await page.getByRole('button', { name: words.overwrite }).waitFor()
    expect(await read()).toBe(lines('theirs'))
  })

  it('shows the newer value on request, and still asks before an older copy replaces it', async () => {
    const opened = await copied()
    await opened.put(lines('theirs'))
    await opened.page.getByRole('button', { name: words.showIt }).click()
    await expect.poll(() => opened.field.inputValue()).toBe(lines('theirs'))
    await pasteAndSave(opened)
  })

  it('asks before an older copy replaces a newer value, also after the key was closed', async () => {
    const opened = await copied()
    await row(opened.page, 'other').click()
    await opened.put(lines('theirs'))
    await row(opened.page, 'k').click()
    await expect.poll(() => opened.field.inputValue()).toBe(lines('theirs'))
    await pasteAndSave(opened)
  })

  it('saves a pasted copy twice without a question if nobody else writes', async () => {
    const { field, page, read } = await copied()
    for (const end of ['1', '2']) {
      await field.press('Control+a')
      await field.press('Control+v')
      await field.press(end)
      await submit(page).click()
      await page.getByText(words.saved, { exact: true }).waitFor()
      expect(await read()).toBe(lines(`first${end}`))
    }
  })

  it('shows progress at a paused agent, and the outcome when the agent resumes', async () => {
    const { agent, field, page, read } = await open()
    await field.fill('mine')
    agent.signal('SIGSTOP')
    await submit(page).click()
    await page.getByText(words.waiting).waitFor()
    expect(await submit(page).innerText()).toBe(words.saving)
    await picture(page, `saving-${locale}`)
    agent.signal('SIGCONT')
    await page.getByText(words.saved, { exact: true }).waitFor()
    expect(await read()).toBe('mine')
  })

  /** Lets a save time out at a paused agent, which has carried it out or has never received it. */
  async function timeOut(agent: Agent, page: Page, isCarriedOut: boolean): Promise<void> {
    await page.clock.install()
    const held = Promise.withResolvers<void>()
    await page.route(
      /trace=/,
      async (route) => {
        if (isCarriedOut) await route.fetch()
        agent.signal('SIGSTOP')
        held.resolve()
      },
      { times: 1 },
    )
    await submit(page).click()
    await held.promise
    await page.clock.fastForward(30_000)
    await page.locator('form').getByText(words.late).waitFor()
    await page.locator('main[data-stale]').waitFor()
    agent.signal('SIGCONT')
  }

  it('reports a save as done if it timed out, and the agent returns with the text', async () => {
    const { agent, field, page } = await open()
    await field.fill('mine')
    await timeOut(agent, page, true)
    await page.getByText(words.saved, { exact: true }).waitFor()
    expect(await page.locator('.drafts').count()).toBe(0)
  })

  it('asks for another save if it timed out, and the agent returns without the text', async () => {
    const { agent, field, page } = await open()
    await field.fill('mine')
    await timeOut(agent, page, false)
    await page.getByText(words.again).waitFor()
    expect(await field.inputValue()).toBe('mine')
  })

  it("asks to repeat a dialog's action that timed out, when the agent returns", async () => {
    const { agent, page } = await open()
    await page.locator('.toolbar .primary').click()
    await page.locator('[name=key]').fill('new')
    await timeOut(agent, page, false)
    await page.getByRole('dialog').getByText(words.repeat).waitFor()
  })

  it('says in one sentence which member made a save time out', async () => {
    const noProbes = ['--set', 'probeIntervalMs=600000']
    const { agent, field, page } = await open(...noProbes)
    const silent = cluster.add(await Agent.start('silent', '--join', agent.gossip, ...noProbes))
    await expect.poll(async () => (await silent.call('kv/k')).status).toBe(200)
    await expect.poll(async () => (await agent.fetch('/readyz')).status).toBe(200)
    await field.fill('mine')
    silent.signal('SIGSTOP')
    await submit(page).click()
    const said = await page.locator('form [role=alert]').innerText()
    expect(said.split(/\n+/)).toEqual([words.silent, 'ERR_KV_TIMEOUT · HTTP 503'])
    await picture(page, `timeout-${locale}`)
  })
})
