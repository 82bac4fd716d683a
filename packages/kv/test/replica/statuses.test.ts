import { setImmediate } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { ignoreStalls } from '../../../../test/support/stalls.ts'
import { ReplicaDriver } from '../../src/driver/replica-driver.ts'
import { systemRuntime } from '../../src/driver/runtime.ts'
import { defaultKvSettings } from '../../src/settings.ts'

ignoreStalls()

/** A replica whose messages wait until the test delivers them. */
async function start(name: string, other: string, share = name === 'a' ? 0.1 : 0.9) {
  const runtime = { ...systemRuntime, random: () => share }
  const driver = await ReplicaDriver.open(defaultKvSettings, undefined, runtime)
  const sent: Uint8Array[] = []
  driver.start(name, (_member, message) => Promise.resolve(sent.push(message)))
  driver.present(other)
  return {
    sent,
    hear: (messages: Uint8Array[]) => {
      for (const message of messages.splice(0)) driver.heard(other, message)
    },
    write(key: string) {
      const options = { ttlMs: 0, acks: 0, isTraced: false }
      driver.replica.write(driver.instant(), key, Buffer.from('v'), options)
      // Remove the peer before the write is pushed, so that the write can arrive only by a
      // comparison.
      driver.absent(other)
      return driver.saver.stored().then(() => driver.present(other))
    },
    keyCount: () => driver.replica.state.keyCount,
    isCaughtUp: () => driver.replica.peers.get(other)?.isCaughtUpWith,
    [Symbol.asyncDispose]: () => driver.close(),
  }
}

it('a new replica counts as caught up only after a peer has answered its own status request', async () => {
  // The status that a sends now could be delayed for seconds, while b restarts and a gets new
  // entries.
  await using a = await start('a', 'b')
  await using b = await start('b', 'a')
  b.sent.length = 0
  b.hear(a.sent)
  expect(b.isCaughtUp()).toBe(false)
  a.hear(b.sent)
  b.hear(a.sent)
  expect([a.isCaughtUp(), b.isCaughtUp(), a.sent, b.sent]).toEqual([true, true, [], []])
})

it.each([
  ['higher', 0.75],
  ['lower', 0.25],
])(
  'a restarted replica does not take a peer for empty from an answer to its predecessor, whose numbers were %s',
  async (_, share) => {
    await using a = await start('a', 'b')
    await using predecessor = await start('b', 'a', share)
    await using b = await start('b', 'a', 0.5)
    a.hear(predecessor.sent)
    const answers = a.sent.splice(0)
    await a.write('key')
    b.hear(answers)
    expect(b.isCaughtUp()).toBe(false)
    while (!b.isCaughtUp()) {
      a.hear(b.sent)
      await setImmediate()
      b.hear(a.sent)
    }
    expect(b.keyCount()).toBe(1)
  },
)

it('a new replica receives all of a small store in the reply to its first sync request', async () => {
  await using a = await start('a', 'b')
  await a.write('key')
  await using b = await start('b', 'a')
  b.hear(a.sent)
  a.hear(b.sent)
  b.hear(a.sent)
  expect([b.isCaughtUp(), b.keyCount()]).toEqual([true, 1])
})
