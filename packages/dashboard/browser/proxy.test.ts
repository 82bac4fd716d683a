import { once } from 'node:events'
import { createServer, request } from 'node:http'
import type { AddressInfo } from 'node:net'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { Agent } from './agent.ts'
import { Pages, row } from './pages.ts'

const pages = new Pages()
let agent: Agent
let url: string

const proxy = createServer((incoming, outgoing) => {
  const { headers, method, url: path = '' } = incoming
  if (!path.startsWith('/hearsay')) return void outgoing.writeHead(404).end()
  const onward = request(agent.url + path.slice('/hearsay'.length), { headers, method }, (answer) =>
    answer.pipe(outgoing.writeHead(answer.statusCode ?? 502, answer.headers)),
  )
  incoming.pipe(onward.on('error', () => outgoing.destroy()))
})

beforeAll(async () => {
  agent = await Agent.start('hidden')
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  url = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}/hearsay`
})
afterEach(() => pages.closeAll())
afterAll(async () => {
  await pages.stop()
  await agent.kill()
  proxy.close().closeAllConnections()
})

describe('Under a path of a proxy, the page', () => {
  it('says to add the slash if the address has none', async () => {
    const page = await pages.open(url)
    expect(await page.locator('body').innerText()).toMatch(
      /end the address with a slash.*加上斜杠/s,
    )
  })

  it('loads without that note if the address ends with a slash', async () => {
    const page = await pages.open(`${url}/#/members`)
    await row(page, 'hidden').waitFor()
    expect(await page.locator('body').innerText()).not.toContain('slash')
  })
})
