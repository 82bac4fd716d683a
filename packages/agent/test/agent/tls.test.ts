// @module-tag slow
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { appendFileSync, writeFileSync } from 'node:fs'
import { request as plainRequest } from 'node:http'
import { createServer, request } from 'node:https'
import { describe, expect, onTestFinished, test } from 'vitest'
import { withClientFlags } from '../../src/cli/commands/suggested-commands.ts'
import { readBaseUrl } from '../../src/configuration/common-flags.ts'
import { eventLine } from '../../src/contract/event-line.ts'
import { plain } from '../../src/output/color.ts'
import { listening } from '../commands/listening.ts'
import { run } from '../commands/run.ts'
import { certificate } from '../fakes/certificate.ts'
import { eventually, started } from './started.ts'

const flagsOf = ({ certFile, keyFile }) => ['--http-tls-cert', certFile, '--http-tls-key', keyFile]
/** Returns the flags for a certificate, after one of its files got other content. */
const saved = (file, contentOf) => (own) => {
  writeFileSync(own[file], contentOf(own))
  return flagsOf(own)
}
const der = ({ cert }) => new X509Certificate(cert).raw
const encrypted = ({ key }) =>
  createPrivateKey(key).export({ type: 'pkcs8', format: 'pem', cipher: 'aes256', passphrase: 'p' })

describe('An agent with a certificate', () => {
  test('serves commands that have --ca-file, and prints its https:// URL', async () => {
    const own = certificate()
    const { command, http, reaches, ready, stop } = await started(['--in-memory', ...flagsOf(own)])
    await reaches({ status: 'ready' })
    const trusting = (...words) => command(...words, '--ca-file', own.certFile)
    const large = 'x'.repeat(300_000)
    expect((await trusting('kv', 'put', 'a', large)).failure).toBeUndefined()
    expect((await trusting('kv', 'get', 'a')).stdout).toContain(large)
    await eventually(async () => expect((await trusting('doctor')).exitCode).toBe(0))
    expect(eventLine(ready, plain)).toContain(`https://${http}`)
    expect(await stop()).toContain(`HTTP API at https://${http}`)
  })

  test('answers only health checks in plain HTTP, and tells other clients to use https://', async () => {
    const { command, get, put } = await started(['--in-memory', ...flagsOf(certificate())])
    expect(await get('/healthz')).toEqual({ status: 'ok' })
    expect((await put('a')).status).toBe(400)
    for (const path of ['/', '/metrics']) expect((await get(path)).code).toBe('ERR_TLS_REQUIRED')
    expect((await command('members')).failure.message).toBe(
      'This agent serves its API over TLS, so its URL begins with https://, not http://.',
    )
  })

  test('keeps the connection until the body of a refused write has arrived', async () => {
    const own = certificate()
    const { http } = await started(['--in-memory', '--read-token', 'r', ...flagsOf(own)])
    async function refusal(send, url, headers, body?) {
      const all = { authorization: 'Bearer r', connection: 'close', ...headers }
      const options = { method: 'PUT', agent: false, ca: own.cert, headers: all }
      const outgoing = send(`${url}/v1/kv/a`, options)
      if (body === undefined) outgoing.flushHeaders()
      else outgoing.end(body)
      const [response] = await once(outgoing, 'response')
      outgoing.on('error', () => {}).destroy()
      return [response.statusCode, response.headers.connection]
    }
    for (const headers of [{ 'content-length': 1_000_000 }, { 'transfer-encoding': 'chunked' }]) {
      expect(await refusal(plainRequest, `http://${http}`, headers)).toEqual([400, 'keep-alive'])
      expect(await refusal(request, `https://${http}`, headers)).toEqual([403, 'keep-alive'])
    }
    expect(await refusal(request, `https://${http}`, {}, '')).toEqual([403, 'close'])
    expect(await refusal(request, `https://${http}`, {}, 'v')).toEqual([403, 'close'])
  })

  test.for([
    ['has no key', (own) => flagsOf(own).slice(0, 2), 'needs both'],
    ['is missing', (own) => flagsOf({ ...own, certFile: `${own.certFile}x` }), 'ENOENT'],
    [
      'is the key',
      (own) => flagsOf({ ...own, certFile: own.keyFile }),
      'holds a private key instead',
    ],
    ['is given as the key', saved('keyFile', ({ cert }) => cert), 'holds a certificate instead'],
    ['is in DER format', saved('certFile', der), 'no certificate in PEM format'],
    ['has an empty key', saved('keyFile', () => ''), 'no private key in PEM format'],
    ['is cut off', saved('certFile', ({ cert }) => cert.slice(0, 100)), 'damaged'],
    ['has an encrypted key', saved('keyFile', encrypted), 'has a passphrase'],
    ['is last in its chain', saved('certFile', ({ cert }) => certificate().cert + cert), 'begin'],
    ['has another key', (own) => flagsOf({ ...own, keyFile: certificate().keyFile }), 'not belong'],
    ['has expired', () => flagsOf(certificate({ until: 2001 })), 'expired on Jan  1 00:00:00 2001'],
    [
      'has a damaged chain',
      (own) => {
        appendFileSync(own.certFile, own.cert.slice(0, 100))
        return flagsOf(own)
      },
      'cannot be used',
    ],
  ])('neither starts nor passes --check if the certificate %s', async ([, flags, text]) => {
    for (const more of [['--check'], ['--bind', '127.0.0.1:0', '--http', '127.0.0.1:0']]) {
      const { exitCode, failure } = await run(['agent', ...more, ...flags(certificate())])
      expect([exitCode, failure.message]).toEqual([2, expect.stringContaining(text)])
    }
  })
})

