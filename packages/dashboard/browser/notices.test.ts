import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { Cluster } from './agent.ts'
import { Pages, violations, visit } from './pages.ts'

const pages = new Pages()
const cluster = new Cluster()

beforeAll(() => cluster.start(['lonely'], '--join', '127.0.0.1:1'))
afterEach(() => pages.closeAll())
afterAll(async () => {
  await pages.stop()
  await cluster.stop()
})

describe('when an agent reaches none of its join addresses,', () => {
  it.each([
    ['en', 'lonely has reached none of the join addresses.', 'start the others'],
    ['zh-CN', 'lonely 没有连上任何一个加入地址。', '请启动其他成员'],
  ])(
    'the dashboard shows a notice and a remedy in the language %s',
    async (locale, title, remedy) => {
      const page = await pages.open(`${cluster.agents[0]?.url}/#/now`, { locale })
      await expect.poll(() => page.locator('.verdict.doubted h1').innerText()).toBe(title)
      expect(await page.locator('.because').innerText()).toContain('127.0.0.1:1')
      expect(await page.locator('.side').innerText()).toContain(remedy)
      expect(await violations(page)).toEqual([])
      await visit(page, 'members')
      expect(await page.locator('.verdict-line.doubted').innerText()).toContain(title)
    },
  )
})
