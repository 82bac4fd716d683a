import { once } from 'node:events'
import { get, request } from 'node:http'
import { connect as connectHttp2 } from 'node:http2'
import { connect } from 'node:net'
import { join } from 'node:path'
import { buffer, text } from 'node:stream/consumers'
import { connect as connectTls } from 'node:tls'
import { expect, it } from 'vitest'
import { defer, Process, until } from '../../support/index.ts'
import { isListening } from './pages.ts'

/** TLS with a pre-shared key, which needs no certificate. */
const tlsOptions = { ciphers: 'PSK+HIGH', maxVersion: 'TLSv1.2' } as const

async function start(setup = {}) {
  const env = { SETUP: JSON.stringify({ tlsOptions, ...setup }) }
  const program = join(import.meta.dirname, 'fixtures/servers.mjs')
  const child = new Process([process.execPath, program], { env })
  const { ports } = await child.event((event) => 'ports' in event)
  return {
    child,
    ports,
    url: `http://127.0.0.1:${ports.http}`,
    steps: () => child.events.flatMap(({ step }) => step ?? []),
    untilClosed: () => until('the server closes', async () => !(await isListening(ports.http))),
  }
}

const ending = (reading: Promise<string>) => reading.catch(() => 'broken off')

it('the shutdown finishes running requests, then disconnects every kind of client, and then leaves the cluster', async () => {
  const { child, ports, url, steps, untilClosed } = await start()
  const upgrading = request(url, { headers: { connection: 'upgrade', upgrade: 'websocket' } }).end()
  const [, upgraded] = await once(upgrading, 'upgrade')
  const pskCallback = () => ({ psk: Buffer.alloc(16), identity: 'test' })
  const secure = { ...tlsOptions, pskCallback, checkServerIdentity: () => undefined }
  // This client never closes its side.
  const tcp = connect({ port: ports.tcp, host: '127.0.0.1', allowHalfOpen: true })
  const sockets = [upgraded, tcp, connectTls(ports.tls, '127.0.0.1', secure)]
  await Promise.all(sockets.map((socket) => once(socket, 'data')))
  const session = connectHttp2(`http://127.0.0.1:${ports.http2}`)
  defer(() => [...sockets, session].map((each) => each.destroy()))
  const subscriptions = [
    ending((await fetch(`${url}/events`)).text()),
    ending(text(session.request({ ':path': '/events' }))),
  ]
  const running = [
    fetch(`${url}/slow`).then((response) => response.text()),
    (await fetch(`${url}/chat`, { method: 'POST' })).text(),
    text(session.request({ ':path': '/slow' })),
  ]
  // The server has ended this response, but cannot finish sending it until the client reads.
  const [large] = await once(get(`${url}/large`), 'response')
  await until('the requests begin', () => steps().length === 3)

  child.signal('SIGTERM')
  await untilClosed()
  expect(steps().slice(3)).toEqual(['unready'])
  child.writeLine('finish')
  expect(await Promise.all(running)).toEqual(['finished', ':\nfinished', 'finished'])
  expect((await buffer(large)).length).toBe(32 << 20)
  expect(await Promise.all(subscriptions)).toEqual(['broken off', 'broken off'])
  expect(await child.ended).toBe(0)
  expect(steps().slice(4, 7).sort()).toEqual(['tcp closed', 'tls closed', 'upgrade closed'])
  expect(steps().slice(7)).toEqual(['beforeLeave', 'afterLeave ERR_CLOSED'])
  expect(child.output).not.toMatch(/cuts off|failed|Error/)
})

it('during delayMs, a process reports that it is not ready but keeps serving requests, and a second signal ends it', async () => {
  const { child, url } = await start({ delayMs: 600_000 })
  child.signal('SIGTERM')
  await child.event({ step: 'unready' })
  const ready = await fetch(`${url}/ready`)
  expect([await ready.text(), ready.headers.get('connection')]).toEqual(['false', 'close'])
  expect(await (await fetch(`${url}/claim`)).text()).toBe('true')
  await until('a later signal ends it', () => child.child.kill('SIGTERM') === false)
  expect(await child.ended).toBe(143)
})

it('shutDownOnSignal treats two simultaneous signals as one, and works despite signals: false', async () => {
  const { child, steps } = await start({ options: { signals: false } })
  child.signal('SIGSTOP')
  child.signal('SIGINT')
  child.signal('SIGHUP')
  child.signal('SIGCONT')
  expect([0, 129]).toContain(await child.ended)
  expect(steps()).toEqual(['unready', 'beforeLeave', 'afterLeave ERR_CLOSED'])
})

it('the shutdown reports which request and which hook exceeded drainTimeoutMs, and still leaves the cluster', async () => {
  const { child, url, steps } = await start({ hook: 'hangs', options: { drainTimeoutMs: 1_000 } })
  const slow = ending(fetch(`${url}/slow?token=secret`).then((response) => response.text()))
  await child.event({ step: 'began /slow' })
  expect(await child.stop()).toBe(1)
  expect(await slow).toBe('broken off')
  expect(child.output).toContain('cuts off requests that are still running: "GET /slow".')
  expect(child.output).toContain('no longer waits for beforeLeave')
  expect(steps().at(-1)).toBe('afterLeave ERR_CLOSED')
})

it('the shutdown reports a hook that throws, continues, and exits with 1', async () => {
  const { child, steps } = await start({ hook: 'throws' })
  expect(await child.stop()).toBe(1)
  expect(child.output).toContain('The queue is broken.')
  expect(steps().at(-1)).toBe('afterLeave ERR_CLOSED')
})

it('the shutdown completes with a single warning when a timer keeps publishing on two topics after the process has left the cluster', async () => {
  const { child, steps } = await start({ hook: 'publishes' })
  expect(await child.stop()).toBe(0)
  expect(child.output.match(/nothing can be published.*/g)).toEqual([
    expect.stringContaining('"ticks". In `beforeLeave`, await the handler or stop the timer'),
  ])
  expect(steps().at(-1)).toBe('afterLeave ERR_CLOSED')
})
