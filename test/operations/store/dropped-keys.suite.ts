import { randomBytes } from 'node:crypto'
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { openNativeStore, openStorage } from '@hearsay/kv'
import { expect, it, vi } from 'vitest'
import { hearsayOf, run, startAgent, temporaryFolder, until } from '../../support/index.ts'

const DAY_MS = 86_400_000
const expiresAt = Date.now() + 30 * DAY_MS
const deleted = new Map([
  ['empty', Buffer.alloc(0)],
  ['expiring', Buffer.from('soon')],
  ['large', randomBytes(300_000)],
  ['..', Buffer.from('dots')],
  ['ä/键 ?#%\n\0', randomBytes(50)],
  // More than one message holds, so the file is extended.
  ...Array.from({ length: 40 }, (_, index) => [`key/${index}`, randomBytes(30_000)] as const),
])

/** Three days ago, `away` stopped, and then `stayed` deleted all keys but one. */
async function storeOldData(stayed: string, away: string) {
  const realNow = Date.now
  const clock = vi.spyOn(Date, 'now').mockImplementation(() => realNow() - 3 * DAY_MS)
  const open = async () =>
    openNativeStore({ storage: await openStorage(join(stayed, 'kv')), tombstoneLifeMs: 1_000 })
  const first = await open()
  await first.put('kept', Buffer.from('kept'))
  await Promise.all(
    Array.from(deleted, ([key, value]) =>
      first.put(key, value, key === 'expiring' ? { expiresAt } : {}),
    ),
  )
  await first[Symbol.asyncDispose]()
  cpSync(stayed, away, { recursive: true })
  const second = await open()
  const deletions = Array.from(deleted.keys(), (key) => second.delete(key))
  await Promise.all(deletions)
  await until('the tombstones to go', () => second.stats().tombstones === 0)
  await second[Symbol.asyncDispose]()
  clock.mockRestore()
}

async function keysOf(agent) {
  const lines = await run([...hearsayOf(), 'kv', 'export', '--http', agent.http])
  const entries = lines
    .split('\n')
    .slice(1, -1)
    .map((line) => JSON.parse(line))
  return new Map(entries.map((entry) => [entry.key, [entry.base64, entry.expiresAt]]))
}

async function countOf(agent) {
  const metrics = await (await agent.fetch('/metrics')).text()
  return Number(/^hearsay_kv_keys\S* (\d+)/m.exec(metrics)[1])
}

it('when an agent drops keys, importing the file named in its log restores them on every agent, even after that agent was killed', async () => {
  const [stayed, away] = [temporaryFolder(), temporaryFolder()]
  await storeOldData(stayed, away)
  const first = await startAgent(['--name', 'stayed', '--data-dir', stayed])
  const startAway = () => startAgent(['--name', 'away', '--data-dir', away, '--join', first.gossip])
  const dropping = await startAway()
  await until('the keys to be dropped', async () => (await countOf(dropping)) === 1)
  const [file] = /(?<=hearsay kv import )\S+keys\.ndjson/.exec(dropping.output)
  expect(file).toContain(join(away, 'kv-dropped-'))
  await dropping.kill()
  const second = await startAway()

  const answer = await run([...hearsayOf(), 'kv', 'import', file, '--http', second.http])

  expect(JSON.parse(answer)).toMatchObject({ keys: deleted.size, expired: 0 })
  const expected = new Map(
    [...deleted, ['kept', Buffer.from('kept')] as const].map(([key, value]) => [
      key,
      [
        value.toString('base64'),
        key === 'expiring' ? new Date(expiresAt).toISOString() : undefined,
      ],
    ]),
  )
  await until('the keys to spread', async () => (await countOf(first)) === expected.size)
  expect(await keysOf(first)).toEqual(expected)
  expect(await keysOf(second)).toEqual(expected)
})
