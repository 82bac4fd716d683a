import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { slowIt } from '../../../test/support/variants.ts'
import { Agent, Cluster } from './agent.ts'
import { confirmStep, Pages, row, violations, visit } from './pages.ts'

const pages = new Pages()
const cluster = new Cluster()
let here: Agent
let there: Agent

beforeAll(async () => {
  const [first, second] = await cluster.start(
    ['node-1', 'node-2', 'node-3'],
    '--kv-max-bytes',
    '1MiB',
  )
  if (first === undefined || second === undefined) throw new Error('No cluster.')
  here = first
  there = second
})
afterEach(() => pages.closeAll())
afterAll(async () => {
  await pages.stop()
  await cluster.stop()
})

const read = async (agent: Agent, key: string): Promise<string> =>
  (await agent.call(`kv/${encodeURIComponent(key)}`)).text()
const put = (agent: Agent, key: string, body: RequestInit['body']) =>
  agent.call(`kv/${encodeURIComponent(key)}`, { method: 'PUT', body: body ?? null })

describe('the Keys view', () => {
  it('writes a key that another agent can then read', async () => {
    const page = await pages.open(`${here.url}/#/keys`)
    await page.getByRole('button', { name: 'New key' }).click()
    const dialog = page.getByRole('dialog')
    await dialog.getByLabel('Key', { exact: true }).fill('app/colour')
    await dialog.getByLabel('Value', { exact: true }).fill('blue')
    expect(await violations(page)).toEqual([])
    await dialog.getByRole('button', { name: 'Save' }).click()
    await row(page, 'app/colour').waitFor()
    await expect.poll(() => read(there, 'app/colour')).toBe('blue')
    await expect.poll(() => page.locator('.facts').innerText()).toMatch(/Written by\s+node-1/)
  })

  it('shows a key that another agent writes, changes and deletes', async () => {
    const page = await pages.open(`${here.url}/#/keys`)
    await put(there, 'watched', 'one')
    await row(page, 'watched').click()
    const value = page.getByLabel('Value', { exact: true })
    await expect.poll(() => value.inputValue()).toBe('one')
    await put(there, 'watched', 'two')
    await expect.poll(() => value.inputValue()).toBe('two')
    await there.call('kv/watched', { method: 'DELETE' })
    await expect.poll(() => page.getByText('This key no longer exists.').count()).toBe(1)
    await expect.poll(() => row(page, 'watched').count()).toBe(0)
  })

  it('keeps every line ending when two places of a value are edited', async () => {
    await put(here, 'mixed', 'a\r\nb\nc\rd\r\ne')
    const page = await pages.open(`${here.url}/#/keys/mixed`)
    const value = page.getByLabel('Value', { exact: true })
    await value.press('Control+End')
    await page.keyboard.type('\nf')
    await value.press('Control+Home')
    await page.keyboard.type('12')
    await page.getByRole('button', { name: 'Save' }).click()
    await expect.poll(() => read(here, 'mixed')).toBe('12a\r\nb\nc\rd\r\ne\r\nf')
  })

  it.each([
    ['en', 'New key'],
    ['zh', '新建键'],
  ])('aligns the two fields that stand side by side for a new key (%s)', async (locale, name) => {
    const page = await pages.open(`${here.url}/#/keys`, { locale })
    await page.getByRole('button', { name }).click()
    const tops = await page
      .locator('dialog .fields input')
      .evaluateAll((inputs) => inputs.map((input) => input.getBoundingClientRect().top))
    expect(tops).toEqual([tops[0], tops[0]])
  })

  it.each([
    ['en', 'New key', 'taken already exists. Choose another name, or overwrite its value.'],
    ['zh', '新建键', 'taken 已存在。请换一个名称，或覆盖它的值。'],
  ])('offers to overwrite if a new key exists (%s)', async (locale, name, text) => {
    await put(here, 'taken', 'x')
    const page = await pages.open(`${here.url}/#/keys`, { locale })
    await page.getByRole('button', { name }).click()
    await page.locator('dialog [name=key]').fill('taken')
    await page.keyboard.press('Enter')
    expect(await page.locator('dialog [role=alert]').innerText()).toBe(text)
  })

  it("explains the agent's refusal in Chinese on the Chinese page", async () => {
    const page = await pages.open(`${here.url}/#/keys`, { locale: 'zh' })
    await page.getByRole('button', { name: '新建键' }).click()
    await page.locator('dialog [name=key]').fill('k'.repeat(513))
    await page.keyboard.press('Enter')
    expect(await page.locator('dialog [role=alert]').innerText()).toMatch(/^键名无效/)
  })

  it('deletes a key after a confirmation', async () => {
    await put(here, 'doomed', 'x')
    const page = await pages.open(`${here.url}/#/keys/doomed`)
    await page.getByRole('button', { name: 'Delete the key' }).click()
    const dialog = page.getByRole('dialog')
    await dialog.waitFor()
    await page.keyboard.press('Escape')
    await expect.poll(() => dialog.count()).toBe(0)
    expect(await read(here, 'doomed')).toBe('x')
    await page.getByRole('button', { name: 'Delete the key' }).click()
    await confirmStep(page)
    await expect.poll(async () => (await there.call('kv/doomed')).status).toBe(404)
  })

  it('shows a binary value with its size and as a hex dump', async () => {
    await put(
      here,
      'binary',
      Uint8Array.from({ length: 2_000 }, (_, index) => index % 256),
    )
    const page = await pages.open(`${here.url}/#/keys/binary`)
    await expect.poll(() => page.locator('.bytes').innerText()).toContain('000010  10 11 12 13')
    expect(await page.locator('.details').innerText()).toContain('2 kB (2000 bytes)')
    expect(await violations(page)).toEqual([])
  })

  it('finds keys by prefix, one page at a time', async () => {
    const keys = Array.from({ length: 250 }, (_, index) => `many/${String(index).padStart(3, '0')}`)
    await Promise.all(keys.map((key) => put(here, key, 'x')))
    const page = await pages.open(`${here.url}/#/keys`)
    await page.locator('[data-search]').fill('many/')
    await expect.poll(() => page.getByText('the first 200 keys').count()).toBe(1)
    await page.getByRole('button', { name: 'More keys' }).click()
    await expect.poll(() => page.getByText('250 keys').count()).toBe(1)
  })

  it('offers folders when there are too many keys to list', async () => {
    await put(here, 'zone/a', 'x')
    const page = await pages.open(`${here.url}/#/keys`)
    await page.getByRole('button', { name: 'zone/', exact: true }).click()
    await expect.poll(() => page.locator('tbody tr').count()).toBe(1)
  })
})

