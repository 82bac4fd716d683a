import { join } from 'node:path'
import { afterAll, afterEach, describe, expect, it, onTestFinished } from 'vitest'
import { startAgent } from '../../../test/support/agent.ts'
import { Process } from '../../../test/support/process.ts'
import { variants } from '../../../test/support/variants.ts'
import { Agent, Cluster } from './agent.ts'
import { Pages, picture, row, violations, visit } from './pages.ts'

const english = {
  readOnly: 'This agent refuses writes, because it has no data directory.',
  writing: /^(New key|Delete the key)$/,
  incomplete: 'so keys may be missing or out of date here',
  noneYet: 'No matching key has arrived here yet.',
  unknown: 'cannot tell which keys exist',
  full: 'The store of program takes no writes.',
}
const chinese: typeof english = {
  readOnly: '此 Agent 没有数据目录，因此不接受写入。',
  writing: /^(新建键|删除此键)$/,
  incomplete: '这里的键可能不全',
  noneYet: '还没有复制到符合条件的键。',
  unknown: '无法确定键的最新状态',
  full: 'program 的键值存储拒绝写入。',
}

const pages = new Pages()
const cluster = new Cluster()

afterEach(async () => {
  await pages.closeAll()
  await cluster.stop()
})
afterAll(() => pages.stop())

async function withKey(): Promise<Agent> {
  const holder = cluster.add(await Agent.start('holder'))
  await holder.call('kv/k', { method: 'PUT', body: 'real' })
  return holder
}

const locales = variants(['en', english], ['zh', chinese])

describe.each(locales)('the dashboard (%s)', (locale, words) => {
  it('says that an agent without a data directory refuses writes, and offers none', async () => {
    const env = { HEARSAY_IN_MEMORY: undefined }
    const reader = await startAgent(['--join', (await withKey()).gossip], { env })
    onTestFinished(() => reader.kill())
    const page = await pages.open(`${reader.url}/#/keys/k`, { locale })
    await page.getByText(words.readOnly).waitFor()
    expect(await page.locator('textarea').isEditable()).toBe(false)
    expect(await page.getByRole('button', { name: words.writing, disabled: true }).count()).toBe(2)
    expect(await violations(page)).toEqual([])
    await picture(page, `read-only-${locale}`)
  })

  it('names a program whose embedded store is full', async () => {
    const holder = await withKey()
    await holder.call('kv/large', { method: 'PUT', body: 'x'.repeat(70_000) })
    const file = join(import.meta.dirname, 'small-store.mjs')
    const program = new Process([process.execPath, file, holder.gossip])
    onTestFinished(() => program.kill())
    const page = await pages.open(`${holder.url}/#/now`, { locale })
    await expect.poll(() => page.locator('.verdict h1').innerText()).toBe(words.full)
    await picture(page, `embedded-${locale}`)
  })

  it('reports no key as absent while the copy is incomplete, and recovers', async () => {
    const holder = await withKey()
    const patient = ['--set', 'suspicionMultiplier=1000']
    // A newcomer is not told of a suspected member, so the seed must not probe the stopped holder.
    const noProbes = ['--set', 'probeIntervalMs=600000']
    const seed = cluster.add(await Agent.start('seed', '--kv', 'none', ...noProbes))
    const body = JSON.stringify({ addresses: [holder.gossip] })
    await seed.call('join', { method: 'POST', body })
    holder.signal('SIGSTOP')
    const late = cluster.add(await Agent.start('late', '--join', seed.gossip, ...patient))
    expect((await late.call('kv')).status).toBe(503)
    const page = await pages.open(`${late.url}/#/keys`, { locale })
    await page.getByText(words.incomplete).waitFor()
    expect(await page.locator('.empty-title').innerText()).toBe(words.noneYet)
    await late.call('kv/own', { method: 'PUT', body: 'x' })
    await row(page, 'own').waitFor()
    await visit(page, 'keys/k')
    expect(await page.locator('.details [role=alert]').innerText()).toContain(words.unknown)
    await picture(page, `incomplete-${locale}`)
    holder.signal('SIGCONT')
    await expect.poll(() => page.locator('textarea').inputValue()).toBe('real')
    await expect.poll(() => page.locator('.banner').count()).toBe(0)
  })
})
