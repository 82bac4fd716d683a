import { describe, expect, it } from 'vitest'
import { decodeMessage } from '../../src/wire/message.ts'
import { sender } from './sender.ts'

/** A replica that has asked for 600 values. `arrive` brings some, and returns the keys asked next. */
async function fetching() {
  const source = await sender(600, 10)
  const keys = Array.from({ length: 600 }, (_, index) => `key ${index}`)
  const writes = keys.map((key) => source.driver.replica.state.entries.get(key))
  const { hear } = await sender(0)
  const push = (some) => hear({ type: 'push', toConfirm: [], writes: some })
  push(writes.map((write) => write.withoutValue()))
  const arrive = (from, to) =>
    push(writes.slice(from, to)).flatMap((bytes) => decodeMessage(bytes).message.keys ?? [])
  return { keys, arrive }
}

describe('A request for the remaining values', () => {
  it.each([
    [20, 148],
    [200, 328],
  ])('after a message of %i values lists the next %i keys', async (count, listed) => {
    const { arrive, keys } = await fetching()
    expect(arrive(0, count)).toEqual(keys.slice(count, count + listed))
  })

  it('lists last the keys that the peer has passed over, which it may no longer have', async () => {
    const { arrive, keys } = await fetching()
    expect(arrive(549, 550)).toEqual([...keys.slice(550), ...keys.slice(0, 79)])
  })
})
