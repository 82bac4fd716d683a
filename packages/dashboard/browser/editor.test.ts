import type { Page } from 'playwright-core'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { variants } from '../../../test/support/variants.ts'
import { Agent } from './agent.ts'
import { confirmStep, Pages, picture, row, violations, visit } from './pages.ts'

const english = {
  value: 'Value',
  save: 'Save',
  overwrite: 'Overwrite',
  discard: 'Discard',
  cancel: 'Cancel',
  remove: 'Delete the key',
  newKey: 'New key',
  changed: 'The value has changed since',
  changedAgain: 'The key has changed again.',
  notDeleted: 'Nothing was deleted',
  gone: 'This key no longer exists.',
  tooLong: 'It is too long to edit here',
  question: 'Discard what you have typed?',
}
const chinese: typeof english = {
  value: '值',
  save: '保存',
  overwrite: '覆盖',
  discard: '放弃修改',
  cancel: '取消',
  remove: '删除此键',
  newKey: '新建键',
  changed: '这个值刚被别处修改过',
  changedAgain: '这个键又被修改了',
  notDeleted: '因此没有删除',
  gone: '这个键已不存在。',
  tooLong: '无法在此编辑',
  question: '要放弃已输入的内容吗？',
}

const pages = new Pages()
let agent: Agent

beforeAll(async () => {
  agent = await Agent.start('a')
})
afterEach(() => pages.closeAll())
afterAll(async () => {
  await pages.stop()
  await agent.kill()
})

const read = async (key = 'k') =>
  Buffer.from(await (await agent.call(`kv/${key}`)).arrayBuffer()).toString()
const put = (body: RequestInit['body'], key = 'k') =>
  agent.call(`kv/${key}`, { method: 'PUT', body: body ?? null })
const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).last()
const shownValue = (page: Page) => page.locator('.stored .bytes').last().innerText()

const locales = variants(['en', english], ['zh', chinese])

