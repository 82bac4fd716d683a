import { randomBytes } from 'node:crypto'
import type { Process } from '../support/process.mjs'
import { KEY, type Line, secondsOf } from './line.ts'

/** Times a join and messages between two new members, and returns the seconds by title. */
export async function joinAndSend(
  { near, far }: Line,
  start: (prefix: readonly string[]) => Promise<Process>,
): Promise<Record<string, number>> {
  const [sender, receiver] = await Promise.all([start(near.prefix), start(far.prefix)])
  const common = { members: 1, key: KEY, compression: true, counting: true }
  await sender.call('start', { ...common, name: 'sender', host: near.host })
  const { addresses } = await receiver.call<{ addresses: string[] }>('start', {
    ...common,
    name: 'receiver',
    host: far.host,
  })
  // Go's call returns before the message has arrived, so the receiver stops the clock.
  const send = async (count: number, bytes: number): Promise<number> => {
    const payload = randomBytes(bytes).toString('base64')
    const arrival = async (): Promise<void> => {
      const received = await receiver.call<{ count: number }>('received', { count, seconds: 60 })
      if (received.count !== count)
        throw new Error(`${received.count} of ${count} messages arrived.`)
    }
    const [seconds] = await Promise.all([
      secondsOf(arrival),
      sender.call('burst', { node: 'receiver', count, payload }),
    ])
    return seconds
  }
  const times = {
    'A join': await secondsOf(() => sender.call('pull', { index: 0, target: addresses[0] })),
    '`sendReliable`, a first burst of 12 × 400 KiB': await send(12, 400 * 1024),
    '`sendReliable`, 8 MiB': await send(1, 8 * 1024 * 1024),
  }
  await Promise.all([sender.stop(), receiver.stop()])
  return times
}
