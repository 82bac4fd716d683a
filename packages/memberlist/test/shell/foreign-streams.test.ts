import { createServer } from 'node:http'
import { connect } from 'node:net'
import { describe, expect, it, onTestFinished } from 'vitest'
import { ignoreStalls } from '../../../../test/support/stalls.ts'
import { Memberlist } from '../../src/index.ts'
import { failure } from './errors.ts'

ignoreStalls()

const host = '127.0.0.1'

async function start(options) {
  const list = await Memberlist.create({ name: 'a', bind: { host, port: 0 }, ...options })
  onTestFinished(() => list.shutdown())
  const warnings = []
  list.on('warning', (warning) => warnings.push(warning))
  return { list, warnings }
}

function scrape({ port }) {
  return new Promise((resolve) => {
    const socket = connect({ host, port }, () => socket.end('GET /metrics HTTP/1.1\r\n\r\n'))
    socket
      .on('error', () => undefined)
      .on('close', resolve)
      .resume()
  })
}

describe.each([
  ['a key', { secretKey: new Uint8Array(16).fill(7) }],
  ['a label', { label: 'blue' }],
  ['neither a key nor a label', {}],
])('a member with %s', (_, options) => {
  it('warns once that an HTTP client on its gossip port is not a member', async () => {
    const { list, warnings } = await start(options)
    await scrape(list.bound)
    await scrape(list.bound)
    expect(list.stats().rejected['unknown-type']).toBe(2)
    expect(warnings).toMatchObject([
      { code: 'unknown-type', text: expect.stringMatching(/not a member.*wrong port/) },
    ])
  })

  it('suggests that the port is wrong when an HTTP server answers its join', async () => {
    const server = createServer()
    await new Promise((resolve) => server.listen(0, host, resolve))
    onTestFinished(() => void server.close())
    const { list, warnings } = await start(options)
    const joining = list.join([`${host}:${server.address().port}`], { retry: false })
    const { message } = await failure('ERR_JOIN', joining)
    expect(message).toMatch(/is not a member.*The port may be wrong/)
    expect(warnings).toEqual([])
  })
})
