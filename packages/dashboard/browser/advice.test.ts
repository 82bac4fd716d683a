import { afterAll, afterEach, describe, expect, it, onTestFinished } from 'vitest'
import { hearsayOf } from '../../../test/support/agent.ts'
import { Process } from '../../../test/support/process.ts'
import { Agent, Cluster } from './agent.ts'
import { Pages, picture, violations, visit } from './pages.ts'

const pages = new Pages()
const cluster = new Cluster()

afterEach(async () => {
  await pages.closeAll()
  await cluster.stop()
})
afterAll(() => pages.stop())

describe('in Chinese,', () => {
  it('a wrong key has its cause, its sender and advice, in the verdict and in the warning', async () => {
    const key = (byte: number) => ['--key', Buffer.alloc(32, byte).toString('base64')]
    const [agent] = (await cluster.start(['node-1', 'node-2'], ...key(1))) as [Agent]
    cluster.add(await Agent.start('stranger', '--join', agent.gossip, ...key(2)))
    const page = await pages.open(`${agent.url}/#/now`, { locale: 'zh' })
    await expect
      .poll(() => page.locator('h1').innerText())
      .toBe('127.0.0.1 上的某个进程使用了不同的 gossip 密钥。')
    expect(await page.locator('.verdict').innerText()).not.toMatch(/Give both|we do not have/)
    expect(await violations(page)).toEqual([])
    await page.getByText('英文原文').click()
    await page.getByText('Give both the same key').waitFor()
    await picture(page, 'wrong-key-zh')
    await visit(page, 'events')
    await page
      .getByText(/未知的 gossip 密钥（涉及 127\.0\.0\.1）。请给双方配置相同的/)
      .first()
      .waitFor()
    await picture(page, 'warning-zh')
  })
})

describe('the demo', () => {
  it('shows a command that starts a killed agent again, as its terminal does', async () => {
    const env = { npm_command: undefined }
    const demo = new Process([...hearsayOf(), 'cluster', '--open', 'never', '-o', 'ndjson'], {
      env,
    })
    onTestFinished(() => demo.kill())
    const { agents, http } = await demo.event({ event: 'ready' })
    await demo.event({ event: 'heard' })
    const page = await pages.open(`http://${String(http)}/#/now`)
    await page.getByText('All 3 members are reachable.').waitFor()
    const [, , victim] = agents as readonly { readonly pid: number }[]
    process.kill(victim.pid, 'SIGKILL')
    const command = await page
      .locator('li', { hasText: 'Start it again.' })
      .locator('.command span')
      .innerText()
    expect((await demo.event({ event: 'exited' }))['restart']).toBe(command)
    await picture(page, 'demo-en')
    const again = new Process([...hearsayOf(), ...command.split(' ').slice(1)])
    onTestFinished(() => again.kill())
    await page.getByText('All 3 members are reachable.').waitFor()
  })
})
