import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { openGoExampleStore, openNativeStore } from '@hearsay/kv'
import { prefixOf } from 'hearsay/internal'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { ignoreStalls } from '../../../../test/support/stalls.ts'
import { temporaryDirectory } from '../../../kv/test/storage/contents.ts'
import { RESERVED } from '../../../toolkit/src/common/checks.ts'
import { headerLine, lastLine, partOf } from '../../src/contract/export-format.ts'
import { HttpServer } from '../../src/daemon/http/server/server.ts'
import { fakeProcessIo } from '../fakes/fake-process-io.ts'
import { listening } from './listening.ts'
import { run } from './run.ts'

ignoreStalls()

const saved = { 'app-dev/a': '0', 'app/changed': '0', 'app/deleted': '0', 'app/same': '0' }
const edited = {
  'app-dev/a': '1',
  'app-dev/added': '1',
  'app/added': '1',
  'app/changed': '1',
  'app/same': '0',
}
const restoredUnderApp = { ...saved, 'app-dev/a': '1', 'app-dev/added': '1' }

async function agentWith(keys = saved, open = openNativeStore) {
  const store = await open()
  onTestFinished(() => store[Symbol.asyncDispose]())
  const contents = () =>
    Object.fromEntries(
      store.list().entries.map(({ key }) => [key, Buffer.from(store.get(key).value).toString()]),
    )
  const become = async (wanted) => {
    for (const key of Object.keys(contents())) if (!(key in wanted)) await store.delete(key)
    for (const [key, value] of Object.entries(wanted)) await store.put(key, Buffer.from(value))
  }
  await become(keys)
  const api = await listening({ store })
  const file = join(temporaryDirectory(), 'keys')
  const backUp = async (...flags) => {
    const ran = await api.ask(['kv', 'export', file, ...flags])
    expect(ran.failure).toBeUndefined()
    return ran
  }
  const edit = (change) => writeFileSync(file, change(readFileSync(file, 'utf8')))
  /** Imports the file. `onCall` sees each request before the agent does. */
  const restore = async (flags = [], { onCall = () => {}, variables = {} } = {}) => {
    const pass = async (request, reply) => {
      await Promise.resolve(onCall(request, reply))
      api.answer(request, reply)
    }
    const at = { host: '127.0.0.1', port: 0 }
    await using server = await HttpServer.listen(at, (request, reply) => void pass(request, reply))
    const environment = { ...variables, HEARSAY_HTTP: `127.0.0.1:${server.bound.port}` }
    return await run(['kv', 'import', file, ...flags], fakeProcessIo({ environment }))
  }
  return { ...api, backUp, become, contents, edit, file, restore }
}

/** An agent whose keys have been edited since its backup. */
async function afterEdits(...exportFlags) {
  const agent = await agentWith()
  await agent.backUp(...exportFlags)
  await agent.become(edited)
  return agent
}

const asBefore017 = (text) => text.replace(/,"prefix".*\}/, '}')

