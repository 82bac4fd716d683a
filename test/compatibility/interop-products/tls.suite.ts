// Both transports with TLS, on certificates that openssl issues for each run.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { connect as connectPlain } from 'node:net'
import { join } from 'node:path'
import { connect, createServer } from 'node:tls'
import { Memberlist } from '@hearsay/memberlist'
import { openTcpTransport, openTlsTransport, transportChecks } from '@hearsay/memberlist/transport'
import { test, vi } from 'vitest'
import { defer, eventually, temporaryFolder } from '../../support/index.ts'
import { authority } from './certificates.ts'

const folder = temporaryFolder()
const [issue, issueForeign] = [authority(folder), authority(folder)]
const [valid, expired, foreign] = [issue(), issue({ days: -1 }), issueForeign()]
const loopback = { host: '127.0.0.1', port: 0 }
const pemOf = (files) => ({ cert: readFileSync(files.certFile), key: readFileSync(files.keyFile) })

// With a handshake for each packet, the checks that send bursts would measure the processor against
// their deadlines. dskit's framing passes them without TLS, in the unit tests.
const BURSTS = /^(packets can be answered|drain (hands|does|ends))/

for (const open of [openTlsTransport, openTcpTransport]) {
  test(`${open.name} with TLS passes the transport conformance checks`, async () => {
    const lab = { open: (options) => open({ ...loopback, tls: valid, ...options }) }
    const checks = transportChecks(lab).filter(
      ({ name }) => open === openTlsTransport || !BURSTS.test(name),
    )
    for (const { name, run } of checks) await assert.doesNotReject(run, name)
  })
}

async function member(tls) {
  const transport = await openTlsTransport({ ...loopback, tls })
  const list = await Memberlist.create({ transport, reconnectIntervalMs: 0 })
  defer(() => list.shutdown())
  const warnings = []
  list.on('warning', ({ text }) => warnings.push(text))
  const warns = (pattern) =>
    eventually('a warning', () => assert.match(warnings.join('\n'), pattern))
  return { list, transport, warns, address: `127.0.0.1:${list.bound.port}` }
}

const ca = readFileSync(valid.caFile)
for (const [which, dial, reason] of [
  [
    'an expired certificate',
    (to) => connect({ ...to, ca, ...pemOf(expired) }),
    /127.0.0.1 .* has expired/,
  ],
  [
    'a foreign certificate',
    (to) => connect({ ...to, ca, ...pemOf(foreign) }),
    /127.0.0.1 .* not signed by our CA/,
  ],
  ['no certificate', (to) => connect({ ...to, ca }), /127.0.0.1 .* presented no certificate/],
  ['no TLS', connectPlain, /does not use TLS/],
] as const) {
  test(`the TLS transport refuses a client with ${which}, and warns with the reason`, async () => {
    const { list, transport, warns } = await member(valid)
    const socket = dial(list.bound)
      .on('error', () => {})
      .resume()
    socket.write('\x08\0\0\0\n\x06v0.1.0')
    await new Promise((resolve) => socket.on('close', resolve))
    await warns(reason)
    assert.deepEqual([transport.counters.streamsIn, transport.counters.streamsRefused], [0, 1])
  })
}

for (const [which, files, code] of [
  ['an expired certificate', expired, /CERT_HAS_EXPIRED/],
  ['a foreign certificate', foreign, /UNABLE_TO_VERIFY/],
  ['the certificate of another address', issue({ names: 'IP:127.0.0.9' }), /ALTNAME/],
] as const) {
  test(`the TLS transport refuses a server with ${which}, and reports the reason`, async () => {
    const server = createServer(pemOf(files)).listen(loopback)
    defer(() => server.close())
    await once(server, 'listening')
    const { list, warns } = await member(valid)
    await assert.rejects(list.join([`127.0.0.1:${server.address().port}`]), code)
    await warns(code)
  })
}

test('with serverName, certificates are checked against that name instead of the address', async () => {
  const tls = { ...issue({ names: 'DNS:gossip.test' }), serverName: 'gossip.test' }
  const [one, two] = [await member(tls), await member(tls)]
  assert.equal((await one.list.join([two.address])).joined, 1)
})

for (const encoding of ['utf8', 'utf16le']) {
  test(`the TLS transport reads ${encoding} PEM files that have byte order marks, even if several files were concatenated`, async () => {
    const saved = (name, ...sources) => {
      const texts = sources.map((file) => `\uFEFF${readFileSync(file, 'utf8')}`)
      const path = join(folder, `${encoding}-${name}.pem`)
      writeFileSync(path, texts.join('').replaceAll('\n', '\r\n'), encoding)
      return path
    }
    const one = await member({
      certFile: saved('cert', valid.certFile),
      keyFile: saved('key', valid.keyFile),
      caFile: saved('ca', foreign.caFile, valid.caFile),
    })
    assert.equal((await one.list.join([(await member(valid)).address])).joined, 1)
  })
}

test('a member reports its certificate as expired until it has loaded a renewed one', async () => {
  const [files, renewed] = [issue(), issue({ days: 9 })]
  const { list, transport } = await member(files)
  assert.equal(list.internal.isCertificateExpired, false)
  vi.setSystemTime(Date.now() + 2 * 86_400_000)
  defer(() => vi.useRealTimers())
  assert.equal(list.internal.isCertificateExpired, true)
  for (const file of ['certFile', 'keyFile']) copyFileSync(renewed[file], files[file])
  await transport.reloadCertificates()
  assert.equal(list.internal.isCertificateExpired, false)
})

test('openTlsTransport fails with ERR_CONFIG if its certificate files are unusable', async () => {
  const large = join(folder, 'large.pem')
  writeFileSync(large, Buffer.alloc(2 ** 20 + 1))
  for (const [tls, message] of [
    [expired, /expired on/],
    [{ ...valid, keyFile: foreign.keyFile }, /does not belong to the key/],
    [{ ...valid, certFile: join(folder, 'none') }, /ENOENT/],
    [{ ...valid, caFile: valid.keyFile }, /CA certificate .* cannot be read/],
    [
      { ...valid, keyFile: String(pemOf(valid).key) },
      /^The TLS key must be given as the path of a PEM file.$/,
    ],
    [{ ...valid, caFile: large }, /larger than the limit of 1 MiB/],
    [undefined, /needs tls/],
  ]) {
    await assert.rejects(openTlsTransport({ ...loopback, tls }), { code: 'ERR_CONFIG', message })
  }
})

test('the TLS transport loads renewed files without a restart, and keeps the old ones while certificate and key do not match', async () => {
  const files = issue()
  const [renewing, former, next] = [await member(files), await member(valid), await member(foreign)]
  await assert.rejects(next.list.join([renewing.address]))
  copyFileSync(foreign.certFile, files.certFile)
  await assert.rejects(renewing.transport.reloadCertificates(), /does not belong to the key/)
  await former.list.join([renewing.address])
  for (const name of ['keyFile', 'caFile']) copyFileSync(foreign[name], files[name])
  await eventually(
    'it serves the new certificate',
    () => next.list.join([renewing.address]),
    30_000,
  )
  await renewing.list.join([next.address])
  await assert.rejects(former.list.join([renewing.address]))
})
