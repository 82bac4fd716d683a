import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { Agent, Cluster } from './agent.ts'
import { Pages, row, violations, visit } from './pages.ts'

const pages = new Pages()
const cluster = new Cluster()
const token = 'a-token-that-nobody-guesses'

beforeAll(() => cluster.start(['node-1', 'node-2']))
afterEach(() => pages.closeAll())
afterAll(async () => {
  await pages.stop()
  await cluster.stop()
})

const first = (): Agent => {
  const [agent] = cluster.agents
  if (agent === undefined) throw new Error('No agent.')
  return agent
}

describe('the dashboard of an agent that requires a token', () => {
  it('shows no data until the right token is entered, and remembers the token when the tab is reloaded', async () => {
    const agent = cluster.add(await Agent.start('guarded', '--token', token))
    const page = await pages.open(agent.url)
    await page.getByText('This agent requires a token').waitFor()
    expect(await page.locator('nav').count()).toBe(0)
    expect(await violations(page)).toEqual([])
    await page.getByLabel('Token').fill('a wrong one')
    await page.keyboard.press('Enter')
    await page.getByText('The agent rejected this token.').waitFor()
    expect(await violations(page)).toEqual([])
    await page.getByLabel('Token').fill(token)
    await page.keyboard.press('Enter')
    await row(page, 'guarded').waitFor()
    expect(await page.evaluate(() => JSON.stringify(localStorage))).not.toContain(token)
    await page.reload()
    await row(page, 'guarded').waitFor()
    await page.getByRole('button', { name: 'Settings and help' }).click()
    await page.getByRole('button', { name: 'Sign out' }).click()
    await page.getByText('This agent requires a token').waitFor()
  })

  it('cannot be locked by a letter outside ASCII in the token, at the agent or in the form', async () => {
    const odd = `${token}-令牌`
    await expect(Agent.start('odd', '--token', odd)).rejects.toThrow('printable ASCII')
    const page = await pages.open(cluster.add(await Agent.start('guarded', '--token', token)).url)
    await page.getByLabel('Token').fill(odd)
    await page.keyboard.press('Enter')
    await page.getByText('The agent rejected this token.').waitFor()
    await page.getByLabel('Token').fill(token)
    await page.keyboard.press('Enter')
    await row(page, 'guarded').waitFor()
  })
})

describe('the dashboard', () => {
  it('greys out the last known data and shows its timestamp while the agent is down', async () => {
    const agent = first()
    const page = await pages.open(agent.url)
    await row(page, 'node-2').waitFor()
    await agent.kill()
    await page.getByText('The agent is not responding.').first().waitFor()
    const banner = page.locator('main > .banner')
    await expect.poll(() => banner.innerText()).toMatch(/This data is from \d\d:\d\d:\d\d/)
    await expect.poll(() => banner.innerText()).toMatch(/Next attempt in \d+ s|Trying now/)
    expect(await page.locator('main').getAttribute('data-stale')).toBe('')
    expect(await row(page, 'node-2').count()).toBe(1)
    expect(await page.locator('[data-live=urgent]').innerText()).toBe(
      'The agent is not responding.',
    )
    expect(await violations(page)).toEqual([])
    cluster.add(await agent.restart())
    await page.getByText('Connected', { exact: true }).first().waitFor()
    await expect.poll(() => page.locator('main').getAttribute('data-stale')).toBe(null)
  })

  it('detects a frozen agent although its connections stay open', async () => {
    const agent = cluster.add(await Agent.start('still'))
    const page = await pages.open(agent.url)
    await row(page, 'still').waitFor()
    agent.signal('SIGSTOP')
    await page.getByText('The agent is not responding.').first().waitFor()
    agent.signal('SIGCONT')
    await page.getByText('Connected', { exact: true }).first().waitFor()
  })

  it('disconnects from the agent when its tab has been hidden for a minute, and reconnects when the tab is visible again', async () => {
    const page = await pages.open(first().url)
    await row(page, 'node-2').waitFor()
    await page.clock.install()
    const see = (isSeen: boolean) =>
      page.evaluate((hidden) => {
        Object.defineProperty(document, 'hidden', { configurable: true, get: () => hidden })
        document.dispatchEvent(new Event('visibilitychange'))
      }, !isSeen)
    await see(false)
    await page.clock.fastForward(61_000)
    await page.getByText('Not connected').waitFor()
    await see(true)
    await page.getByText('Connected', { exact: true }).first().waitFor()
  })

  it('disconnects a hidden tab from the agent as soon as another tab connects', async () => {
    const page = await pages.open(first().url)
    await row(page, 'node-2').waitFor()
    await page.evaluate(() => void Object.defineProperty(document, 'hidden', { value: true }))
    const other = await page.context().newPage()
    await other.goto(page.url())
    await page.getByText('Not connected').waitFor()
    await row(other, 'node-2').waitFor()
  })

  it('says that no data has been read if the API is unreachable when the page loads', async () => {
    const agent = cluster.add(await Agent.start('mute'))
    const page = await pages.open(agent.url)
    await row(page, 'mute').waitFor()
    await page.route('**/v1/**', (route) => route.abort())
    await page.reload()
    await page.getByText('No data has been loaded yet').waitFor()
    expect(await violations(page)).toEqual([])
  })
})

