// @module-tag slow
// @module-tag all-only
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { agent } from '../../packages/agent/test/process/hearsay.ts'
import { temporaryDirectory } from '../../packages/kv/test/storage/contents.ts'
import { programsIn } from '../../scripts/check/documents.mjs'

const page = readFileSync(join(import.meta.dirname, '../../docs/guides/from-redis.md'), 'utf8')

/** Loads the page's client. It reaches a real agent through a relay that can end its connections. */
async function clientOfPage() {
  const { http } = await agent('--token', 'sesame').event('ready')
  const sockets = []
  const relay = createServer((socket) => {
    const onward = connect(Number(http.split(':')[1]), '127.0.0.1')
    for (const each of [socket, onward]) sockets.push(each.on('error', () => {}))
    socket.pipe(onward).pipe(socket)
  }).listen(0, '127.0.0.1')
  await once(relay, 'listening')
  const cut = () => {
    for (const socket of sockets.splice(0)) socket.destroy()
  }
  onTestFinished(() => {
    relay.close()
    cut()
    vi.unstubAllEnvs()
  })
  vi.stubEnv('AGENT_URL', `http://127.0.0.1:${relay.address().port}`)
  vi.stubEnv('HEARSAY_TOKEN', 'sesame')
  const file = join(temporaryDirectory(), 'client.mjs')
  writeFileSync(file, programsIn(page)[0].code)
  const direct = (method, key, body?) =>
    fetch(`http://${http}/v1/kv/${key}`, {
      method,
      body,
      headers: { authorization: 'Bearer sesame' },
    })
  return { ...(await import(file)), cut, direct }
}

describe('The client in "From Redis, etcd or Consul"', () => {
  it('loses none of several simultaneous updates of a new key', async () => {
    const { read, update } = await clientOfPage()
    const increment = () => update('hits/a b?', (value = '0') => String(Number(value) + 1))
    await Promise.all(Array.from({ length: 8 }, increment))
    expect((await read('hits/a b?')).value).toBe('8')
  })

  it('watches the keys as the page shows, and misses no change while it reconnects', async () => {
    const { cut, direct, watch } = await clientOfPage()
    const [reset, put, deletion] = /^```json\n(.*?)\n```/ms
      .exec(page)[1]
      .split('\n')
      .map(JSON.parse)
    const anyWrite = { version: expect.any(String), origin: expect.any(String) }
    await direct('PUT', put.key, put.value.text)
    const changes = watch('config/')
    const next = async () => (await changes.next()).value
    expect([await next(), await next()]).toEqual([reset, { ...put, ...anyWrite }])
    cut()
    await direct('DELETE', put.key)
    expect(await next()).toEqual({ ...deletion, ...anyWrite })
    await changes.return()
  })
})
