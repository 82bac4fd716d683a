import { expect, it } from 'vitest'
import { MemberlistError } from '../../src/errors.ts'
import { SendWindow } from '../../src/shell/streams/send-window.ts'
import { refusals } from '../../src/wire/stream-refusal.ts'

it('when a peer refuses a stream, the sender limits itself to twelve concurrent streams for the next 30 s', async () => {
  let now = 0
  const window = new SendWindow({ now: () => now, defer: () => undefined }, 10_000)
  const flood = async () => {
    for (let count = 0; count < 200; count++) {
      await window.measure(() => Promise.resolve(window.offered(1_024, true)))
    }
    return window.widthFor(1, [])
  }
  expect(await flood()).toBe(128)
  const refusal = new MemberlistError('ERR_PROTOCOL', '', { data: { answer: refusals.overloaded } })
  await expect(window.measure(() => Promise.reject(refusal))).rejects.toBe(refusal)
  now = 29_000
  expect(await flood()).toBe(12)
  now = 30_000
  expect(await flood()).toBe(128)
})
