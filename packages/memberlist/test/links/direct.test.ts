import { Buffer } from 'node:buffer'
import { describe, expect, it } from 'vitest'
import { linkLimits } from '../../src/links/limits.ts'
import { Network } from './network.ts'

const idOf = (index) => index.toString(16).padStart(16, '0')

function linked() {
  const network = new Network()
  const [a, b] = network.meet('a', 'b')
  a.ask('b', 'open the link')
  network.run(1_000)
  const send = (data, instanceId = idOf(1)) =>
    a.links.requests.sendDirect(network.now, 'b', instanceId, Buffer.from(data))
  return { network, a, b, send }
}

describe('a direct frame', () => {
  it("is delivered with the sender's instance id, in order with requests", () => {
    const { network, a, b, send } = linked()
    a.send('b', 'before')
    expect(send('frame')).toBe(true)
    a.send('b', 'afterwards')
    network.run(1_000)
    expect(b.direct).toEqual([{ from: 'a', instanceId: idOf(0), text: 'frame', afterRequests: 2 }])
    expect(b.requests).toHaveLength(3)
  })

  it('is not sent if the peer has a different instance id, or has no open link', () => {
    const { network, b, send } = linked()
    expect(send('frame', idOf(2))).toBe(false)
    b.crash()
    network.run(1_000)
    expect(send('frame')).toBe(false)
  })

  it('is refused once the peer has stopped reading', { tags: 'slow' }, () => {
    const { network, send } = linked()
    network.setCut('a', 'b', true)
    const data = Buffer.alloc(1024 * 1024)
    const results = Array.from({ length: 80 }, () => send(data))
    const sentBytes = results.filter(Boolean).length * data.length
    expect(results.at(-1)).toBe(false)
    expect(sentBytes).toBeLessThanOrEqual(linkLimits.inFlightBytes + 2 * data.length)
  })
})
