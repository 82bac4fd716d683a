// @module-tag slow
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { keyId, readKey } from '../../src/configuration/key.ts'
import { run } from '../commands/run.ts'
import { fakeProcessIo } from '../fakes/fake-process-io.ts'

const [OLD, NEW] = [1, 2].map((byte) => Buffer.alloc(32, byte).toString('base64'))
const shown = (key) => `(hidden, id ${keyId(readKey(key))})`
const eventually = (check) => vi.waitFor(check, { timeout: 20_000 })

function disk() {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-keys-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  return ['--data-dir', folder]
}

async function agent(...flags) {
  const ending = new AbortController()
  const io = fakeProcessIo({ interrupted: ending.signal })
  const places = ['--bind', '127.0.0.1:0', '--http', '127.0.0.1:0']
  const running = run(['agent', ...places, '-o', 'ndjson', ...flags], io)
  const stop = async () => {
    ending.abort(new Error('SIGTERM'))
    return (await running).stderr
  }
  onTestFinished(stop)
  const { gossip, http } = await eventually(() => JSON.parse(io.stdout.lines[0]))
  const get = async (path) => await (await fetch(`http://${http}${path}`)).json()
  const command = (...words) => run([...words, '--http', http])
  const put = (key) => fetch(`http://${http}/v1/kv/${key}`, { method: 'PUT', body: '42' })
  const reaches = (state) =>
    eventually(async () => expect(await get('/readyz')).toMatchObject(state))
  return { command, get, gossip, put, reaches, stop }
}

test('An agent with the wrong gossip key does not become ready until it gets the right key, even if a client has written to it', async () => {
  const seed = await agent('--key', OLD)
  await seed.put('price')
  const refused = await agent('--key', NEW, '--join', seed.gossip)
  await refused.put('own')
  await refused.reaches({
    reasons: [{ code: 'wrong-key', text: expect.stringContaining(seed.gossip) }],
  })
  expect((await refused.command('keys', 'add', OLD)).stderr).toBe('')
  expect((await refused.command('keys', 'use', OLD)).stderr).toBe('')
  await refused.reaches({ status: 'ready' })
  expect(await refused.get('/v1/kv/price')).toBe(42)
  expect(await refused.stop()).not.toContain('in memory')
  expect(await seed.stop()).toContain('stops with 2 keys in memory')
})

test('After a restart, an agent uses its saved gossip key instead of --key, and becomes ready with its stored data even if the cluster rejects that key', async () => {
  const data = disk()
  const first = await agent('--key', OLD, ...data)
  await first.put('price')
  expect(await first.stop()).not.toContain('in memory')
  const seed = await agent('--key', NEW)
  const again = await agent('--key', NEW, '--join', seed.gossip, ...data)
  await again.reaches({ status: 'ready' })
  const check = await run(['agent', '--check', '-o', 'json', '--key', NEW, ...data])
  for (const { values } of [JSON.parse(check.stdout), await again.get('/v1/config')]) {
    expect(values.filter(({ name }) => /^(unused-)?key$/.test(name))).toMatchObject([
      { name: 'key', value: [shown(OLD)], label: join(data[1], 'keyring.json') },
      { name: 'unused-key', value: [shown(NEW)], label: '--key' },
    ])
  }
})

test('When `keys use` is given a gossip key that was never added, the agent logs how to switch back and lists the new key in /v1/config', async () => {
  const { command, get, stop } = await agent('--key', OLD)
  const wayBack = `hearsay keys use ${keyId(readKey(OLD))}`
  expect(await command('keys', 'use', NEW)).toMatchObject({
    exitCode: 0,
    stderr: expect.stringContaining(wayBack),
  })
  const { values } = await get('/v1/config')
  expect(values.find(({ name }) => name === 'key').value).toEqual([NEW, OLD].map(shown))
  expect(await stop()).toContain(wayBack)
})

test.each([
  [false, ['degraded unencrypted']],
  [true, []],
])(
  'With gossipVerifyIncoming=%s, the diagnosis reports %j, and the log warns only if unencrypted traffic is accepted',
  async (isOn, codes) => {
    const { get, stop } = await agent('--key', OLD, '--set', `gossipVerifyIncoming=${isOn}`)
    expect(
      (await get('/v1/view')).verdicts.map(({ code, subject }) => `${code} ${subject}`),
    ).toEqual(codes)
    expect((await stop()).includes('accepts unencrypted')).toBe(!isOn)
  },
)
