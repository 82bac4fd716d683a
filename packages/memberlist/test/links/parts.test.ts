import { Buffer } from 'node:buffer'
import { describe, expect, it, vi } from 'vitest'
import { encodeFrame, type Frame } from '../../src/links/frame.ts'
import { type LinkLimits, linkLimits } from '../../src/links/limits.ts'
import { Network, type Process } from './network.ts'

const limits = { partBytes: 100, windowBytes: 400, reassemblyBytes: 5_000, frameBytes: 4_000 }
const TAKEN = 12
const LARGE = 'large '.padEnd(3_000, 'x')

/** Three that see each other, with a link from the first to the others. */
function meet(more: Partial<LinkLimits> = {}) {
  const network = new Network(1, { ...limits, ...more })
  const [a, b, c] = network.meet('a', 'b', 'c')
  for (const name of ['b', 'c']) a.ask(name, 'first')
  network.run(1_000)
  a.answers.length = 0
  return { network, a, b, c }
}

/** What was answered, by the first word of the question. */
const answered = ({ answers }: Process): string[] => answers.map((each) => each.split(/\W/)[0])

/** Writes frames past the rules of the sender, on its only link, and does not care what was taken. */
function write(process: Process, ...frames: readonly Frame[]): void {
  const [end] = process.ends
  const received = process.links.received.bind(process.links)
  vi.spyOn(process.links, 'received').mockImplementation((now, connection, bytes) => {
    if (bytes[0] !== TAKEN) received(now, connection, bytes)
  })
  for (const frame of frames) end.write(encodeFrame(frame))
}

const part = (left: number, bytes: number, lane = 1): Frame => ({
  type: 'part',
  lane,
  left,
  data: new Uint8Array(bytes),
})

describe('a large request', () => {
  it('arrives intact, and lets small requests overtake it', () => {
    const { network, a, b } = meet()
    a.ask('b', LARGE)
    a.ask('b', 'small')
    network.run(2_000)
    expect(answered(a)).toEqual(['small', 'large'])
    expect(b.requests.at(-1)?.value).toHaveLength(LARGE.length)
  })

  it('is resent on the next link if it was only partly sent, since the peer cannot have executed it', () => {
    const { network, a, b } = meet()
    a.ask('b', LARGE)
    for (const end of [...a.ends]) end.reset()
    network.run(3_000)
    expect([answered(a), b.requests.length]).toEqual([['large'], 2])
  })

  it('is not executed if it is cancelled in transit, and does not affect the next request', () => {
    const { network, a, b } = meet()
    const giveUps = [1, 2, 3, 4].map(() => a.ask('b', LARGE))
    for (const giveUp of giveUps) giveUp()
    a.ask('b', LARGE.replace('large', 'next'))
    network.run(3_000)
    expect([answered(a), b.requests.length]).toEqual([['next'], 2])
  })

  it('is refused if too many bytes are already in flight', () => {
    const network = new Network(1, { inFlightBytes: 5_000 })
    const [a] = network.meet('a', 'b')
    a.ask('b', LARGE)
    const question = {
      handler: 'h',
      key: undefined,
      timeoutMs: 1,
      form: 0,
      data: Buffer.from(LARGE),
    }
    expect(
      a.links.requests.request(0, 'b', { ...question, settle: () => undefined }),
    ).toBeUndefined()
  })
})

