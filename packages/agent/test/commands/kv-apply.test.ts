import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { kvLimits, openGoExampleStore, openNativeStore } from '@hearsay/kv'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { ignoreStalls } from '../../../../test/support/stalls.ts'
import { temporaryDirectory } from '../../../kv/test/storage/contents.ts'
import { settingsOf } from '../../src/cli/apply/settings-file.ts'
import { DataDirectory } from '../../src/daemon/disk/data-directory.ts'
import { memberJson } from '../../src/daemon/events/member-json.ts'
import { HttpServer } from '../../src/daemon/http/server/server.ts'
import { memberOf } from '../fakes/fake-memberlist.ts'
import { fakeProcessIo } from '../fakes/fake-process-io.ts'
import { listening } from './listening.ts'
import { run } from './run.ts'

ignoreStalls()

const read = (text: string) =>
  Object.fromEntries([...settingsOf(text, 'f.json', 'p/')].map(([key, it]) => [key, String(it)]))

describe('settingsOf', () => {
  // Apart from the numbers, these values are the output of `jq -cj .a`.
  test.each([
    ['"caf\\u00e9 \\"1\\"\\n\\\\"', 'café "1"\n\\'],
    ['""', ''],
    ['"{a: [1, 2]}"', '{a: [1, 2]}'],
    ['null', 'null'],
    ['false', 'false'],
    ['{ }', '{}'],
    ['[ "x" ]', '["x"]'],
    [
      '{ "b": [ 1, { "b": "\\u00e9, :" } ],\r\n "2": 0, "1": 0 }',
      '{"b":[1,{"b":"é, :"}],"2":0,"1":0}',
    ],
    ['1098765432109876543', '1098765432109876543'],
    ['[1.10, -0, 1E400]', '[1.10,-0,1E400]'],
  ])('stores %s as %s', (written, stored) => {
    expect(read(`{"a": ${written}, "z": ${written}}`)).toEqual({ 'p/a': stored, 'p/z': stored })
  })

  test('takes any name, also one that is special in JavaScript', () => {
    expect(read('{"__proto__": 1, "中/.. ": 2}')).toEqual({ 'p/__proto__': '1', 'p/中/.. ': '2' })
  })

  test('takes a key of the greatest length', () => {
    expect(Object.keys(read(`{"${'k'.repeat(510)}": 1}`))).toHaveLength(1)
  })

  test.each([
    ['{"a": 1,\n"b": 2,\n"\\u0061": 3}', 'f.json, line 3: the name "a" occurs twice.'],
    ['{"a": [{"b": 1, "b": 2}]}', 'the name "b" occurs twice'],
    ['{}', 'f.json is an empty object.'],
    ['', 'f.json is not JSON: it is empty.'],
    ['[1]', 'is not a JSON object'],
    ['null', 'is not a JSON object'],
    ['"a"', 'is not a JSON object'],
    ['{"a": 1,\n}', 'line 1 has a trailing comma'],
    ['{"a": "\\ud83d"}', 'half of a surrogate pair'],
    ['{"\\ud83d": 1}', 'half of a surrogate pair'],
    [`{\n"${'é'.repeat(256)}": 1}`, 'line 2: the key has 514 bytes with its prefix'],
  ])('refuses invalid file %#', (text, sentence) => {
    expect(() => read(text)).toThrow(sentence)
  })

  test('refuses a value over the limit', { tags: 'slow' }, () => {
    const text = JSON.stringify({ a: '\n'.repeat(kvLimits.valueBytes + 1) })
    expect(() => read(text)).toThrow(`the value has ${kvLimits.valueBytes + 1} bytes`)
  })
})

