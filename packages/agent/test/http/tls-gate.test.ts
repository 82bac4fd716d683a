// @module-tag slow
import { once } from 'node:events'
import { copyFileSync, renameSync, symlinkSync } from 'node:fs'
import { connect as connectPlain } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { connect } from 'node:tls'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { HttpExchange } from '../../src/daemon/http/server/exchange.ts'
import { HttpServer } from '../../src/daemon/http/server/server.ts'
import { TlsGate } from '../../src/daemon/http/server/tls-gate.ts'
import { certificate } from '../fakes/certificate.ts'

async function serving(files, bounds = {}) {
  const log = { info: vi.fn(), warn: vi.fn() }
  const gate = await TlsGate.open(files, log)
  const answer = (incoming, outgoing) => {
    const { isEncrypted, search } = new HttpExchange(incoming, outgoing)
    outgoing.end(`encrypted: ${isEncrypted}, ${search}`)
  }
  const server = await HttpServer.listen({ host: '127.0.0.1', port: 0 }, answer, bounds, gate)
  onTestFinished(() => server[Symbol.asyncDispose]())
  /** Rejects unless the server presents this certificate. */
  const open = async ({ cert }) => {
    const socket = connect({ ...server.bound, ca: cert })
    onTestFinished(() => socket.destroy())
    await once(socket, 'secureConnect')
    return socket
  }
  const openPlain = async () => {
    const socket = connectPlain(server.bound)
    onTestFinished(() => socket.destroy())
    await once(socket, 'connect')
    return socket.on('error', () => {})
  }
  return { gate, log, open, openPlain, server }
}

function get(socket, search = '') {
  socket.write(`GET /?${search} HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n`)
  return text(socket)
}
const closed = (socket) => new Promise((resolve) => socket.resume().once('close', resolve))

describe('A server with TLS', () => {
  test.for([
    ['a', 'a'],
    ['é', '%C3%A9'],
  ])('knows which connection is encrypted, with the query %s', async ([sent, received]) => {
    const own = certificate()
    const { open, openPlain } = await serving(own)
    expect(await get(await open(own), sent)).toContain(`encrypted: true, ${received}`)
    expect(await get(await openPlain(), sent)).toContain(`encrypted: false, ${received}`)
  })

  test.for(['', '\x16'])('closes a connection that stalls after sending %j', async (start) => {
    const socket = await (await serving(certificate(), { headersMs: 20 })).openPlain()
    socket.write(start)
    await closed(socket)
    expect(socket.bytesRead).toBe(0)
  })

  test('counts each connection once, also before its handshake', async () => {
    const own = certificate()
    const { open, openPlain } = await serving(own, {
      connections: 2,
      headersMs: 200_000,
      requestMs: 200_000,
    })
    const silent = closed(await openPlain())
    const sockets = [await open(own), await open(own)]
    await silent
    for (const socket of sockets) expect(await get(socket)).toContain('200 OK')
  })

  test('closes without waiting for a handshake', async () => {
    const own = certificate()
    const { open, openPlain, server } = await serving(own, {
      headersMs: 200_000,
      requestMs: 200_000,
    })
    const silent = await openPlain()
    await open(own)
    await Promise.all([server[Symbol.asyncDispose](), closed(silent)])
    expect(silent.destroyed).toBe(true)
  })
})

describe('A renewed certificate', () => {
  test.skipIf(process.platform === 'win32')(
    'is used within five seconds after Kubernetes swaps the symlink of a secret',
    async () => {
      vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
      onTestFinished(() => vi.useRealTimers())
      const [old, renewed] = [certificate(), certificate()]
      const at = (name) => join(old.folder, name)
      symlinkSync(old.folder, at('..data'))
      symlinkSync('..data/tls.crt', at('cert'))
      symlinkSync('..data/tls.key', at('key'))
      const { log, open } = await serving({ certFile: at('cert'), keyFile: at('key') })
      const earlier = await open(old)
      symlinkSync(renewed.folder, at('..data_tmp'))
      renameSync(at('..data_tmp'), at('..data'))
      const logged = new Promise((resolve) => log.info.mockImplementation(resolve))
      vi.advanceTimersByTime(5_000)
      expect(await logged).toContain('valid until 2999-01-01')
      for (const socket of [await open(renewed), earlier])
        expect(await get(socket)).toContain('200')
    },
  )

  test('waits for its key, with one warning if that takes more than one check', async () => {
    const [old, renewed] = [certificate(), certificate()]
    const { gate, log, open } = await serving(old)
    await gate.renew()
    copyFileSync(renewed.certFile, old.certFile)
    for (const warnings of [0, 1, 1]) {
      await gate.renew()
      expect(log.warn).toHaveBeenCalledTimes(warnings)
    }
    expect(log.warn.mock.calls[0][0]).toContain('does not belong to the key')
    expect(await get(await open(old))).toContain('200 OK')
    copyFileSync(renewed.keyFile, old.keyFile)
    await gate.renew()
    expect(await get(await open(renewed))).toContain('200 OK')
    expect(log.info).toHaveBeenCalledOnce()
  })
})
