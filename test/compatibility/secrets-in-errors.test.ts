// @module-tag slow
// Puts a marked secret into every option, variable and flag. The names come from the tables that the
// packages use themselves, so a new one is tried too.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { inspect } from 'node:util'
import { openGoExampleStore, openNativeStore } from '@hearsay/kv'
import { MemberLinks, Memberlist, MemoryNetwork, UdpTcpTransport } from '@hearsay/memberlist'
import { shown } from '@hearsay/memberlist/internal'
import { openTcpTransport } from '@hearsay/memberlist/transport'
import { Serf } from '@hearsay/serf'
import { scenarioFrom } from '@hearsay/simulator'
import { kubernetes } from 'hearsay/kubernetes'
import { mongodb } from 'hearsay/mongodb'
import { mysql } from 'hearsay/mysql'
import { postgres } from 'hearsay/postgres'
import { createTestNetwork } from 'hearsay/testing'
import { beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import { loadCommands } from '../../packages/agent/src/cli/commands/all.ts'
import { agentFlags } from '../../packages/agent/src/configuration/agent-flags.ts'
import { environmentName, flagName } from '../../packages/agent/src/configuration/flag.ts'
import { resolveFlags } from '../../packages/agent/src/configuration/resolve.ts'
import { run } from '../../packages/agent/test/commands/run.ts'
import { calls as kv } from '../../packages/kv/src/calls.generated.ts'
import { calls as memberlist } from '../../packages/memberlist/src/calls.generated.ts'
import { calls as serf } from '../../packages/serf/src/calls.generated.ts'
import { calls as simulator } from '../../packages/simulator/src/calls.generated.ts'
import { calls as toolkit } from '../../packages/toolkit/src/common/calls.generated.ts'
import { checkOptions } from '../../packages/toolkit/src/config/options.ts'
import { clusterSettings } from '../../packages/toolkit/src/config/settings.ts'
import { findAccess } from '../../packages/toolkit/src/coordinators/kubernetes/access.ts'

const key = 'MARKED0a1b2c3d4e5f6g7/MARKED8h9i0j1k2l3m4nA='
const url = `postgres://shop:MARKED,${'x'.repeat(200)}MARKED@127.0.0.1:1/shop`
const texts = [key, url, 'mysql://127.0.0.1:1/shop?password=MARKED', 'c0ffee42'.repeat(8)]
const bytes = Buffer.alloc(32, 'MARKED')
const values = [
  ...texts,
  bytes,
  [...bytes],
  [key, undefined],
  [url],
  new URL(url),
  { pass: 'MARKED' },
]
/** The mark as text, and as bytes in decimal and hexadecimal. */
const MARK = /MARKED|c0ffee|77,\s*65,\s*82|"0":77|4d 41 52/i

let reports: string[]
beforeEach(() => {
  reports = []
  const warn = vi.spyOn(console, 'warn').mockImplementation((text) => reports.push(text))
  const emit = vi.spyOn(process, 'emitWarning').mockImplementation((text) => reports.push(text))
  return () => {
    for (const spy of [warn, emit]) spy.mockRestore()
  }
})

/** Records an error as Node prints it, with its data and its cause. */
async function attempt(call) {
  try {
    await call()
  } catch (error) {
    reports.push(inspect(error, { depth: 6 }))
  }
}

function expectNoSecret() {
  expect(reports.length).toBeGreaterThan(0)
  expect(reports.filter((text) => MARK.test(text))).toEqual([])
}

const signatures = Object.assign(
  {},
  ...[kv, memberlist, serf, simulator, toolkit].map((calls) => calls.signatures),
)
const loopback = { host: '127.0.0.1', port: 0 }
const resolver = {
  addresses: (host) => Promise.reject(Object.assign(new Error(host), { code: 'ENOTFOUND' })),
  services: () => Promise.resolve([]),
}
const close = (opened) => (opened.shutdown ?? opened[Symbol.asyncDispose]).call(opened)
const start = async (kind, options) =>
  kind.create({ transport: await new MemoryNetwork().transport(loopback), resolver, ...options })
const readSettings = (options, variables = {}) => {
  checkOptions(options)
  clusterSettings({ app: 'a', ...options }, variables)
}

/** The options with one secret in one field, for every field at any depth. */
function optionsWithSecrets({ fields = {} }) {
  return Object.entries(fields).flatMap(([name, shape]) =>
    [...values, ...optionsWithSecrets(shape)].map((value) => ({ [name]: value })),
  )
}

it.each(
  Object.entries({
    'Memberlist.create': (options) => start(Memberlist, options).then(close),
    'Serf.create': (options) => start(Serf, options).then(close),
    'MemberLinks.open': async (options) => {
      await using list = await start(Memberlist)
      await MemberLinks.open(list, options).then(close)
    },
    'UdpTcpTransport.open': (options) =>
      UdpTcpTransport.open({ ...loopback, ...options }).then(close),
    openTcpTransport: (options) => openTcpTransport({ ...loopback, ...options }).then(close),
    openNativeStore: (options) => openNativeStore(options).then(close),
    openGoExampleStore: (options) => openGoExampleStore(options).then(close),
    joinCluster: readSettings,
    createTestNetwork,
    scenarioFrom: (options) => scenarioFrom({ scenario: 'steady', ...options }, 'file'),
    postgres: (options) => postgres(url, options),
    mysql: (options) => mysql('mysql://127.0.0.1:1/a', options),
    mongodb: (options) => mongodb('mongodb://127.0.0.1:1/a', options),
    kubernetes: (options) => {
      kubernetes(options)
      const files = { tokenFile: import.meta.filename, caFile: import.meta.filename }
      findAccess({ url: 'https://127.0.0.1:1', namespace: 'a', ...files, ...options }).credentials()
    },
  }),
)('%s never prints a secret that is passed in any of its options', async (name, call) => {
  const shape = Object.values(signatures[name]).find(({ fields }) => fields)
  for (const options of optionsWithSecrets(shape)) await attempt(() => call(options))
  expectNoSecret()
})

it('no method prints a secret that is passed in any of its options', async () => {
  await using network = createTestNetwork()
  await using store = await openNativeStore()
  const cluster = await network.join({ logger: { info() {}, warn: console.warn } })
  const instances = {
    KvStore: store,
    Memberlist: await start(Memberlist),
    Serf: await start(Serf),
    Cluster: cluster,
    ReplicatedMap: cluster.map('a'),
    Streams: cluster.streams('a'),
    Topic: cluster.topic('a'),
  }
  const samples = { number: 1, function: () => {}, Uint8Array: Buffer.of(1) }
  for (const [name, signature] of Object.entries(signatures)) {
    const [type, method] = name.split('.')
    const shapes = Object.values(signature)
    if (!instances[type]?.[method] || !shapes.at(-1)?.fields || method === 'leave') continue
    const first = shapes.slice(0, -1).map((shape) => (shape.each ? [] : (samples[shape] ?? 'a')))
    // A call that accepts its options may wait for ever.
    for (const options of optionsWithSecrets(shapes.at(-1)))
      void attempt(() => instances[type][method](...first, options))
    await new Promise(setImmediate)
  }
  await Promise.all([instances.Memberlist, instances.Serf].map(close))
  expectNoSecret()
})

it('errors hide a secret that is passed as an address, a connection or the options object', async () => {
  await using list = await start(Memberlist)
  const join = (value) => list.join([value], { retry: false })
  for (const call of [join, checkOptions, postgres, mysql, mongodb]) {
    for (const value of values) await attempt(() => call(value))
  }
  await attempt(() => checkOptions({ key: ['marked', undefined] }))
  expectNoSecret()
})

it('joinCluster never prints a secret from any of its environment variables', async () => {
  const source = readFileSync(
    new URL('../../packages/toolkit/src/config/settings.ts', import.meta.url),
    'utf8',
  )
  for (const name of new Set(source.match(/HEARSAY_\w+/g))) {
    for (const text of texts) await attempt(() => readSettings({}, { [name]: text }))
  }
  expectNoSecret()
})

it('no command prints a secret from any of its flags or environment variables', async () => {
  for (const { flags } of await loadCommands()) {
    for (const [name, text] of Object.keys(flags).flatMap((name) =>
      texts.map((text) => [name, text]),
    )) {
      await attempt(() => resolveFlags(flags, { commandLine: { [name]: [text] }, environment: {} }))
      await attempt(() =>
        resolveFlags(flags, { commandLine: {}, environment: { [environmentName(name)]: text } }),
      )
    }
  }
  expectNoSecret()
})

it('the agent never prints a secret that is passed as a file name, in a config file, or as the value of an unknown flag', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-secrets-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const file = join(folder, 'agent.json')
  const record = async (...words) => {
    const { stderr, failure } = await run([...words, '--check'])
    reports.push(stderr + inspect(failure))
  }
  for (const text of [key, url]) {
    for (const name of Object.keys(agentFlags).map(flagName)) {
      const value = name === 'data-dir' ? `${file}/${text}` : text
      writeFileSync(file, JSON.stringify({ [name]: value }))
      await record('agent', '--config', file)
      await record('agent', `--${name}=${value}`)
    }
    await record(
      'agent',
      '--transport=tls',
      ...['cert', 'key', 'ca'].map((name) => `--tls-${name}=${text}`),
    )
    for (const words of [[], ['agent'], ['keys'], ['kv'], ['map']]) await record(...words, text)
  }
  for (const flag of ['--encrypt=', '-encrypt=', '--tokn=', "--tokn='\n"])
    await record('agent', `${flag}marked`)
  await record('--token=marked', 'agent')
  await record('agent', `-k${key}`)
  expectNoSecret()
})