describe('hearsay kv import --prune', () => {
  test('undoes changes, deletes and additions, and does not write an unchanged key', async () => {
    const { contents, restore, store } = await afterEdits()
    const { version } = store.get('app/same')
    expect(JSON.parse((await restore(['--prune'])).stdout)).toEqual({
      added: ['app/deleted'],
      changed: ['app-dev/a', 'app/changed'],
      deleted: ['app-dev/added', 'app/added'],
      kept: [],
      unchanged: 1,
      expired: 0,
      dryRun: false,
      members: [],
      down: [],
    })
    expect([contents(), store.get('app/same').version]).toEqual([saved, version])
  })

  test('writes an unchanged key too while an agent is down', async () => {
    const { agent, restore, store } = await afterEdits()
    const { version } = store.get('app/same')
    vi.spyOn(agent.diagnosis, 'downStores').mockReturnValue(['bob'])
    expect((await restore(['--prune', '-o', 'table'])).stdout).toContain('Down: bob.')
    expect(store.get('app/same').version).not.toBe(version)
  })

  test.each([
    [['--prefix', 'app/'], []],
    [[], ['--prefix', 'app/']],
    [
      ['--prefix', 'app'],
      ['--prefix', 'app/'],
    ],
  ])('stays within the prefix (export %j, import %j)', async (exported, imported) => {
    const { contents, restore } = await afterEdits(...exported)
    expect((await restore(['--prune', ...imported])).failure).toBeUndefined()
    expect(contents()).toEqual(restoredUnderApp)
  })

  test('takes a file that records no prefix if --prefix is given', async () => {
    const { contents, edit, restore } = await afterEdits()
    edit(asBefore017)
    await restore(['--prune', '--prefix', 'app/'])
    expect(contents()).toEqual(restoredUnderApp)
  })

  test.each([
    ['covers only the keys under "app/"', ['--prefix', 'app'], String],
    ['covers only the keys under "app/"', ['--prefix', 'app-dev/'], String],
    ['No key in the backup begins with', ['--prefix', 'app/add'], String],
    ['does not record which keys', [], asBefore017],
    ['does not end in a separator', ['--prefix', 'app'], asBefore017],
    ['No key in the backup begins with', ['--prefix', 'app-dev/'], asBefore017],
    ['edited in its last line', [], (text) => text.replace('"prefix":"app/"', '"prefix":""')],
    ['edited in its last line', [], (text) => text.replace('"complete"', '"compl"')],
    [
      'edited in its last line',
      [],
      (text) => text.replace(/.*app\/same.*\n/, '').replace('"keys":3', '"keys":2'),
    ],
    ['truncated', [], (text) => text.replace(/.*"keys".*/, '')],
    ['has no keys', [], () => headerLine() + lastLine(0, { prefix: '', complete: true })],
  ])('changes nothing, and says "%s" (%j, case %#)', async (sentence, flags, spoil) => {
    const { contents, edit, restore } = await afterEdits('--prefix', 'app/')
    edit(spoil)
    expect((await restore(['--prune', ...flags])).failure.message).toContain(sentence)
    expect(contents()).toEqual(edited)
  })

  test.each([
    ['app/', ['--prefix', 'app/'], 0],
    ['app', [], 2],
  ])(
    'takes HEARSAY_PREFIX=%s only from a file with that prefix (%j)',
    async (prefix, flags, code) => {
      const { restore } = await afterEdits(...flags)
      const variables = { HEARSAY_PREFIX: prefix }
      expect((await restore(['--prune'], { variables })).exitCode).toBe(code)
    },
  )

  test('cannot be turned on by HEARSAY_PRUNE', async () => {
    const { contents, restore } = await afterEdits()
    const { stderr } = await restore([], { variables: { HEARSAY_PRUNE: 'true' } })
    expect(stderr).toContain('HEARSAY_PRUNE is ignored')
    expect(contents()).toEqual({ ...edited, ...saved })
  })

  test('refuses an agent that may lack keys, which an import without it can restore', async () => {
    const { agent, contents, restore } = await afterEdits()
    vi.spyOn(agent.completeness, 'reasonAfterWaiting').mockResolvedValue('damaged')
    expect((await restore(['--prune'])).failure.message).toContain('may lack keys')
    expect(contents()).toEqual(edited)
    expect((await restore()).exitCode).toBe(0)
  })

  test("neither deletes the toolkit's records nor fails if they change meanwhile", async () => {
    const record = (name) => prefixOf(`${RESERVED}jobs`) + name
    const { backUp, contents, restore, store } = await agentWith({ [record('old')]: '0' })
    await backUp()
    await store.put(record('new'), '1')
    const onCall = ({ url }) => url.includes('confirm') && store.put(record('old'), '1')
    expect((await restore(['--prune'], { onCall })).failure).toBeUndefined()
    expect(contents()).toEqual({ [record('new')]: '1', [record('old')]: '1' })
  })

  test('restores each expiry, and deletes a key whose saved value has expired', async () => {
    const { file, restore, store } = await agentWith({ expired: '0', expires: '0' })
    const [value, later] = [Buffer.from('0'), '2100-01-01T00:00:00Z']
    await store.put('lasts', value, { expiresAt: Date.parse(later) })
    await store.put('same', value, { expiresAt: Date.parse(later) })
    const { lines } = partOf([
      { key: 'expired', value, expiresAt: '2020-01-01T00:00:00Z' },
      { key: 'expires', value, expiresAt: later },
      { key: 'lasts', value },
      { key: 'same', value, expiresAt: later },
    ])
    writeFileSync(file, headerLine() + String(lines) + lastLine(4, { prefix: '', complete: true }))
    expect(JSON.parse((await restore(['--prune'])).stdout)).toMatchObject({
      changed: ['expires', 'lasts'],
      deleted: ['expired'],
      expired: 1,
    })
    const expiries = store.list().entries.map(({ expiresAt }) => expiresAt)
    expect(expiries).toEqual([Date.parse(later), undefined, Date.parse(later)])
  })

  test("judges by the agent's clock whether a saved value has expired", async () => {
    const { file, restore } = await agentWith({ key: '0' })
    // A value of this size is sent in a request of its own.
    const value = Buffer.alloc(1_048_576)
    const { lines } = partOf([{ key: 'key', value, expiresAt: '2020-01-01T00:00:00Z' }])
    writeFileSync(file, headerLine() + String(lines) + lastLine(1, { prefix: '', complete: true }))
    const methods = new Set()
    const onCall = ({ method }, reply) => {
      methods.add(method)
      reply.setHeader('date', 'Tue, 31 Dec 2019 23:00:00 GMT')
    }
    const { stdout } = await restore(['--prune'], { onCall })
    expect(JSON.parse(stdout)).toMatchObject({ changed: ['key'], deleted: [], expired: 0 })
    expect([...methods]).toEqual(['GET', 'PUT'])
  })

  test.each([
    [{ ttlMs: 3_600_000 }, 0],
    [{}, 1],
  ])('accepts that a key vanishes meanwhile only if it can expire (%j)', async (options, code) => {
    const { backUp, restore, store } = await agentWith()
    await store.put('brief', '0', options)
    await backUp()
    const onCall = ({ url }) => url.includes('confirm') && store.delete('brief')
    expect((await restore(['--prune'], { onCall })).exitCode).toBe(code)
  })

  test('checks all of a pipe before the first change', async () => {
    const { ask, contents, file } = await afterEdits()
    const text = readFileSync(file, 'utf8')
    await ask(['kv', 'import', '--prune'], text.slice(0, -9))
    expect(contents()).toEqual(edited)
    await ask(['kv', 'import', '--prune'], gzipSync(text))
    expect(contents()).toEqual(saved)
  })

  test("deletes the empty key that the Go example's store allows", async () => {
    const { backUp, contents, restore, store } = await agentWith(saved, openGoExampleStore)
    await backUp()
    await store.put('', '1')
    await restore(['--prune'])
    expect(contents()).toEqual(saved)
  })
})

