import { describe, expect, it } from 'vitest'
import { kvLimits } from '../../src/limits.ts'
import { allLeaves } from '../../src/replica/hash-tree.ts'
import { decodeMessage } from '../../src/wire/message.ts'
import { sender } from './sender.ts'

const VALUE_BYTES = 100_000
const lack = { type: 'lack', request: 1, room: 0, leaves: [] }
const failure = (ms) => ({ ms, isDelivered: false })
const delivery = (ms) => ({ ms, isDelivered: true })
const bytesOf = (messages) => messages.reduce((sum, { length }) => sum + length, 0)
const keysOf = (messages) =>
  messages.flatMap((bytes) => decodeMessage(bytes).message.writes.map(({ key }) => key))

/** A replica with large values, whose earlier answers of five values each have ended like this. */
async function after(...sends) {
  const replica = await sender(120, VALUE_BYTES)
  for (const { ms, isDelivered } of sends) {
    replica.fetch(5)
    replica.wait(ms)
    await replica.finish(isDelivered)
  }
  return replica
}

describe('The values in flight to a peer', () => {
  it.each([
    ['for a distant peer', [delivery(150)]],
    ['for a distant peer after a send that failed at once', [failure(0), delivery(150)]],
  ])('grow %s', async (_, sends) => {
    const { fetch } = await after(...sends)
    expect(bytesOf(fetch())).toBeGreaterThan(2 * kvLimits.messageBytes)
  })

  it.each([
    ['for a nearby peer that has become busy', [delivery(2), delivery(200)]],
    ['after a send that failed', [delivery(150), failure(150)]],
    ['on a line that has become slow', [delivery(150), delivery(3_000)]],
  ])('stay within one small message %s', async (_, sends) => {
    const { fetch } = await after(...sends)
    expect(keysOf(fetch())).toHaveLength(5)
  })

  it('stay within two seconds of a line that needs 1,300 ms for a small message', async () => {
    const bytesPerMs = kvLimits.messageBytes / 1_300
    const { fetch, finish, wait } = await after()
    for (let round = 0; round < 5; round++) {
      const tookMs = bytesOf(fetch()) / bytesPerMs
      expect(tookMs).toBeLessThanOrEqual(2_000)
      wait(tookMs)
      await finish()
    }
  })

  it('do not shrink because a short answer took a round trip', async () => {
    const { fetch, finish, wait } = await after(delivery(150))
    fetch(1)
    wait(150)
    await finish()
    expect(bytesOf(fetch())).toBeGreaterThan(2 * kvLimits.messageBytes)
  })

  it('never exceed 8 MiB, however often the peer asks', async () => {
    const { fetch } = await after(delivery(50))
    expect(bytesOf([...fetch(), ...fetch(), ...fetch()])).toBeLessThanOrEqual(8 * 2 ** 20)
  })

  it('travel in four messages, so that the peer can ask again before the line is idle', async () => {
    const { fetch } = await after(delivery(50))
    expect(fetch()).toHaveLength(4)
  })

  it('follow all that the line delivers, and not each message alone', async () => {
    const { fetch, finish, wait } = await after(delivery(50))
    fetch()
    wait(1_000)
    await finish()
    expect(bytesOf(fetch())).toBeGreaterThan(7 * 2 ** 20)
  })

  it('include a single value that exceeds their limit', async () => {
    const { fetch } = await sender(2, 2 * kvLimits.messageBytes)
    expect(keysOf(fetch())).toEqual(['key 0'])
  })

  it('are not sent again when the peer asks for the rest', async () => {
    const { fetch } = await after(delivery(50))
    fetch(10)
    expect(keysOf(fetch(12))).toEqual(['key 10', 'key 11'])
  })

  it('are sent again if the peer has asked again and their answer was lost', async () => {
    const { fetch, finish } = await after(delivery(50))
    fetch(2)
    fetch(2)
    expect(keysOf(await finish(false))).toEqual(['key 0', 'key 1'])
  })
})

describe('A comparison by a distant peer', () => {
  it('is answered beside the values in flight', async () => {
    const { fetch, hear } = await after(delivery(150))
    fetch(10)
    expect(hear(lack)).toHaveLength(1)
  })

  it('gets only the room that the values in flight leave', async () => {
    const { driver, fetch, finish, hear, write } = await after(delivery(50))
    for (let index = 0; index < 100; index++) write(`small ${index}`, 90_000)
    driver.saver.save()
    await finish()
    const values = fetch(40)
    const leaves = allLeaves().map((leaf) => ({ leaf, digests: [] }))
    const answer = hear({ ...lack, room: 2 ** 30, leaves })
    expect(bytesOf([...values, ...answer])).toBeLessThanOrEqual(8 * 2 ** 20)
  })

  it('gets no second answer while the first is in flight', async () => {
    const { hear } = await after(delivery(150))
    hear(lack)
    expect(hear(lack)).toHaveLength(0)
  })
})

it('a comparison by a nearby peer waits for the values in flight', async () => {
  const { fetch, hear } = await after(delivery(2))
  fetch(1)
  expect(hear(lack)).toHaveLength(0)
})

it('a request for an absent key is forgotten', async () => {
  const { driver, hear } = await after()
  hear({ type: 'fetch', keys: ['absent'] })
  expect(driver.replica.peers.get('b').requests).toEqual([])
})

it('the limit on answered members counts a member with several answers once', async () => {
  const { driver, hear } = await after(delivery(50))
  for (let index = 0; index < kvLimits.answers; index++) {
    hear({ type: 'fetch', keys: [`key ${index}`] })
  }
  expect(hear(lack)).toHaveLength(1)
  expect(driver.replica.counters.refused.overload).toBe(0)
})
