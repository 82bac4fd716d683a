// @module-tag slow
import { describe, expect, test, vi } from 'vitest'
import { slowIt, variants } from '../../../../test/support/variants.ts'
import { agent, hearsay } from './hearsay.ts'

/** One agent stands still while the other takes 50 large writes. */
async function writtenAlone() {
  const patient = ['--set', 'probeIntervalMs=30000']
  const stays = agent('--name', 'stays', ...patient)
  const { gossip, http } = await stays.event('ready')
  const goes = agent('--name', 'goes', '--join', gossip, ...patient)
  const url = `http://${(await goes.event('ready')).http}/v1/kv`
  const put = (path, body) => fetch(`${url}/${path}`, { method: 'PUT', body })
  await goes.event('join', ({ member }) => member.name === 'stays')
  await put('first?acks=1&timeout=20s', '')
  stays.signal('SIGSTOP')
  await Promise.all(Array.from({ length: 50 }, (_, key) => put(key, Buffer.alloc(100_000))))
  return { stays, goes, http }
}

describe('When the only agent that still holds the data shuts down, it', () => {
  test.each(variants('SIGKILL', 'SIGTERM'))(
    'first transfers its keys to a seed agent that was stopped with %s and restarted empty',
    async (signal) => {
      // Nothing but the search of the leaving agent finds the seed again.
      const passive = ['--set', 'probeIntervalMs=30000', '--set', 'reconnectIntervalMs=0']
      const seed = agent('--name', 'seed', ...passive)
      const { gossip } = await seed.event('ready')
      const last = agent('--name', 'last', '--join', gossip, ...passive)
      const url = async (each) => `http://${(await each.event('ready')).http}/v1/kv/config`
      await last.event('join', ({ member }) => member.name === 'seed')
      await fetch(`${await url(last)}?acks=1&timeout=20s`, { method: 'PUT', body: 'real' })
      seed.signal(signal)
      await seed.ended
      const restarted = agent('--name', 'seed', '--bind', gossip, ...passive)
      await restarted.event('ready')
      last.signal('SIGTERM')
      await last.ended
      expect(await (await fetch(await url(restarted))).text()).toBe('real')
    },
  )
})

describe("When an agent's only peer has just begun to copy the agent's keys,", () => {
  async function copying(count: number, ...flags: string[]) {
    const goes = agent('--name', 'goes')
    const { gossip, http } = await goes.event('ready')
    const body = Buffer.alloc(500_000)
    for (let key = 0; key < count; key++)
      await fetch(`http://${http}/v1/kv/${key}`, { method: 'PUT', body })
    const stays = agent('--name', 'stays', '--join', gossip, ...flags)
    const url = `http://${(await stays.event('ready')).http}`
    const keys = async () => (await (await fetch(`${url}/v1/stats`)).json()).kv.keys
    await vi.waitUntil(keys, { interval: 1, timeout: 100_000 })
    return { goes, keys, stays, url }
  }

  test('the agent hands all keys over to that peer if it is told to stop', async () => {
    const { goes, keys, stays } = await copying(100)
    goes.signal('SIGTERM')
    await stays.event('leave')
    expect([await keys(), stays.stderr.includes('went away')]).toEqual([100, false])
  })

  test('the peer warns and marks its own store as incomplete if the agent crashes', async () => {
    // The copy cannot finish, because the newcomer has too little room.
    const { goes, stays, url } = await copying(5, '--kv-max-bytes', '1MiB')
    goes.signal('SIGKILL')
    await stays.event('warning', ({ code }) => code === 'kv-copy-interrupted')
    expect((await fetch(`${url}/v1/kv`)).headers.get('hearsay-incomplete')).toBe('true')
  })
})

describe('An agent that is stopped right after its writes', () => {
  test('sends those writes to its peer before it leaves', async () => {
    const { stays, goes, http } = await writtenAlone()
    goes.signal('SIGTERM')
    await goes.narrated('Leaving')
    stays.signal('SIGCONT')
    await stays.event('leave')
    const { kv } = await (await fetch(`http://${http}/v1/stats`)).json()
    expect(kv.keys).toBe(51)
  })

  test('warns and exits with 1 if its peer does not accept those writes', async () => {
    const { goes } = await writtenAlone()
    goes.signal('SIGTERM')
    expect(await goes.ended).toBe(1)
    expect(goes.stderr).toContain('could not hand all its keys over to stays. (ERR_HANDOVER)')
    const { text } = await goes.event('warning', ({ code }) => code === 'kv-unsent')
    // The 3 s of an ordinary leave are not its limit.
    expect(Number(/reached stays within (\d+) ms/.exec(text)[1])).toBeGreaterThan(3_000)
  })

  slowIt(
    'fails `hearsay leave`, and exits with 1, if its peer does not accept those writes',
    async () => {
      const { goes } = await writtenAlone()
      const { http } = await goes.event('ready')
      const { exitCode, stderr } = await hearsay('leave', '--http', http)
      expect([exitCode, await goes.ended]).toEqual([1, 1])
      expect(stderr).toContain('ERR_HANDOVER')
    },
  )
})
