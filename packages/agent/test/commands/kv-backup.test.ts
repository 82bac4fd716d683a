import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import http from 'node:http'
import { dirname, join } from 'node:path'
import { Readable } from 'node:stream'
import { gzipSync } from 'node:zlib'
import { openGoExampleStore, openNativeStore } from '@hearsay/kv'
import { expect, onTestFinished, test, vi } from 'vitest'
import { ignoreStalls } from '../../../../test/support/stalls.ts'
import { temporaryDirectory } from '../../../kv/test/storage/contents.ts'
import { entryLines, headerLine, lastLine, partOf } from '../../src/contract/export-format.ts'
import { kvImportSchema } from '../../src/contract/kv-schemas.ts'
import { HttpServer } from '../../src/daemon/http/server/server.ts'
import { fakeProcessIo } from '../fakes/fake-process-io.ts'
import { listening } from './listening.ts'
import { run } from './run.ts'

ignoreStalls()

async function agentWith(keys: string[] = [], open = openNativeStore) {
  const store = await open()
  onTestFinished(() => store[Symbol.asyncDispose]())
  await Promise.all(keys.map((key) => store.put(key, Buffer.from(`of ${key}`))))
  return { ...(await listening({ store })), file: join(temporaryDirectory(), 'keys') }
}

const contents = ({ store }) =>
  store
    .list({ limit: 1_000 })
    .entries.map(({ key, expiresAt }) => [
      key,
      Buffer.from(store.get(key).value).toString('hex'),
      expiresAt,
    ])

function exportOf(...entries) {
  const coverage = { prefix: '', complete: true }
  const full = entries.map((entry) => ({ value: Buffer.from('value'), ...entry }))
  return [headerLine(), partOf(full).lines, lastLine(full.length, coverage)].join('')
}

/** Records the calls on their way to an agent. */
async function through({ answer }, { onCall = () => {}, variables = {} } = {}) {
  const calls = []
  const server = await HttpServer.listen({ host: '127.0.0.1', port: 0 }, (incoming, outgoing) => {
    calls.push(incoming.url)
    if (onCall(calls) !== 'hold') answer(incoming, outgoing)
  })
  onTestFinished(() => server[Symbol.asyncDispose]())
  const environment = { ...variables, HEARSAY_HTTP: `127.0.0.1:${server.bound.port}` }
  const ask = (words, more) => run(words, { ...fakeProcessIo({ environment }), ...more })
  return { ask, calls }
}

const numbered = (count) => Array.from({ length: count }, (_, n) => `k${n}`)

test('Export and import preserve every key, value and expiry time', { tags: 'slow' }, async () => {
  const keys = [
    '.env',
    '.',
    '..',
    'a/../b',
    '/',
    '中'.repeat(170),
    'x'.repeat(512),
    'a\n\0?#%2e+ ',
    '\ufeff😀',
  ]
  const [from, to] = [await agentWith(keys), await agentWith(['.env'])]
  await from.store.put('empty', Buffer.alloc(0))
  await from.store.put('large', Buffer.alloc(600_000, 0xfe), { ttlMs: 3_600_000 })
  await from.store.put('..', Buffer.alloc(900_000, 1), { ttlMs: 3_600_000 })
  await from.store.put('.', Buffer.from([0, 255]), { ttlMs: 3_600_000 })
  expect(
    JSON.parse((await (await through(from)).ask(['kv', 'export', from.file])).stdout).keys,
  ).toBe(11)
  expect((await (await through(to)).ask(['kv', 'import', from.file])).failure).toBeUndefined()
  expect(contents(to)).toEqual(contents(from))
})

test('Export and import move thousands of keys in a few requests, and --prefix applies to every page', {
  tags: 'slow',
}, async () => {
  const [from, to] = [await agentWith([...numbered(3_500), 'other']), await agentWith()]
  const [source, target] = [await through(from), await through(to)]
  await source.ask(['kv', 'export', from.file, '--prefix', 'k'])
  await target.ask(['kv', 'import', from.file])
  expect([to.store.stats().keys, to.store.get('other')]).toEqual([3_500, undefined])
  expect(source.calls.length + target.calls.length).toBeLessThan(15)
  expect(source.calls.filter((url) => url.startsWith('/v1/export'))).toHaveLength(2)
})

test('A page of GET /v1/export has no more keys than one POST /v1/import takes', async () => {
  const { call } = await agentWith(numbered(1_001))
  const lines = (await (await call('GET', '/v1/export')).text()).trimEnd().split('\n')
  expect(JSON.parse(lines.at(-1)).keys).toBe(1_000)
})

