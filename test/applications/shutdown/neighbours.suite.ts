import { once } from 'node:events'
import { get, request } from 'node:http'
import { connect as connectHttp2 } from 'node:http2'
import { text } from 'node:stream/consumers'
import { io } from 'socket.io-client'
import { describe, expect, it } from 'vitest'
import { defer, Process, until } from '../../support/index.ts'
import { slowIt } from '../../support/variants.ts'
import { program, start } from './neighbours.ts'
import { blockOf, projectOf, startReplica } from './pages.ts'

describe('another listener for the shutdown signal', () => {
  it('is named in a warning if it exits the process during a request', async () => {
    const { child, url } = await start({ listener: 'exits' })
    const answer = fetch(`${url}/slow`).catch(() => 'failed')
    await child.event({ step: 'began' })
    await child.stop()
    expect(await answer).toBe('failed')
    expect(child.output).toMatch(/cuts off the requests "GET \/slow".*another listener for SIGTERM/)
  })

  it("can finish its work after hearsay's shutdown hooks have run, and causes no warning", async () => {
    const { child, release, steps } = await start({ listener: 'flushes' })
    child.signal('SIGTERM')
    await child.event({ step: 'afterLeave' })
    release()
    expect(await child.ended).toBe(0)
    expect(steps().slice(-2)).toEqual(['flushed', 'out of work'])
    expect(child.output).not.toContain('listener')
  })

  it('can raise the signal again without cutting off a request', async () => {
    const { child, url, release } = await start({ listener: 'raises', lingers: true })
    const answer = fetch(url).then((response) => response.text())
    await child.event({ step: 'began' })
    child.signal('SIGTERM')
    await child.event({ step: 'raised' })
    release()
    expect([await answer, await child.ended]).toEqual(['finished', 0])
    expect(child.output).not.toContain('listener')
  })

  slowIt('cannot keep the process running forever', async () => {
    const { child } = await start({ listener: 'logs', lingers: true })
    expect(await child.stop()).toBe(0)
    expect(child.output).toContain('another listener for SIGTERM may still be at work')
  })
})

describe('the shutdown waits for', () => {
  async function abandon({ child }, client) {
    client.on('error', () => undefined)
    await child.event({ step: 'began' })
    client.destroy()
    await child.event({ step: 'closed' })
  }

  slowIt('a handler whose HTTP/2 client has disconnected, even after the hooks', async () => {
    const server = await start({ lingers: true })
    const { child, http2, release, steps } = server
    await abandon(server, connectHttp2(`http://127.0.0.1:${http2}`).request().session)
    child.signal('SIGTERM')
    await child.printed('not ended their responses: "GET /" (its client has disconnected)')
    release()
    expect(await child.ended).toBe(0)
    expect(steps().slice(-2)).toEqual(['afterLeave', 'finished'])
  })

  it("a handler whose client has disconnected, but only until Node's event loop has nothing left to do", async () => {
    const server = await start()
    await abandon(server, get(server.url))
    expect(await server.child.stop()).toBe(0)
    expect(server.steps().slice(-2)).toEqual(['afterLeave', 'out of work'])
  })

  // Each wait is logged only after 2 s, so one process covers all three cases to save time.
  it('three kinds of work: a handler whose client has disconnected, an upload that `checkContinue` handles, and a relayed stream', async () => {
    const producer = await start({ app: 'relay' })
    const relay = await start({ app: 'relay' })
    const { child, url } = relay
    await fetch(`${producer.url}/produce`)
    const relayed = await fetch(`${url}/relay`)
    await abandon(relay, get(url))
    const upload = request(url, { method: 'PUT', headers: { expect: '100-continue' } })
    await once(upload, 'continue')
    child.signal('SIGTERM')
    await child.printed('requests: "PUT /", "GET /" (its client has disconnected), "GET /relay"')
    relay.release()
    const [response] = await once(upload.end('all of it'), 'response')
    expect(await text(response)).toBe('all of it')
    await child.event({ step: 'finished' })
    producer.release()
    expect([await relayed.text(), await child.ended]).toEqual(['firstlast', 0])
  })

  it("Fastify's onClose hooks", async () => {
    const hook =
      "app.addHook('onClose', async () => console.log('pool closed'))\ncluster.shutDownOnSignal("
    const shown = blockOf('adapters/rate-limits.md', 'FastifyStore')
    const main = shown.replace('cluster.shutDownOnSignal(', hook)
    const { child } = await startReplica(projectOf({ 'main.mjs': main }))
    expect(await child.stop()).toBe(0)
    expect(child.output).toContain('pool closed')
  })
})

it("the shutdown does not wait for an idle Socket.IO long poll, even without hearsay's adapter", async () => {
  const { child, url } = await start({ socketIo: true })
  const client = io(url, { transports: ['polling'], reconnection: false })
  defer(() => client.close())
  await once(client, 'connect')
  const disconnected = once(client, 'disconnect')
  expect(await child.stop()).toBe(0)
  expect((await disconnected)[0]).toBe('transport error')
  expect(child.output).not.toContain('running')
})

describe('delayMs', () => {
  const delayMs = 600_000
  const env = { SETUP: JSON.stringify({ delayMs }) }

  it('applies after SIGINT without a terminal, as on Fly.io', async () => {
    const { child, url, release } = await start({ delayMs })
    release()
    child.signal('SIGINT')
    await child.event({ step: 'unready' })
    expect(await (await fetch(url)).text()).toBe('finished')
    await child.kill()
  })

  it('is skipped at Ctrl-C in a terminal', async () => {
    const command = `exec '${process.execPath}' '${program}'`
    const terminal = new Process(['script', '-qefc', command, '/dev/null'], { env })
    await terminal.printed('"port"')
    terminal.child.stdin?.write('\x03')
    expect(await terminal.ended).toBe(0)
    expect(terminal.output).toContain('afterLeave')
  })

  slowIt('is skipped when node --watch ends the process', async () => {
    const watcher = new Process([process.execPath, '--watch', program], { env })
    await watcher.printed('"port"')
    watcher.signal('SIGTERM')
    await until('it has left', () => watcher.output.includes('afterLeave'))
  })
})
