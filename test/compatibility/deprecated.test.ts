import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  defaultKvSettings,
  isKvMessage,
  MemoryStorage,
  openNativeStore,
  openStorage,
} from '@hearsay/kv'
import { checkSettings } from '@hearsay/kv/internal'
import { channels } from '@hearsay/memberlist'
import { ruleSetOf, scenarioFrom, simulate } from '@hearsay/simulator'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { apiOf } from '../../packages/agent/test/fakes/api.ts'
import { dataOf, open } from '../../packages/agent/test/http/frames.ts'
import { deprecatedRules } from '../../packages/simulator/src/deprecated.ts'

function warnings() {
  const spy = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  onTestFinished(() => spy.mockRestore())
  return spy.mock.calls
}

describe('a program written for the first release', () => {
  it('can store keys in a MemoryStorage, and read the deprecated counters in stats()', async () => {
    const storage = new MemoryStorage()
    await using first = await openNativeStore({ storage })
    await first.put('colour', Uint8Array.of(7))
    await using second = await openNativeStore({ storage: storage.reopen() })
    expect([...second.get('colour').value]).toEqual([7])
    expect(second.stats()).toMatchObject({ pulls: 0, reissued: 0, refused: { stale: 0 } })
  })

  it('can read how much data is waiting to be written to disk', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'hearsay-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    await using storage = await openStorage(folder)
    const written = storage.write({
      entries: [{ key: Uint8Array.of(1), record: Uint8Array.of(2) }],
    })
    expect(storage.pending).toEqual({ writes: 1, bytes: 2 })
    await written
    expect(storage.pending).toEqual({ writes: 0, bytes: 0 })
  })

  it("can use isKvMessage() to tell the store's messages from its own", () => {
    expect(isKvMessage(Uint8Array.of(0xf5, 0x68, 0x6b, 0x76, 1))).toBe(true)
    expect(isKvMessage(Buffer.from('hello'))).toBe(false)
  })

  it('gets one warning for each deprecated option that it sets', () => {
    const calls = warnings()
    checkSettings({ ...defaultKvSettings })
    expect(calls).toEqual([])
    checkSettings({ pushMs: 0 })
    expect(checkSettings({ pushMs: 0, pullMs: 50 }).compareMs).toBe(50)
    expect(calls.map(([text]) => /\w+Ms/.exec(text)[0])).toEqual(['pushMs', 'pullMs'])
  })

  it('can run simulator scenarios with the old protocol rules, and gets one warning', {
    tags: 'slow',
  }, () => {
    const calls = warnings()
    const all = (value) => Object.fromEntries(deprecatedRules.map((name) => [name, value]))
    expect(scenarioFrom({ rules: all(false) }, 'file').rules).toEqual(ruleSetOf('go'))
    const scenario = scenarioFrom({ nodes: 5, rules: { digests: false } }, 'file')
    expect(scenario.rules).toEqual(ruleSetOf('ours'))
    const { beyondGo: _, ...rules } = { ...scenario.rules, ...all(true) }
    expect(simulate({ ...scenario, rules }, 1).hash).toBe(simulate(scenario, 1).hash)
    expect(calls).toHaveLength(1)
  })

  it("can stream an agent's activity from /v1/activity, in batches of limited size", async () => {
    const api = apiOf()
    const { frame, cancel } = await open(api, {}, '/v1/activity')
    await frame()
    const { name, host, port } = api.list.local
    const packet = {
      member: name,
      host,
      port,
      bytes: new Uint8Array(10),
      kind: 'gossip',
      messages: 2,
    }
    for (const member of [name, name, 'another']) channels.packetOut.publish({ ...packet, member })
    channels.packetIn.publish({ ...packet, port: 1 })
    for (let count = 0; count < 300; count++) channels.packetOut.publish({ ...packet, kind: 'ack' })
    expect(dataOf(await frame())).toMatchObject({
      gossip: [{ to: name, messages: 4, packets: 2, bytes: 20 }],
      received: [{ from: `${host}:1`, packets: 1, bytes: 10 }],
      pings: Array(254).fill({ to: name, kind: 'answer', messages: 1 }),
      leftOut: 46,
    })
    await cancel()
    await expect.poll(() => channels.packetOut.hasSubscribers, { timeout: 15_000 }).toBe(false)
  })
})