test("Export and import keep each batch within the API's size limits, even with the largest values and longest keys", {
  tags: 'slow',
}, async () => {
  const from = await agentWith(numbered(600).map((key) => key.padEnd(512, '\x01')))
  const to = await agentWith()
  for (const key of numbered(20)) {
    await from.store.put(key, Buffer.alloc(380_000 + 8_000 * key.slice(1), key))
  }
  expect((await (await from.call('GET', '/v1/export')).text()).length).toBeLessThan(2 ** 21)
  await from.ask(['kv', 'export', from.file])
  expect((await to.ask(['kv', 'import', from.file])).failure).toBeUndefined()
  expect(contents(to)).toEqual(contents(from))
})

test('If an import has two lines for one key, the later line wins, even if one value is large', async () => {
  const { ask, file, store } = await agentWith()
  const value = Buffer.alloc(700_000)
  writeFileSync(
    file,
    exportOf({ key: 'a', value }, { key: 'a' }, { key: 'b' }, { key: 'b', value }),
  )
  await ask(['kv', 'import', file])
  expect(store.list().entries.map(({ bytes }) => bytes)).toEqual([5, 700_000])
})

test('An import into a store that fills up says how many keys it wrote', {
  tags: 'slow',
}, async () => {
  const { ask, file, store } = await agentWith([], () => openNativeStore({ maxBytes: 150_000 }))
  writeFileSync(file, exportOf(...numbered(2_500).map((key) => ({ key }))))
  const { failure } = await ask(['kv', 'import', file])
  expect(store.stats().keys).toBeGreaterThan(1_000)
  expect([failure.code, failure.message]).toEqual([
    'ERR_KV_FULL',
    expect.stringContaining(`stopped after ${store.stats().keys} keys`),
  ])
})

test('An interrupted import reports how many keys it wrote, and can be repeated', {
  tags: 'slow',
}, async () => {
  const agent = await agentWith()
  writeFileSync(agent.file, exportOf(...numbered(2_500).map((key) => ({ key }))))
  const signal = new AbortController()
  const onCall = () => {
    if (agent.store.stats().keys === 0) return undefined
    signal.abort()
    return 'hold'
  }
  const { stderr } = fakeProcessIo()
  const { ask } = await through(agent, { onCall })
  await ask(['kv', 'import', agent.file], { interrupted: signal.signal, stderr }).catch(() => {})
  expect(stderr.text).toContain(`Interrupted after at least ${agent.store.stats().keys} keys`)
  await agent.ask(['kv', 'import', agent.file])
  expect(agent.store.stats().keys).toBe(2_500)
})

test('Export and import work through a pipe, and preserve the empty key that the Go example store allows', async () => {
  const from = await agentWith(['', 'a'], openGoExampleStore)
  const to = await agentWith([], openGoExampleStore)
  await to.ask(['kv', 'import'], (await from.ask(['kv', 'export'])).bytes)
  expect(contents(to)).toEqual(contents(from))
})

test('Import reports a backup as truncated, no matter at which byte it was cut off', async () => {
  const bytes = Buffer.from(exportOf({ key: 'a' }, { key: 'b' }))
  for (let length = 0; length < bytes.length - 1; length++) {
    const read = Readable.from(entryLines([bytes.subarray(0, length)])).toArray()
    await expect(read).rejects.toThrow('truncated')
  }
})