describe('A command', () => {
  async function failureAt(served, ...flags) {
    const server = createServer(served)
    onTestFinished(() => server.close())
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const url = `https://127.0.0.1:${server.address().port}`
    const { exitCode, failure } = await run(['members', '--http', url, ...flags])
    return [exitCode, failure.message.replace(url, 'URL')]
  }

  test.for<[object, string]>([
    [{ until: 2001 }, 'has expired'],
    [{ from: 2998 }, 'is not valid yet'],
    [{ host: 2 }, 'is not for 127.0.0.1'],
  ])('explains a certificate with %j', async ([options, text]) => {
    const served = certificate(options)
    const expected = [3, `The certificate at URL ${text}.`]
    expect(await failureAt(served, '--ca-file', served.certFile)).toEqual(expected)
  })

  test('says which authorities it trusted in vain', async () => {
    const [served, { certFile }] = [certificate(), certificate()]
    const start = 'The certificate at URL is not signed by an authority'
    expect(await failureAt(served)).toEqual([3, `${start} that Node trusts.`])
    expect(await failureAt(served, '--ca-file', certFile)).toEqual([3, `${start} in ${certFile}.`])
  })

  test.for(['members', 'doctor'])('%s refuses a --ca-file without a certificate', async (name) => {
    const { cert, certFile, keyFile } = certificate()
    writeFileSync(certFile, der({ cert }))
    for (const [file, text] of [
      [keyFile, 'has no certificate'],
      [certFile, 'has no certificate in PEM format'],
      [`${keyFile}x`, 'no such file'],
    ]) {
      const { exitCode, failure } = await run([name, '--ca-file', file])
      expect([exitCode, failure.message]).toEqual([2, expect.stringContaining(text)])
    }
  })

  test('with --ca-file uses plain HTTP only if the URL says so', async () => {
    const { ask, environment } = await listening()
    const words = ['members', '--ca-file', certificate().certFile]
    expect((await ask(words)).failure.message).toContain('it does not speak TLS')
    expect((await ask([...words, '--http', `http://${environment.HEARSAY_HTTP}`])).exitCode).toBe(0)
  })

  test("reaches an agent's wildcard address at loopback, also in a URL", () => {
    const urls = ['https://0.0.0.0:4001', 'https://[::]:4001'].map(readBaseUrl)
    expect(urls).toEqual(['https://127.0.0.1:4001', 'https://[::1]:4001'])
  })

  test.for(['https://a:4001', 'http://a:4001'])(
    'suggests commands with --ca-file and %s',
    (http) => {
      const view = { verdicts: [{ steps: [{ command: 'hearsay members' }] }] }
      const resolved = { origins: { http: { source: 'flag' } } }
      const values = { caFile: 'ca.pem', config: [], http }
      const [{ command }] = withClientFlags(view, { resolved, values }).verdicts[0].steps
      expect(command).toBe(`hearsay members --http ${http} --ca-file ca.pem`)
    },
  )
})
