import { joinCluster } from 'hearsay'
import { chromium } from 'playwright-core'
import { expect, it, vi } from 'vitest'
import { createApp } from '../../../examples/production/src/app.ts'
import { openChat } from '../../../examples/production/src/chat.ts'
import { Sessions } from '../../../examples/production/src/sessions.ts'
import { findChromium } from '../../../packages/dashboard/browser/chromium.mjs'
import { defer, installDebian } from '../../support/index.ts'

it("the production example's page keeps a user logged in through a reload, until the session ends", async () => {
  const cluster = await joinCluster({ logger: false, thread: false })
  defer(() => cluster.leave())
  const sessions = new Sessions('a secret for tests')
  const app = await createApp({
    cluster,
    sessions,
    accounts: { addUser: () => Promise.resolve(true) },
  })
  openChat(app.server, cluster, sessions)
  defer(() => app.close())
  const executablePath = findChromium() ?? (await installDebian('chromium'))
  const browser = await chromium.launch({ executablePath })
  defer(() => browser.close())
  const page = await browser.newPage()
  page.setDefaultTimeout(90_000)
  await page.goto(await app.listen({ host: '127.0.0.1', port: 0 }))
  await page.fill('[name=name]', '小明')
  await page.fill('[name=password]', 'long enough')
  await page.click('text=Sign up')
  await page.waitForSelector('text=Online: 小明')

  await page.reload()
  await page.fill('[name=text]', 'still here')
  await page.keyboard.press('Enter')
  expect(await page.textContent('.mine span')).toBe('still here')

  vi.spyOn(sessions, 'userOf').mockReturnValue(undefined)
  await page.reload()
  await page.waitForSelector('text=Your session has ended')
  expect(await page.isVisible('#login')).toBe(true)
  expect(await page.evaluate('sessionStorage.length')).toBe(0)
})