test.each([
  ['is truncated after 40 keys', (text) => text.replace(/\{"keys":40.*/, '')],
  ['is damaged or edited after 39 keys', (text) => text.replace('"k39"', '"k93"')],
  ['has 39 keys, but 40 were exported', (text) => text.replace(/.*"k39".*\n/, '')],
  ['goes on after the end of the export', (text) => text + text],
  ['was written by a later version of hearsay', (text) => text.replace(':1}', ':2}')],
])('Import writes no keys if the file %s', async (what, spoil) => {
  const { ask, file, store } = await agentWith()
  writeFileSync(file, spoil(exportOf(...Array.from({ length: 40 }, (_, n) => ({ key: `k${n}` })))))
  const { exitCode, failure } = await ask(['kv', 'import', file])
  expect([exitCode, failure.message]).toEqual([1, `The file ${what}. Nothing was imported.`])
  expect(store.stats().keys).toBe(0)
})

test.each([
  ['2030-01-01T00:00:00Z', true],
  ['2032-02-29T23:59:59.123456Z', true],
  ['2030-02-30T00:00:00.000Z', false],
  ['2030-13-01T00:00:00.000Z', false],
  ['2030-01-01T24:00:00.000Z', false],
  ['2030-01-01T12:00:00+01:00', false],
  ['2030-01-01', false],
  [1_893_456_000_000, false],
  [null, false],
])('Import agrees with the agent on whether the expiry %j is valid', async (expiresAt, isValid) => {
  const file = exportOf({ key: 'a', expiresAt })
  const byAgent = kvImportSchema.safeParse({ entries: [JSON.parse(file.split('\n')[1])] })
  const read = Readable.from(entryLines([Buffer.from(file)])).toArray()
  expect(byAgent.success).toBe(isValid)
  expect(await read.then(Boolean, () => false)).toBe(isValid)
})

test.each([
  ['a line that is null', (text) => text.replace(/.*"a".*/, 'null')],
  ['a key that is a list', (text) => text.replace('"a"', '["a"]')],
  ['a value that is a number', (text) => text.replace(/"base64":"[^"]*"/, '"base64":1')],
  ['another format', (text) => text.replace('hearsay-kv', 'other')],
  ['version 0', (text) => text.replace('"version":1', '"version":0')],
  ['no version', (text) => text.replace(',"version":1', '')],
  ['a changed key', (text) => text.replace('"a"', '"b"')],
  ['no checksum', (text) => text.replace(/,"crc32":\d+/, '')],
  ['a removed line', (text) => text.replace(/.*"a".*\n/, '')],
  ['indented lines', (text) => text.replaceAll('{', '{\n  ')],
])("The error for an export with %s says how to load one's own data", async (_, edit) => {
  const read = Readable.from(entryLines([Buffer.from(edit(exportOf({ key: 'a' })))])).toArray()
  await expect(read).rejects.toMatchObject({ hint: expect.stringContaining('hearsay kv apply') })
})

test.each([
  ['is cut off', (text) => text.slice(0, text.indexOf('"k39"'))],
  ['has a bad line', (text) => text.replace('"k39"', '"k93"')],
])(
  'If the piped backup %s, the import restores the keys that come before the error',
  async (_, spoil) => {
    const { ask, store } = await agentWith()
    const text = spoil(exportOf(...numbered(50).map((key) => ({ key }))))
    const { failure } = await ask(['kv', 'import'], text)
    expect(failure.message).toContain('The import stopped after 39 keys')
    expect(store.stats().keys).toBe(39)
  },
)

test('Import writes nothing if the keys belong to a replicated map that the application is using, and checks this only once per batch', async () => {
  const { ask, inspector, store } = await agentWith()
  const keys = numbered(100).map((key) => `users/${key}`)
  await Promise.all(keys.map((key) => store.put(key, Buffer.from('1'))))
  // A busy process answers only some questions in time.
  let asked = 0
  inspector.maps.isUsed = async () => ++asked <= 32
  const { failure } = await ask(['kv', 'import'], exportOf(...keys.map((key) => ({ key }))))
  expect([asked, failure.message]).toEqual([1, expect.stringContaining('Nothing was imported.')])
})

test('POST /v1/import writes the entries that pass the check for maps, whether that check waits or throws', async () => {
  const { call, store } = await agentWith()
  const [json, text] = [Buffer.from('1'), Buffer.from('text')]
  const { lines } = partOf([
    { key: `long/${'k'.repeat(512)}`, value: json },
    ...['flags/a', 'unused/a'].flatMap((key) => [json, text].map((value) => ({ key, value }))),
  ])
  const body = `{"entries":[${lines.trimEnd().replaceAll('\n', ',')}]}`
  const headers = { 'content-type': 'application/json' }
  const answer = await (await call('POST', '/v1/import', { body, headers })).json()
  expect(answer).toMatchObject({ keys: 3, bytes: 6, failure: { code: 'ERR_KV_KEY' } })
  expect(Buffer.from(store.get('flags/a').value)).toEqual(json)
  expect(Buffer.from(store.get('unused/a').value)).toEqual(text)
})

test('POST /v1/import reports a key that is not UTF-8 as invalid, also while an application runs', async () => {
  const { call } = await agentWith()
  const { lines } = partOf([{ key: '\ud800/x', value: Buffer.from('1') }])
  const body = `{"entries":[${lines.toString()}]}`
  const headers = { 'content-type': 'application/json' }
  const answer = await (await call('POST', '/v1/import', { body, headers })).json()
  expect(answer).toMatchObject({ keys: 0, failure: { code: 'ERR_KV_KEY' } })
})

test('Import does not write a line that changed in the file after it was validated', {
  tags: 'slow',
}, async () => {
  const agent = await agentWith()
  // Long enough that its end is read after the first call.
  const text = exportOf(...numbered(60).map((key) => ({ key, value: Buffer.alloc(50_000) })))
  writeFileSync(agent.file, text)
  const onCall = ({ length }) => {
    if (length === 1) writeFileSync(agent.file, text.replace('"k59"', '"k95"'), { flag: 'r+' })
  }
  const { ask } = await through(agent, { onCall })
  const { failure } = await ask(['kv', 'import', agent.file])
  expect(failure.message).toContain(`stopped after ${agent.store.stats().keys} keys`)
  expect(agent.store.get('k95')).toBeUndefined()
})

test('Import reads a UTF-16 file from PowerShell, and skips expired keys', async () => {
  const { ask, file, store } = await agentWith(['old'])
  const text = exportOf({ key: '中' }, { key: 'old', expiresAt: '2020-01-01T00:00:00.000Z' })
  writeFileSync(file, `\ufeff${text.replaceAll('\n', '\r\n')}`, 'utf16le')
  expect(JSON.parse((await ask(['kv', 'import', file])).stdout)).toEqual({
    keys: 1,
    bytes: 5,
    expired: 1,
    members: [],
    down: [],
  })
  expect(store.list().entries.map(({ key }) => key)).toEqual(['old', '中'])
})

test('An export does not disturb one that runs in another container with the same process id', async () => {
  const { ask, file } = await agentWith(['a'])
  const other = `${file}.${process.pid}.partial`
  writeFileSync(other, 'running')
  expect((await ask(['kv', 'export', file])).failure).toBeUndefined()
  expect(readFileSync(other, 'utf8')).toBe('running')
})

test('A failed export leaves the previous file as it was', async () => {
  const { ask, file, store } = await agentWith(['a'])
  writeFileSync(file, 'previous')
  store.packedPage = () => {
    throw new Error('broken')
  }
  expect((await ask(['kv', 'export', file])).failure.message).toContain('not complete')
  expect([readdirSync(dirname(file)), readFileSync(file, 'utf8')]).toEqual([['keys'], 'previous'])
})

test('Export refuses to overwrite a backup without --allow-incomplete if the agent has not reached any other member', async () => {
  const source = await agentWith()
  source.agent.readiness.isSeeking = true
  source.agent.readiness.firstCopy.begin(0)
  const { ask } = await through(source)
  writeFileSync(source.file, 'previous')
  const { exitCode, failure } = await ask(['kv', 'export', source.file])
  expect([exitCode, readFileSync(source.file, 'utf8')]).toEqual([1, 'previous'])
  expect(failure.hint).toContain('--allow-incomplete')
  expect(await ask(['kv', 'export'])).toMatchObject({ exitCode: 1, stdout: '' })
  const { stderr } = await ask(['kv', 'export', source.file, '--allow-incomplete'])
  expect(stderr).toContain('may lack keys')
  expect(readFileSync(source.file, 'utf8')).toBe(
    headerLine() + lastLine(0, { prefix: '', complete: false }),
  )
})

test('An export to a terminal prints nothing but the data', async () => {
  const values = [{ name: 'label', value: 'shop', source: 'flag', label: '--label' }]
  const { askOnTerminal } = await listening({ values })
  expect(await askOnTerminal(['kv', 'export'])).toMatchObject({ stdout: exportOf(), stderr: '' })
})

test('Import accepts a backup that was captured from a terminal and contains progress lines and messages', async () => {
  const { ask, file, store } = await agentWith()
  const [header, a, b, end] = exportOf({ key: 'a' }, { key: '\r\x1b[KExported 1 key' }).split('\n')
  const lines = [
    'Cluster "{shop}", through the agent a at http://127.0.0.1:4001.',
    'Warning: this agent has not copied the keys of the others yet, so some may be missing or out of date.',
    `\r\x1b[KExporting … 0 s${header}`,
    a,
    `\r\x1b[KExported 1 key (5 B) … 0 s\r\x1b[KExported 1 key (5 B) … 1 s${b}`,
    end,
    'Exported 2 keys (10 B).',
  ]
  writeFileSync(file, lines.join('\r\n'))
  expect((await ask(['kv', 'import', file])).failure).toBeUndefined()
  expect(store.stats().keys).toBe(2)
})

test('An import with an empty prefix is refused, and writes no key', async () => {
  const { ask, file, store } = await agentWith()
  writeFileSync(file, exportOf({ key: 'a' }, { key: 'b' }))
  const { exitCode, failure } = await ask(['kv', 'import', file, '--prefix', ''])
  expect([exitCode, store.stats().keys]).toEqual([2, 0])
  expect(failure.hint).toContain('leave out --prefix')
})

test('An export without keys replaces a backup that has keys only with --allow-incomplete', async () => {
  const { ask, file } = await agentWith()
  const backup = exportOf({ key: 'a' })
  writeFileSync(file, backup)
  expect((await ask(['kv', 'export', file])).exitCode).toBe(1)
  expect(readFileSync(file, 'utf8')).toBe(backup)
  await ask(['kv', 'export', file, '--allow-incomplete'])
  expect(readFileSync(file, 'utf8')).toBe(exportOf())
  expect((await ask(['kv', 'export', file])).exitCode).toBe(0)
})

test('An import with --prefix writes only matching keys, and reports how many it skipped', async () => {
  const { ask, file, store } = await agentWith(['other'])
  writeFileSync(file, exportOf({ key: '中/a' }, { key: 'other' }, { key: 'x中/' }))
  const { stderr } = await ask(['kv', 'import', file, '--prefix', '中/'])
  const entries = store.list().entries.map(({ key }) => String(Buffer.from(store.get(key).value)))
  expect([entries, stderr]).toEqual([['of other', 'value'], expect.stringContaining('"中/": 2.')])
})

test('An import fails if its prefix matches no key of the backup', async () => {
  const { ask, file } = await agentWith()
  writeFileSync(file, exportOf({ key: 'config/a' }))
  expect((await ask(['kv', 'import', file, '--prefix', 'confg/'])).exitCode).toBe(1)
})

test.each([
  ['is refused if the backup has other keys', 'b/1', { exitCode: 2, keys: 0 }],
  ['works if all keys have that prefix', 'a/2', { exitCode: 0, keys: 2 }],
])('An import with HEARSAY_PREFIX %s', async (_, key, outcome) => {
  const agent = await agentWith()
  writeFileSync(agent.file, exportOf({ key: 'a/1' }, { key }))
  const { ask } = await through(agent, { variables: { HEARSAY_PREFIX: 'a/' } })
  const { exitCode } = await ask(['kv', 'import', agent.file])
  expect({ exitCode, keys: agent.store.stats().keys }).toEqual(outcome)
})

test('Import reads a gzipped backup from a file or a pipe, and fails if the backup is truncated or damaged', async () => {
  const { ask, file } = await agentWith()
  const bytes = gzipSync(exportOf(...numbered(50).map((key) => ({ key }))))
  const imported = (content) => {
    writeFileSync(file, content)
    return ask(['kv', 'import', file])
  }
  expect((await imported(bytes.subarray(0, -50))).failure.message).toMatch(/truncated.*Nothing/)
  expect((await imported(bytes.with(-1, 9))).failure.message).toMatch(/damaged gzip.*Nothing/)
  expect(JSON.parse((await imported(bytes)).stdout).keys).toBe(50)
  expect(JSON.parse((await ask(['kv', 'import'], bytes)).stdout).keys).toBe(50)
})

test("export and import avoid Node's global HTTP agent, which may lead to a proxy", async () => {
  const { ask, file } = await agentWith(['a'])
  const viaGlobalAgent = vi.spyOn(http.globalAgent, 'addRequest')
  onTestFinished(() => viaGlobalAgent.mockRestore())
  writeFileSync(file, (await ask(['kv', 'export'])).stdout)
  expect((await ask(['kv', 'import', file])).exitCode).toBe(0)
  expect(viaGlobalAgent).not.toHaveBeenCalled()
})

test.each([
  ['.ndjson.gz', true],
  ['.ZST', true],
  ['.gz.ndjson', false],
])('An export to a name that ends in %s warns that it is plain text: %s', async (end, isWarned) => {
  const { ask, file } = await agentWith(['a'])
  const { exitCode, stderr } = await ask(['kv', 'export', file + end])
  expect([exitCode, stderr.includes('is plain text')]).toEqual([0, isWarned])
})

test('The advice to compress a backup uses no pipe, which would hide a failed export', async () => {
  const { ask, file } = await agentWith(['a'])
  expect((await ask(['kv', 'export', `${file}.gz`])).stderr).toContain('then run gzip on that file')
})

test.each([
  ['export', ['--prefix', 'x'], true],
  ['export', ['--prefix', 'a'], false],
  ['import', ['--prefix', 'a'], false],
  ['import', ['--prefix', 'expired'], false],
])('`kv %s` with %j warns that no key matches: %s', async (verb, flags, isWarned) => {
  const { ask, file } = await agentWith(['a'])
  const expired = { key: 'expired', expiresAt: '2020-01-01T00:00:00.000Z' }
  if (verb === 'import') writeFileSync(file, exportOf({ key: 'a' }, expired))
  const { exitCode, stderr } = await ask(['kv', verb, file, ...flags])
  expect([exitCode, stderr.includes('Warning: no key')]).toEqual([0, isWarned])
})
