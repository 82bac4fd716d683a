import { join } from 'node:path'
import { chromium } from 'playwright-core'
import { expect, it } from 'vitest'
import { findChromium } from '../../../packages/dashboard/browser/chromium.mjs'
import { defer, installDebian, Process, root } from '../../support/index.ts'

const WORDS = 60
const whole = (by) => `${by} says: ${Array.from({ length: WORDS }, (_, n) => n + 1).join(' ')}`

it('the rooms example keeps its chat and streamed answer through a reload and a deploy, and reports a crash', async () => {
  const executablePath = findChromium() ?? (await installDebian('chromium'))
  const example = new Process([process.execPath, join(root, 'scripts/example.mjs'), 'rooms'], {
    env: { WORDS: String(WORDS), WORD_MS: '150' },
  })
  defer(() => example.stop())
  const [url] = /http:\S+/.exec(await example.printed('Open http')) ?? ['']
  const browser = await chromium.launch({ executablePath })
  defer(() => browser.close())
  const [page, other] = [await browser.newPage(), await browser.newPage()]
  const errors = []
  for (const each of [page, other]) {
    each.on('pageerror', (error) => errors.push(error))
    await each.goto(url)
    await expect.poll(() => each.textContent('#home')).toMatch(/^web-/)
  }
  const text = (selector) => () => page.textContent(selector)
  const messages = (of) => () => of.locator('#messages li').allTextContents()
  const sent = []
  const say = async (message) => {
    await page.fill('#text', message)
    await page.press('#text', 'Enter')
    sent.push(message)
    for (const each of [page, other]) await expect.poll(messages(each)).toEqual(sent)
  }
  const generate = async () => {
    await page.click('#generate')
    await expect.poll(text('#status')).toBe('generating')
    await expect.poll(text('#answer')).toContain(' 1 2')
    return (await page.textContent('#answer')).split(' ')[0]
  }
  const command = (line) => {
    example.writeLine(line)
    return example.printed(`After "${line}"`)
  }

  await say('<b>hello</b>')
  const author = await generate()
  await page.reload()
  const deploy = { isOver: false }
  const deploying = command('deploy').finally(() => (deploy.isOver = true))
  while (!deploy.isOver && sent.length < 200) await say(`move ${sent.length}`)
  expect(await deploying).toContain('web-4, web-5, web-6')
  for (const each of [page, other]) {
    await expect.poll(() => each.textContent('#status')).toBe('done')
    expect(await each.textContent('#answer')).toBe(whole(author))
  }
  await page.reload()
  await expect.poll(text('#answer')).toBe(whole(author))
  await expect.poll(messages(page)).toEqual(sent)

  await generate()
  await other.click('#stop')
  await expect.poll(text('#status')).toBe('stopped')

  const producer = await generate()
  await command(`kill ${producer}`)
  await expect.poll(text('#status')).toBe('broke off')
  expect(whole(producer)).toContain(await page.textContent('#answer'))

  await page.reload()
  await expect.poll(text('#home')).toMatch(/^web-/)
  const home = await page.textContent('#home')
  await say('just before the crash')
  await command(`kill ${home}`)
  await expect.poll(text('#home')).not.toBe(home)
  expect(await messages(page)()).toEqual(sent)
  expect(errors).toEqual([])
})