describe('hearsay kv import --dry-run', () => {
  test.each([
    [['--prune'], '- app/added\nDry run: 1 added, 1 changed, 1 deleted'],
    [[], 'Nothing was written.\nKeys that are not in the file: 1.'],
  ])('with %j prints the changes, and makes none', async (flags, text) => {
    const { contents, restore } = await afterEdits('--prefix', 'app/')
    expect((await restore(['--dry-run', '-o', 'table', ...flags])).stdout).toContain(text)
    expect(contents()).toEqual(edited)
  })

  test('fails like the import itself if the prefix matches no key', async () => {
    const { restore } = await afterEdits()
    expect((await restore(['--dry-run', '--prefix', 'ap/'])).exitCode).toBe(1)
  })
})

describe('hearsay kv import', () => {
  test('names the agents that have confirmed the keys', async () => {
    const { restore, store } = await afterEdits()
    vi.spyOn(store.driver.replica, 'stepSync').mockReturnValue({ done: ['bob'], pending: [] })
    expect((await restore(['-o', 'table'])).stdout).toContain('Confirmed by bob.')
  })

  test('fails if a live agent does not confirm the keys', async () => {
    const { restore, store } = await afterEdits()
    const { driver } = store
    const onCall = ({ url }) => {
      if (!url.includes('confirm')) return
      driver.present('bob')
      const { now, wallMs } = driver.instant()
      driver.instant = () => ({ now: now + 60_000, wallMs })
    }
    expect((await restore([], { onCall })).failure.message).toMatch(
      /with bob did not finish.*has imported 4 keys/,
    )
  })

  test("warns that it cannot wait at an agent with the Go example's protocol", async () => {
    const { backUp, restore } = await agentWith(saved, openGoExampleStore)
    await backUp()
    expect((await restore()).stderr).toContain('It cannot wait for the other agents')
  })
})

describe('An export is marked as incomplete, and so cannot prune,', () => {
  test.each([
    [
      'if it was forced',
      ['--allow-incomplete'],
      (agent) => vi.spyOn(agent.completeness, 'reasonAfterWaiting').mockResolvedValue('cut-off'),
    ],
    [
      'if the agent runs on a copied data directory',
      [],
      (agent) => vi.spyOn(agent, 'copyOf', 'get').mockReturnValue('bob'),
    ],
  ])('%s', async (_, flags, weaken) => {
    const [source, target] = [await agentWith(), await agentWith(edited)]
    weaken(source.agent)
    expect((await source.backUp(...flags)).stderr).toContain('marked as incomplete')
    const { failure } = await target.ask([
      'kv',
      'import',
      source.file,
      '--prune',
      '--prefix',
      'app/',
    ])
    expect(failure.message).toContain('marked as incomplete')
    expect(target.contents()).toEqual(edited)
    expect((await target.ask(['kv', 'import', source.file])).exitCode).toBe(0)
  })
})

test('An empty export may replace an empty export that has another prefix', async () => {
  const { backUp, file } = await agentWith()
  await backUp('--prefix', 'none/')
  await backUp('--prefix', 'neither/')
  expect(readFileSync(file, 'utf8')).toContain('"prefix":"neither/"')
})

test('The export of the last agent is complete, although it has not reached its join addresses', async () => {
  const { agent, backUp, file } = await agentWith()
  vi.spyOn(agent.completeness, 'reasonAfterWaiting').mockResolvedValue(undefined)
  vi.spyOn(agent.readiness.firstCopy, 'isOver', 'get').mockReturnValue(false)
  vi.spyOn(agent.readiness.firstCopy, 'isIncomplete', 'get').mockReturnValue(true)
  expect((await backUp()).stderr).not.toContain('Warning')
  expect(readFileSync(file, 'utf8')).toContain('"complete":true')
})