it.each([
  '10.0.0.5:79x6',
  '10.0.0.256',
  'http://web.internal:7946/',
  '[fd00::1:7946',
  `${'ab12'.repeat(8)}.example:0`,
])('error messages do not hide the mistyped address %s', async (address) => {
  expect(() => readSettings({ join: [address] })).toThrow(address)
  expect(() => readSettings({ join: [address, {}] })).toThrow(address)
  await expect(start(Memberlist, { bind: { host: address } })).rejects.toThrow(address)
  expect((await run(['agent', '--check', '--join', address])).failure.message).toContain(address)
})

it('error messages hide keys of every length and encoding, but not long names and paths', () => {
  for (const length of [16, 24, 32]) {
    for (const encoding of ['base64', 'base64url', 'hex']) {
      expect(shown(Buffer.from(key, 'base64').toString(encoding, 0, length))).toBe('(hidden)')
    }
  }
  for (const text of [
    'awarenessMaxMultiplier=',
    '/Users/Shared/Projects/MyShop/db',
    '/etc/ssl/ShopRootCA/CA.pem',
    'C:/shop/node_modules/@shop/ca.pem',
    '/tmp/hearsay-keeping-ABCDEF/file',
    'C:\\app\\@shop\\a.json',
  ]) {
    expect(shown(text)).toBe(text)
  }
})
