import { Network } from './network.ts'

export const LAN = 1_000_000
export const text = (bytes) => 'x'.repeat(bytes + 1)

/**
 * Member "a" is behind a line, which its links to all others share. The links get `startMs` to open
 * and to carry a first message.
 */
export function behindLine(kbitPerSecond, { peers = 1, delayMs = 15, startMs = 2_000 } = {}) {
  const network = new Network(1, {}, [delayMs, delayMs])
  const names = Array.from({ length: peers }, (_, index) => `b${index}`)
  const [a, ...others] = network.meet('a', ...names)
  const { up } = network.network.throttle(a.index, { kbitPerSecond, sendBufferBytes: 2 ** 22 })
  for (const other of others) other.subscribe('t')
  a.publish('t', 'first')
  network.run(startMs)
  const msUntil = (isDone, stepMs = 10) => {
    const since = network.now
    while (!isDone() && network.now - since < 300_000) network.run(stepMs)
    return network.now - since
  }
  const [end] = a.ends
  return { network, a, b: others[0], others, up, end, msUntil }
}
