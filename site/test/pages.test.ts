import { createReadStream, existsSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { extname, join } from 'node:path'
import type { Page } from 'playwright-core'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { Pages, violations } from '../../packages/dashboard/browser/pages.ts'
import { IS_ALL } from '../../test/support/variants.ts'

const site = join(import.meta.dirname, '../dist')
const types: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript',
  '.css': 'text/css',
}

// A page that asks for anything but itself fails the test: see `Pages`.
const pages = new Pages()
let server: Server
let origin = ''

beforeAll(async () => {
  server = createServer((request, response) => {
    const file = join(site, decodeURIComponent(new URL(request.url ?? '', 'http://here').pathname))
    if (!existsSync(file)) {
      response.writeHead(404).end()
      return
    }
    response.setHeader('content-type', types[extname(file)] ?? 'application/octet-stream')
    createReadStream(file).pipe(response)
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
})
afterEach(() => pages.closeAll())
afterAll(async () => {
  await pages.stop()
  server.close()
})

const says = (page: Page, text: RegExp) =>
  expect.poll(() => page.locator('.caption').textContent()).toMatch(text)

describe('The demo cluster on the home page', () => {
  it('detects that a process was killed, and that it has restarted', async () => {
    const page = await pages.open(`${origin}/index.html`)
    await page.locator('.cluster.ready').waitFor()
    await page.getByRole('button', { name: 'Kill web-3' }).click()
    await says(page, /^web.3 is dead, and nobody knows it yet/)
    await says(page, /^\d of 7 suspect web.3/)
    await says(page, /^All others know: web.3 failed/)
    expect(await page.locator('.lines').textContent()).toMatch(/web-\d suspects web-3/)
    await page.getByRole('button', { name: 'Start web-3 again' }).click()
    await says(page, /^web.3 is back/)
  })

  it('works by keyboard, with reduced motion and in Chinese', async () => {
    const page = await pages.open(`${origin}/zh/index.html`, { reducedMotion: 'reduce' })
    await page.locator('.cluster.ready').waitFor()
    await page.getByRole('button', { name: '让 web-5 崩溃' }).focus()
    await page.keyboard.press('Enter')
    await says(page, /^其他进程都知道 web.5 故障了/)
  })

  it('splits in two when the network is cut, and merges when it is repaired', async () => {
    const page = await pages.open(`${origin}/index.html`)
    await page.locator('.cluster.ready').waitFor()
    await page.getByRole('button', { name: 'Cut the network in two' }).click()
    await says(page, /^Each side goes on by itself/)
    await page.getByRole('button', { name: 'Repair the network' }).click()
    await says(page, /^One cluster again/)
  })
})

it.each([
  ['English', ''],
  ['Chinese', 'zh/'],
])(
  'In %s, the first link on the home page, in the top bar and in the sidebar leads to the membership library',
  async (_, folder) => {
    const page = await pages.open(`${origin}/${folder}index.html`)
    const firstLink = (part: string) => page.locator(`${part} a`).first()
    const library = `/${folder}packages/memberlist.html`
    expect(await firstLink('.VPNavBarMenu').getAttribute('href')).toBe(library)
    await firstLink('.promise p').click()
    await page.waitForURL(origin + library)
    expect(await firstLink('.VPSidebar').getAttribute('href')).toBe(library)
  },
)

it.each([
  ['index', 'limit requests', 'Limit requests'],
  ['zh/index', '限流', '限流'],
  ['index', 'distributed lock', 'Run it once'],
  ['zh/index', '分布式锁', '只运行一次'],
])(
  'The search box on the page %s finds the expected page for "%s" among its first three results',
  async (name, words, title) => {
    const page = await pages.open(`${origin}/${name}.html`)
    await page.locator('#local-search button').first().click()
    await page.locator('.VPLocalSearchBox input').fill(words)
    const results = page.locator('.VPLocalSearchBox .result')
    await expect
      .poll(async () => (await results.allInnerTexts()).slice(0, 3).join())
      .toContain(title)
  },
)

describe.each(['light', 'dark'] as const)('In the %s theme', (colorScheme) => {
  const shown = [
    'index',
    'zh/index',
    'guides/start',
    'zh/guides/topics',
    'zh/operations/tuning',
    'internals/failure-detection',
    'api/hearsay',
  ]
  // A theme changes only colours, and the first three pages have nearly all of them.
  it.each(IS_ALL || colorScheme === 'light' ? shown : shown.slice(0, 3))(
    'the page %s fits a phone screen, and has no accessibility violations',
    async (name) => {
      const viewport = { width: 390, height: 844 }
      const page = await pages.open(`${origin}/${name}.html`, { colorScheme, viewport })
      await page.getByRole('heading', { level: 1 }).waitFor()
      expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBeLessThanOrEqual(
        390,
      )
      expect(await violations(page)).toEqual([])
    },
  )
})
