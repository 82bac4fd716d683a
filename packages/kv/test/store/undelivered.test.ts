import { expect, it, onTestFinished, vi } from 'vitest'
import { ReplicaDriver } from '../../src/driver/replica-driver.ts'
import { defaultKvSettings } from '../../src/settings.ts'

it('a long message is repeated to a member only after the original was delivered or lost', async () => {
  const driver = await ReplicaDriver.open(defaultKvSettings, undefined)
  onTestFinished(() => driver.close())
  const delivery = Promise.resolve()
  const send = vi.fn(() => delivery)
  driver.start('a', send)
  for (const member of ['b', 'b', 'c']) driver.send(member, Buffer.alloc(2_000, 1))
  driver.send('b', Buffer.alloc(2_000, 2))
  await delivery
  driver.send('b', Buffer.alloc(2_000, 1))
  expect(send.mock.calls.map(([member, bytes]) => member + bytes[0])).toEqual([
    'b1',
    'c1',
    'b2',
    'b1',
  ])
})