describe('the Actions view', () => {
  it('asks for confirmation before it joins other members, and shows the reason if the join fails', async () => {
    const agent = cluster.add(await Agent.start('lonely'))
    const page = await pages.open(agent.url)
    await page.getByText('This is the only member.').waitFor()
    await page.getByRole('link', { name: 'Join members' }).click()
    await page.getByRole('button', { name: /^Join members/ }).click()
    const dialog = page.getByRole('dialog')
    await dialog.getByLabel('Addresses').fill('127.0.0.1:1')
    await dialog.getByRole('button', { name: 'Join members' }).click()
    await expect.poll(() => dialog.innerText()).toContain('ERR_JOIN')
    expect(await violations(page)).toEqual([])
    await dialog.getByLabel('Addresses').fill(first().gossip)
    await dialog.getByRole('button', { name: 'Join members' }).click()
    await expect.poll(() => dialog.count()).toBe(0)
    await visit(page, 'members')
    await expect.poll(() => page.locator('tbody tr').count()).toBeGreaterThan(1)
  })

  it("sets the member's metadata", async () => {
    const page = await pages.open(`${first().url}/#/actions`)
    await page.getByRole('button', { name: /^Set the metadata/ }).click()
    const dialog = page.getByRole('dialog')
    await dialog.getByLabel('Metadata').fill('role=cache')
    await dialog.getByRole('button', { name: 'Set the metadata' }).click()
    await expect.poll(() => dialog.count()).toBe(0)
    const self = (await (await first().call('self')).json()) as { meta: unknown }
    expect(self.meta).toEqual({ text: 'role=cache' })
  })

  it('rotates the gossip key in three steps, each with a confirmation', async () => {
    const key = Buffer.alloc(32, 7).toString('base64')
    const agent = cluster.add(await Agent.start('sealed', '--key', key))
    const page = await pages.open(`${agent.url}/#/actions`)
    await page.getByRole('button', { name: /^Add a key/ }).click()
    const dialog = page.getByRole('dialog')
    await dialog.getByRole('button', { name: 'Generate a key' }).click()
    await dialog.getByRole('button', { name: 'Add a key' }).click()
    await expect.poll(() => page.locator('.key-list li').count()).toBe(2)
    expect(await violations(page)).toEqual([])
    await page.getByRole('button', { name: /^Use this key/ }).click()
    await dialog.getByLabel('Every member has this key.').check()
    await dialog.getByRole('button', { name: 'Use this key' }).click()
    await expect.poll(() => dialog.count()).toBe(0)
    await page.getByRole('button', { name: /^Remove this key/ }).click()
    await dialog.getByLabel('No member encrypts with this key.').check()
    await dialog.getByRole('button', { name: 'Remove this key' }).click()
    await expect.poll(() => page.locator('.key-list li').count()).toBe(1)
  })

  it('saves binary metadata as bytes, not as the digits that show it', async () => {
    const agent = cluster.add(await Agent.start('binary'))
    await agent.call('self/meta', { method: 'PUT', body: Uint8Array.of(0xff, 1) })
    const page = await pages.open(`${agent.url}/#/actions`)
    await page.getByRole('button', { name: /^Set the metadata/ }).click()
    await page.getByRole('dialog').getByLabel('Metadata').fill('0xff02')
    await page.getByRole('dialog').getByRole('button', { name: 'Set the metadata' }).click()
    await expect.poll(async () => (await agent.call('members')).text()).toContain('"base64":"/wI="')
  })

  it("leaves the cluster only after the user has typed the member's name to confirm", async () => {
    const agent = cluster.add(await Agent.start('leaver', '--join', first().gossip))
    const page = await pages.open(`${agent.url}/#/actions`)
    await page.getByRole('button', { name: /^Leave the cluster/ }).click()
    const dialog = page.getByRole('dialog')
    await dialog.getByRole('textbox').fill('somebody')
    await dialog.getByRole('button', { name: 'Leave the cluster' }).click()
    expect(await dialog.count()).toBe(1)
    await dialog.getByRole('textbox').fill('leaver')
    await dialog.getByRole('button', { name: 'Leave the cluster' }).click()
    await expect
      .poll(async () => ((await (await first().call('members/leaver')).json()) as Named).state)
      .toBe('left')
  })
})

interface Named {
  readonly state: string
}