async function agentWith(keys: Record<string, string> = {}, open = openNativeStore) {
  const store = await open()
  onTestFinished(() => store[Symbol.asyncDispose]())
  for (const [key, value] of Object.entries(keys)) await store.put(key, Buffer.from(value))
  const agent = await listening({ store })
  const file = join(temporaryDirectory(), 'settings.json')
  const words = (settings: object | Buffer, ...flags: string[]) => {
    writeFileSync(file, Buffer.isBuffer(settings) ? settings : JSON.stringify(settings))
    return ['kv', 'apply', file, '--prefix', 'app/', ...flags]
  }
  const entries = () => store.list({ limit: 1_000 }).entries
  const contents = () =>
    Object.fromEntries(
      entries().map(({ key }) => [key, Buffer.from(store.get(key).value).toString()]),
    )
  /** An address of the agent at which `onCall` sees each request first, and can drop it. */
  const through = async (onCall) => {
    const pass = async (request, reply) => {
      if ((await onCall(request)) === 'drop') request.socket.destroy()
      else agent.answer(request, reply)
    }
    const server = await HttpServer.listen(
      { host: '127.0.0.1', port: 0 },
      (request, reply) => void pass(request, reply),
    )
    onTestFinished(() => server[Symbol.asyncDispose]())
    return fakeProcessIo({ environment: { HEARSAY_HTTP: `127.0.0.1:${server.bound.port}` } })
  }
  const apply = (...given: Parameters<typeof words>) => agent.ask(words(...given))
  return { ...agent, apply, contents, entries, file, through, words }
}

const before = { 'app-dev/x': '0', 'app/old': '0', 'app/port': '80', 'app/same': 'yes' }
const settings = { port: 8080, same: 'yes', fresh: [true] }
const pruned = { 'app-dev/x': '0', 'app/fresh': '[true]', 'app/port': '8080', 'app/same': 'yes' }