describe.each(locales)('the editor of a key (%s)', (locale, words) => {
  async function open(stored: string) {
    await put(stored)
    const page = await pages.open(`${agent.url}/#/keys/k`, { locale })
    return { page, field: page.getByLabel(words.value, { exact: true }) }
  }

  async function edit() {
    const opened = await open('first')
    await opened.field.fill('mine')
    return opened
  }

  async function conflict() {
    const opened = await edit()
    await put('theirs')
    await button(opened.page, words.save).click()
    await button(opened.page, words.overwrite).waitFor()
    return opened
  }

  it.each([
    ['a byte order mark', '\ufefftheirs'],
    ['U+200B', 'the\u200birs'],
    ['over 64 KiB', 'x'.repeat(70_000)],
    ['binary data', Uint8Array.of(0xff)],
  ])('keeps the draft when another writer stores %s', async (_, theirs) => {
    const { page, field } = await edit()
    await put(theirs)
    await page.getByText(words.changed).waitFor()
    expect(await field.inputValue()).toBe('mine')
  })

  it.each([
    ['Escape', (page: Page) => page.keyboard.press('Escape')],
    ['a click on another row', (page: Page) => row(page, 'other').click()],
    ['a change of the view', (page: Page) => visit(page, 'events').then(() => visit(page, 'keys'))],
  ])('keeps the draft after %s, and lists it', async (_, leave) => {
    await put('x', 'other')
    const { page, field } = await edit()
    await leave(page)
    await expect.poll(() => page.locator('.details h2').allInnerTexts()).not.toContain('k')
    await page.locator('.drafts button').click()
    await expect.poll(() => field.inputValue()).toBe('mine')
  })

  it("stays open when Escape closes an input method's list", async () => {
    const { page, field } = await edit()
    await field.dispatchEvent('keydown', { key: 'Escape', isComposing: true })
    expect(page.url()).toMatch(/#\/keys\/k$/)
  })

  it('asks before a reload while there is a draft', async () => {
    const { page, field } = await edit()
    await field.press('!')
    const asking = page.waitForEvent('dialog')
    await page.evaluate(() => void setTimeout(() => location.reload()))
    const question = await asking
    await question.dismiss()
    expect(question.type()).toBe('beforeunload')
    expect(await field.inputValue()).toBe('mine!')
  })

  it('shows the stored value again after Discard', async () => {
    const { page, field } = await edit()
    await button(page, words.discard).click()
    await expect.poll(() => field.inputValue()).toBe('first')
  })

  it('keeps text that is typed during a save as a draft, which saves without a conflict', async () => {
    const { page, field } = await edit()
    await page.route(
      /trace=/,
      async (route) => {
        await field.fill('mine, and more')
        await route.continue()
      },
      { times: 1 },
    )
    await button(page, words.save).click()
    await page.locator('[data-live=polite]', { hasText: /^k / }).waitFor({ state: 'attached' })
    expect(await read()).toBe('mine')
    expect(await field.inputValue()).toBe('mine, and more')
    await button(page, words.save).click()
    await expect.poll(() => read()).toBe('mine, and more')
    await expect.poll(() => page.locator('.drafts').count()).toBe(0)
  })

  it("shows the other writer's value beside the draft before it overwrites", async () => {
    const { page, field } = await conflict()
    expect(await shownValue(page)).toBe('theirs')
    expect(await field.inputValue()).toBe('mine')
    expect(await violations(page)).toEqual([])
    await picture(page, `conflict-${locale}`)
    await confirmStep(page)
    await expect.poll(() => read()).toBe('mine')
  })

  it('shows a new conflict if a third write arrives before Overwrite', async () => {
    const { page } = await conflict()
    await put('third')
    await page.getByText(words.changedAgain).waitFor()
    await confirmStep(page)
    await expect.poll(() => shownValue(page)).toBe('third')
    expect(await read()).toBe('third')
  })

  it('creates a key that was deleted unseen only after a confirmation', async () => {
    const { page } = await edit()
    await page.route(
      /trace=/,
      (route) => agent.call('kv/k', { method: 'DELETE' }).then(() => route.continue()),
      { times: 1 },
    )
    await button(page, words.save).click()
    await page.locator('form').getByText(words.gone).waitFor()
    expect((await agent.call('kv/k')).status).toBe(404)
    await confirmStep(page)
    await expect.poll(() => read()).toBe('mine')
  })

  it('shows a new conflict if a write arrives while the Delete dialog is open', async () => {
    const { page, field } = await open('first')
    await button(page, words.remove).click()
    await put('third')
    await expect.poll(() => field.inputValue()).toBe('third')
    await confirmStep(page)
    await page.getByText(words.notDeleted).waitFor()
    expect(await shownValue(page)).toBe('third')
    expect(await read()).toBe('third')
    expect(await violations(page)).toEqual([])
    await picture(page, `delete-${locale}`)
    await confirmStep(page)
    await expect.poll(async () => (await agent.call('kv/k')).status).toBe(404)
  })

  it('marks invisible characters in a text, and saves them unchanged', async () => {
    const { page, field } = await open('\ufeffa\u200bb\0')
    await field.press('Control+End')
    await page.keyboard.type('c')
    expect(await page.locator('mark').allInnerTexts()).toEqual(['\\u{feff}', '\\u{200b}', '\\u{0}'])
    expect(await violations(page)).toEqual([])
    await picture(page, `invisible-${locale}`)
    await button(page, words.save).click()
    await expect.poll(() => read()).toBe('\ufeffa\u200bb\0c')
  })

  it('shows the start of a long text as text', async () => {
    const { page } = await open('x'.repeat(70_000))
    await page.getByText(words.tooLong).waitFor()
    expect(await shownValue(page)).toBe('x'.repeat(1_024))
  })

  it('lets a new key overwrite only the value that its dialog shows', async () => {
    const { page } = await open('first')
    await button(page, words.newKey).click()
    await page.locator('dialog [name=key]').fill('k')
    await page.locator('dialog [name=value]').fill('mine')
    await button(page, words.save).click()
    await expect.poll(() => shownValue(page)).toBe('first')
    await put('third')
    await confirmStep(page)
    await expect.poll(() => shownValue(page)).toBe('third')
    expect(await read()).toBe('third')
    await picture(page, `new-${locale}`)
    await confirmStep(page)
    await expect.poll(() => read()).toBe('mine')
  })

  it('accepts no more text in a dialog while it saves, and accepts it again after a failure', async () => {
    const { page } = await open('first')
    await button(page, words.newKey).click()
    await page.locator('dialog [name=key]').fill('k')
    const field = page.locator('dialog [name=value]')
    await field.fill('mine')
    await page.route(/trace=/, (route) => field.press('?').then(() => route.continue()))
    await button(page, words.save).click()
    await button(page, words.overwrite).waitFor()
    await field.press('!')
    expect(await field.inputValue()).toBe('mine!')
  })

  it.each([
    ['Escape', (page: Page) => page.keyboard.press('Escape')],
    ['Cancel', (page: Page) => button(page, words.cancel).click()],
  ])('asks every time before %s discards the text in a dialog', async (_, cancel) => {
    const { page } = await open('first')
    const questions: string[] = []
    page.on('dialog', (question) => {
      questions.push(question.message())
      void (questions.length < 3 ? question.dismiss() : question.accept())
    })
    await button(page, words.newKey).click()
    await page.locator('dialog [name=value]').fill('mine')
    await cancel(page)
    await cancel(page)
    expect(await page.locator('dialog[open] [name=value]').inputValue()).toBe('mine')
    await cancel(page)
    await expect.poll(() => page.locator('dialog').count()).toBe(0)
    expect(questions).toEqual([words.question, words.question, words.question])
  })
})