describe('the Keys view of an agent without a store', () => {
  it('says that there is no key/value store if the agent runs with --kv none', async () => {
    const agent = cluster.add(await Agent.start('no-store', '--kv', 'none'))
    const page = await pages.open(`${agent.url}/#/keys`)
    await page.getByText('This agent has no key/value store.', { exact: true }).waitFor()
  })
})

slowIt(
  'after a key is written from the dashboard, the page shows when the write reached each member, and can replay the propagation in slow motion',
  async () => {
    await put(here, 'followed', 'one')
    const page = await pages.open(`${here.url}/#/keys/followed`)
    await page.getByLabel('Value', { exact: true }).fill('two')
    await page.getByRole('button', { name: 'Save' }).click()
    await page.locator('.details').getByText('2 of 2 others', { exact: true }).waitFor()
    expect(await page.locator('.held').innerText()).toMatch(/node-2\s+[\d.]+ ms/)
    await page.getByRole('button', { name: 'Replay slowly' }).click()
    expect(await page.locator('.held .has').count()).toBe(2)
    await page.waitForTimeout(4_500)
    expect(await violations(page)).toEqual([])
  },
)

describe('the dashboard with a full store', () => {
  it('shows why a write failed and what to do', async () => {
    const page = await pages.open(`${here.url}/#/keys`)
    for (let index = 0; index < 30; index++) {
      const { status } = await put(here, `big/${index}`, new Uint8Array(100_000))
      if (status === 507) break
    }
    await page.getByRole('button', { name: 'New key' }).click()
    const dialog = page.getByRole('dialog')
    await dialog.getByLabel('Key', { exact: true }).fill('no/room')
    await dialog.getByLabel('Value', { exact: true }).fill('x'.repeat(100_000))
    await dialog.getByRole('button', { name: 'Save' }).click()
    await expect.poll(() => dialog.innerText()).toContain('ERR_KV_FULL')
    expect(await dialog.innerText()).toContain('--kv-max-bytes')
    page.once('dialog', (question) => void question.accept())
    await dialog.getByRole('button', { name: 'Cancel' }).click()
    await expect.poll(() => page.getByText('The store is full').count()).toBe(1)
    expect(await violations(page)).toEqual([])
    await visit(page, 'events')
    await expect.poll(() => page.locator('tbody').innerText()).toContain('The store is full')
  })
})