describe('hearsay kv apply', () => {
  test('adds and changes keys, and keeps those that are not in the file', async () => {
    const { apply, contents } = await agentWith(before)
    expect(JSON.parse((await apply(settings)).stdout)).toEqual({
      added: ['app/fresh'],
      changed: ['app/port'],
      deleted: [],
      kept: ['app/old'],
      unchanged: 1,
      dryRun: false,
      members: [],
      down: [],
    })
    expect(contents()).toEqual({ ...pruned, 'app/old': '0' })
  })

  test('deletes the other keys under the prefix with --prune, and prints each change', async () => {
    const { apply, contents } = await agentWith(before)
    expect((await apply(settings, '--prune', '-o', 'table')).stdout).toBe(
      '+ app/fresh\n~ app/port\n- app/old\n1 added, 1 changed, 1 deleted, 1 unchanged.\n',
    )
    expect(contents()).toEqual(pruned)
  })

  test('changes nothing with --dry-run', async () => {
    const { apply, contents } = await agentWith(before)
    const { stdout } = await apply(settings, '--prune', '--dry-run', '-o', 'table')
    expect(stdout).toContain('- app/old\nDry run: 1 added, 1 changed, 1 deleted')
    expect(contents()).toEqual(before)
  })

  test('changes no version in a second run, even of a value that needs its own request', async () => {
    const { apply, entries } = await agentWith()
    const large = { ...settings, large: 'x'.repeat(1_100_000) }
    await apply(large, '--prune')
    const first = entries()
    expect(JSON.parse((await apply(large, '--prune')).stdout).unchanged).toBe(4)
    expect(entries()).toEqual(first)
  })

  test('writes a key again if its value is right, but it would expire', async () => {
    const { apply, store } = await agentWith()
    await store.put('app/a', Buffer.from('1'), { ttlMs: 60_000 })
    await apply({ a: 1 })
    expect(store.get('app/a').expiresAt).toBeUndefined()
  })

  test.each([
    ['UTF-8 with a byte order mark', Buffer.from('\ufeff{\r\n"a": "é"\r\n}\r\n')],
    ["PowerShell's UTF-16", Buffer.from('\ufeff{"a": "é"}\r\n', 'utf16le')],
  ])('reads a file in %s', async (_, bytes) => {
    const { apply, contents } = await agentWith()
    await apply(bytes)
    expect(contents()).toEqual({ 'app/a': 'é' })
  })

  test('reads stdin', async () => {
    const { ask, contents } = await agentWith()
    await ask(['kv', 'apply', '-', '--prefix', 'app:'], '{"a": 1}')
    expect(contents()).toEqual({ 'app:a': '1' })
  })

  test('names stdin as the place of a mistake', async () => {
    const { ask } = await agentWith()
    const { failure } = await ask(['kv', 'apply', '-', '--prefix', 'app:'], '{}')
    expect(failure?.message).toContain('stdin is an empty object')
  })

  test.each([
    ['a mistake at the end of the file', Buffer.from('{"a": 1, "b": 2, "b": 3}')],
    ['Latin-1', Buffer.from('{"a": "é"}', 'latin1')],
    ['an empty object', {}],
  ])('changes nothing for %s', async (_, given) => {
    const { apply, contents } = await agentWith(before)
    expect((await apply(given, '--prune')).exitCode).toBe(2)
    expect(contents()).toEqual(before)
  })

  test.each([
    [[], 'missing or empty'],
    [['--prefix', ''], 'missing or empty'],
    [['--prefix', 'app'], 'also matches "app-dev/"'],
  ])('refuses the prefix %j, whatever HEARSAY_PREFIX says', async (flags, sentence) => {
    const { environment } = await agentWith()
    const io = fakeProcessIo({
      environment: { ...environment, HEARSAY_PREFIX: 'app/' },
      stdin: '{"a":1}',
    })
    expect((await run(['kv', 'apply', '-', ...flags], io)).failure?.message).toContain(sentence)
  })

  test('refuses an agent that may lack keys', async () => {
    const { agent, apply, contents } = await agentWith(before)
    vi.spyOn(agent.completeness, 'reasonAfterWaiting').mockResolvedValue('behind')
    expect((await apply(settings, '--prune')).failure?.message).toContain('may lack keys')
    expect(contents()).toEqual(before)
  })

  test.each(['APP_', 'app-'])('takes the prefix %s', async (prefix) => {
    const { ask, contents } = await agentWith()
    await ask(['kv', 'apply', '-', '--prefix', prefix], '{"a": 1}')
    expect(contents()).toEqual({ [`${prefix}a`]: '1' })
  })

  test.each([
    ['an agent', { map: true }, ['bob']],
    ['a program without a disk', { map: true, isMapInMemory: true }, []],
    ['a member without a store', {}, []],
  ])('writes unchanged keys only while a store is down (failed: %s)', async (_, speaks, down) => {
    const { apply, list, store } = await agentWith({ 'app/a': '1' })
    const { version } = store.get('app/a')
    list.tell({
      type: 'fail',
      member: memberOf('bob', { state: 'failed', speaks, since: Date.now() }),
      from: 'self',
    })
    expect(JSON.parse((await apply({ a: 1 })).stdout)).toMatchObject({ down, unchanged: 1 })
    expect(store.get('app/a').version !== version).toBe(down.length > 0)
  })

  test('counts a failure that another agent has reported as down', async () => {
    const { agent } = await listening()
    const at = Date.now()
    agent.failures.adopt(memberJson(memberOf('bob', { port: 1 })), at, { by: 'amy', at })
    expect(agent.diagnosis.downStores()).toEqual(['bob'])
  })

  test('warns that the keys of an agent that is down cannot be pruned', async () => {
    const { agent, apply } = await agentWith()
    vi.spyOn(agent.diagnosis, 'downStores').mockReturnValue(['bob'])
    expect((await apply(settings, '-o', 'table')).stdout).toMatch(/Down: bob\..* cannot be pruned/)
  })

  test('names the agents that have confirmed the keys, but not in a dry run', async () => {
    const { apply, store } = await agentWith()
    vi.spyOn(store.driver.replica, 'stepSync').mockReturnValue({ done: ['bob'], pending: [] })
    expect((await apply(settings, '--dry-run', '-o', 'table')).stdout).not.toContain('Confirmed')
    expect((await apply(settings, '-o', 'table')).stdout).toContain('Confirmed by bob.')
  })

  test('counts a saved member that has not come back since a restart as down', async () => {
    const data = new DataDirectory(temporaryDirectory())
    data.saveMembers([memberOf('bob', { port: 1 })])
    const { agent } = await listening({ data })
    expect(agent.diagnosis.downStores()).toEqual(['bob'])
  })

  test.each([
    ['changes a key that looked unchanged', (store) => store.put('app/same', 'no'), 'app/same'],
    ['deletes such a key', (store) => store.delete('app/same'), 'app/same'],
    ['adds a key', (store) => store.put('app/other', '1'), 'app/other'],
  ])('fails if an overlapping run %s', async (_, overlap, key) => {
    const { store, through, words } = await agentWith(before)
    const io = await through(({ method }) => method === 'POST' && overlap(store))
    const { exitCode, failure } = await run(words(settings, '--prune'), io)
    expect(exitCode).toBe(1)
    expect(failure?.message).toContain(`Another client has changed "${key}"`)
  })

  test('counts the further keys that an overlapping run has changed', async () => {
    const { store, through, words } = await agentWith(before)
    const overlap = () => Promise.all(['a', 'b', 'c'].map((key) => store.put(`app/${key}`, '1')))
    const io = await through(({ method }) => method === 'POST' && overlap())
    const { failure } = await run(words(settings, '--prune'), io)
    expect(failure?.message).toContain('"app/a" and 2 more')
  })

  test.each([
    ['before', (url) => url.startsWith('/v1/sync'), 'Nothing was changed.'],
    ['after', (url) => url.includes('confirm'), '2 of 2 changes'],
  ])('fails, and names an agent that is silent %s the writes', async (_, isDue, outcome) => {
    const { store, through, words } = await agentWith(before)
    const { driver } = store
    const io = await through(({ url }) => {
      if (!isDue(url)) return
      driver.present('bob')
      const { now, wallMs } = driver.instant()
      driver.instant = () => ({ now: now + 60_000, wallMs })
    })
    const { failure } = await run(words(settings), io)
    expect(failure?.message).toContain('The exchange of keys with bob did not finish')
    expect(failure?.message).toContain(outcome)
  })

  test("stores strings as JSON in an application's map", async () => {
    const { ask, contents } = await agentWith({ 'flags/colour': '"red"' })
    await ask(['kv', 'apply', '-', '--prefix', 'flags/'], '{"colour": "blue", "v": "1.10", "n": 1}')
    expect(contents()).toEqual({ 'flags/colour': '"blue"', 'flags/v': '"1.10"', 'flags/n': '1' })
  })

  test.each([
    ['my%20flags/', { 'my%20flags/a': '"b"' }, undefined],
    ['my flags/', {}, expect.stringContaining('begin with my%20flags/. Nothing was changed.')],
  ])("needs a map's name percent-encoded (prefix: %s)", async (prefix, stored, message) => {
    const { ask, contents, inspector } = await agentWith()
    inspector.maps.isUsed = async (map) => map === 'my flags'
    const { failure } = await ask(['kv', 'apply', '-', '--prefix', prefix], '{"a": "b"}')
    expect(failure?.message).toEqual(message)
    expect(contents()).toEqual(stored)
  })

  test.each(['my settings/', '100%/'])('takes the prefix %s if it is no map', async (prefix) => {
    const { ask, contents } = await agentWith()
    await ask(['kv', 'apply', '-', '--prefix', prefix], '{"a": "b"}')
    expect(contents()).toEqual({ [`${prefix}a`]: 'b' })
  })

  test.each([
    [{ a: 1, b: 'text' }, {}],
    [{ a: 1 }, { 'app/a': '1' }],
  ])('refuses only strings while the application does not answer: %j', async (given, stored) => {
    const { apply, contents, inspector } = await agentWith()
    inspector.maps.isUsed = async () => undefined
    await apply(given)
    expect(contents()).toEqual(stored)
  })

  test('writes strings while the application does not answer if no map can have the prefix', async () => {
    const { ask, contents, inspector } = await agentWith()
    inspector.maps.isUsed = async () => undefined
    await ask(['kv', 'apply', '-', '--prefix', 'APP_'], '{"a": "text"}')
    expect(contents()).toEqual({ APP_a: 'text' })
  })

  test("leaves a map's strings alone while no process has opened the map", async () => {
    const map = { 'app/colour': '"red"', 'app/n': '1', 'app/v': '"1.10"' }
    const { apply, contents } = await agentWith(map)
    const { failure } = await apply({ n: 2, colour: 'blue', v: '1.10', fresh: 'x' })
    expect(failure?.message).toContain('"app/colour" is a JSON string')
    expect(contents()).toEqual(map)
  })

  test.each([
    ['another string is plain text', 'app/', { a: '"x"', b: 'y' }, { a: 'x', b: 'y' }],
    ['the file has the quotes too', 'app/', { a: '"x"' }, { a: '"y"' }],
    ['a number replaces it', 'app/', { a: '"x"' }, { a: 1 }],
    ['it only begins with a quote', 'app/', { a: '"x" wide' }, { a: 'x' }],
    ['it only ends with a quote', 'app/', { a: '12"' }, { a: 'x' }],
    ['it is a single quote', 'app/', { a: '"' }, { a: 'x' }],
    ['no map has such a prefix', 'APP_', { a: '"x"' }, { a: 'x' }],
  ])('replaces a value in quotes if %s', async (_, prefix, stored, file) => {
    const keysOf = (values) =>
      Object.fromEntries(
        Object.entries(values).map(([key, value]) => [prefix + key, String(value)]),
      )
    const { ask, contents } = await agentWith(keysOf(stored))
    await ask(['kv', 'apply', '-', '--prefix', prefix], JSON.stringify(file))
    expect(contents()).toEqual(keysOf(file))
  })

  test('does not say that nothing was changed after it has changed keys', async () => {
    const { agent, through, words } = await agentWith(before)
    const io = await through(({ method }) => {
      agent.readiness.isLeaving = method === 'DELETE'
    })
    expect((await run(words(settings, '--prune'), io)).failure?.message).toBe(
      'This member is leaving and takes no more writes. The run stopped with 2 of 3 changes confirmed by this agent. You can repeat it.',
    )
  })

  test("applies the file with a warning at an agent that uses the Go example's protocol", async () => {
    const { contents, through, words } = await agentWith(before, openGoExampleStore)
    const io = await through(() => {})
    await run(words(settings, '--prune'), io)
    expect(contents()).toEqual(pruned)
    expect(io.stderr.text).toContain('It cannot wait for the other agents')
  })

  test('deletes nothing if a write fails', async () => {
    const { contents, through, words } = await agentWith(before)
    await run(
      words(settings, '--prune'),
      await through(({ method }) => method === 'POST' && 'drop'),
    )
    expect(contents()).toEqual(before)
  })

  test('says that it was cut off, and a second run does the rest', async () => {
    const { apply, contents, through, words } = await agentWith(before)
    const io = await through(({ method }) => method === 'DELETE' && 'drop')
    const { exitCode, failure } = await run(words(settings, '--prune'), io)
    expect(exitCode).toBe(3)
    expect(failure?.message).toContain(
      'stopped with 2 of 3 changes confirmed by this agent. You can repeat it.',
    )
    await apply(settings, '--prune')
    expect(contents()).toEqual(pruned)
  })

  test('says how far it got when it is interrupted', async () => {
    const { through, words } = await agentWith(before)
    const interruption = new AbortController()
    const io = await through(({ method }) => method === 'DELETE' && interruption.abort())
    const running = run(words(settings, '--prune'), { ...io, interrupted: interruption.signal })
    await expect(running).rejects.toThrow('aborted')
    expect(io.stderr.text).toContain('stopped with 2 of 3 changes confirmed')
  })

  test('succeeds if another client deletes a key that it was about to prune', async () => {
    const { store, through, words } = await agentWith(before)
    const io = await through(({ method }) => method === 'DELETE' && store.delete('app/old'))
    expect((await run(words(settings, '--prune'), io)).exitCode).toBe(0)
  })

  test('compares and writes thousands of keys in a few requests', { tags: 'slow' }, async () => {
    const { apply, store, through, words } = await agentWith()
    const many = (value: number) =>
      Object.fromEntries(Array.from({ length: 3_000 }, (_, n) => [`k${n}`, value]))
    await apply(many(1))
    const calls = []
    const { stdout } = await run(words(many(2)), await through(({ url }) => calls.push(url)))
    expect(JSON.parse(stdout).changed).toHaveLength(3_000)
    expect(Buffer.from(store.get('app/k2999').value).toString()).toBe('2')
    expect(calls.length).toBeLessThan(12)
  })
})