describe('a process that receives large frames from several peers at once', () => {
  it('reassembles as many as fit into memory, and makes the other peers wait', () => {
    const { network, a, b, c } = meet()
    b.ask('a', LARGE)
    c.ask('a', LARGE)
    while (a.requests.length === 0) network.run(1)
    const unsent = [b, c].map(({ links }) => links.connector.peer('a').link.lanes.waitingBytes)
    expect(Math.max(...unsent)).toBeGreaterThanOrEqual(LARGE.length - limits.windowBytes)
    network.run(5_000)
    expect([answered(b), answered(c)]).toEqual([['large'], ['large']])
    expect(a.requests).toHaveLength(2)
  })

  it('closes the link of a peer that stalls in mid-frame, so that the others can continue', () => {
    const { network, a, b, c } = meet()
    write(b, part(3_900, 100))
    network.run(100)
    c.ask('a', LARGE)
    network.run(linkLimits.silenceMs - 1_000)
    expect([answered(c), a.ends.size]).toEqual([[], 2])
    const former = [...a.ends]
    network.run(3_000)
    expect([answered(c), former.filter((end) => end.isOpen).length]).toEqual([['large'], 1])
  })
})

describe('a link closes when the peer', () => {
  const frames: [string, Frame[]][] = [
    ['acknowledges more bytes than it was sent', [{ type: 'taken', lane: 1, bytes: 1 }]],
    ['acknowledges bytes in a lane that does not exist', [{ type: 'taken', lane: 99, bytes: 0 }]],
    ['sends a part in a lane that does not exist', [part(10, 10, 99)]],
    ['begins a frame that is too large', [part(4_100 + linkLimits.headersBytes, 1)]],
    ['sends a part with the wrong remaining length', [part(100, 10), part(100, 10)]],
    ['sends an empty part in the middle of a frame', [part(100, 10), part(100, 0)]],
    [
      'sends more than the window allows',
      [part(3_000, 100), part(3_000, 100, 2), part(2_500, 500, 2)],
    ],
    [
      'nests a part inside a part',
      [{ ...part(0, 0), data: encodeFrame(part(0, 1)).subarray(4) } as Frame],
    ],
  ]
  it.each(frames)('%s', (_what, sent) => {
    const { network, b } = meet()
    write(b, ...sent)
    network.run(60)
    expect(network.refusals).toBe(1)
  })
})

describe('a link with more large responses than it may queue', () => {
  function flooded() {
    const { network, a, b } = meet({ inFlightBytes: 5_000, partBytes: 150 })
    for (let count = 0; count < 11; count++) a.ask('b', 'keep waiting')
    network.run(1_000)
    for (const [index, request] of b.requests.slice(1).entries()) {
      const data = Buffer.from(index < 10 ? LARGE : 'small')
      b.links.requests.respond(network.now, request, { outcome: 'value', form: 1, data })
    }
    const { queuedBytes } = b.links.connector.peer('a').link.lanes
    network.run(5_000)
    return { a, queuedBytes }
  }

  it('delivers those that fit, and small ones', () => {
    expect(answered(flooded().a).filter(Boolean).sort()).toEqual(['large', 'large', 'small'])
  })

  it('fails the others as calls that have run', () => {
    const failures = flooded().a.answers.filter((answer) => answer.startsWith('('))
    expect(failures).toEqual(Array(8).fill('(threw)'))
  })

  it('exceeds its limit by at most one response while the peer does not read', () => {
    expect(flooded().queuedBytes).toBeLessThan(5_000 + LARGE.length)
  })
})

describe('large requests to a distant peer', () => {
  it('keep the line busy while one of them waits for memory there', () => {
    const bytes = 3_000_000
    const network = new Network(1, { reassemblyBytes: 1.5 * bytes }, [75, 75])
    const [a] = network.meet('a', 'b')
    const { up } = network.network.throttle(a.index, {
      kbitPerSecond: 10_000,
      sendBufferBytes: 2 ** 22,
    })
    const request = { handler: 'h', timeoutMs: 60_000, form: 1, data: new Uint8Array(bytes) }
    network.find('b').links.effects.requested = () => undefined
    for (let count = 0; count < 3; count++)
      a.links.requests.request(network.now, 'b', { ...request, settle: () => undefined })
    // The line needs 7.2 s for the three requests.
    network.run(10_000)
    expect(up.carriedBytes).toBeGreaterThan(3 * bytes)
  })
})
