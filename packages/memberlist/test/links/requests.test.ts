import { describe, expect, it, vi } from 'vitest'
import { Connector } from '../../src/links/connector.ts'
import { linkLimits } from '../../src/links/limits.ts'
import { Network } from './network.ts'

function pair() {
  const network = new Network()
  const [a, b] = network.meet('a', 'b')
  return { network, a, b }
}

describe('a request', () => {
  it('opens a link, and is answered by the member to which it is addressed', () => {
    const { network, a, b } = pair()
    a.ask('b', 'one')
    a.ask('b', 'two')
    b.ask('a', 'three')
    network.run(1_000)
    expect([a.answers, b.answers]).toEqual([['one, says b', 'two, says b'], ['three, says a']])
  })

  it('fails as "unsent" if no member has the target name', () => {
    const { a } = pair()
    a.ask('c', 'one')
    expect(a.answers).toEqual(['(unsent)'])
  })

  it('fails as "lost" if its connection breaks, and is never executed twice', () => {
    const { network, a, b } = pair()
    a.ask('b', 'keep waiting')
    network.run(1_000)
    for (const end of [...a.ends]) end.reset()
    network.run(5_000)
    expect([a.answers, b.requests.length]).toEqual([['(lost)'], 1])
  })

  it('keeps its link if a busy peer postpones its writes until a second connection arrives', () => {
    const { network, a, b } = pair()
    a.ask('b', 'one', [])
    network.run(1_000)
    const { pipe } = b.links.connector.peer('a').link.connection
    using write = vi.spyOn(pipe, 'write').mockReturnValue()
    pipe.writeNow = () => {
      const postponed = [...write.mock.calls]
      write.mockRestore()
      for (const [frame] of postponed) pipe.write(frame)
    }
    // Only the caller doubts the link, since it is the one that hears nothing.
    using _watch = vi.spyOn(b.links.liveness, 'watch').mockReturnValue(1_000)
    a.ask('b', 'two')
    network.run(5_000)
    expect(a.answers).toEqual(['two, says b'])
  })

  it('does not hurry the writes to a former process, whose last frames may be unread', () => {
    const { network, a, b } = pair()
    a.ask('b', 'one')
    network.run(1_000)
    const writeNow = vi.fn()
    Object.assign(b.links.connector.peer('a').link.connection.pipe, { writeNow })
    a.crash(true)
    const again = network.start('a')
    again.sees('b')
    again.ask('b', 'two')
    network.run(500)
    expect(again.answers).toEqual(['two, says b'])
    expect(writeNow).not.toHaveBeenCalled()
  })

  it('waits while no connection can be opened, and is sent once the network recovers', () => {
    const { network, a } = pair()
    network.setCut('a', 'b', true)
    a.ask('b', 'one')
    network.run(3_000)
    network.setCut('a', 'b', false)
    network.run(15_000)
    expect(a.answers).toEqual(['one, says b'])
  })

  it('fails as soon as the target member is gone, and reports whether it was sent', () => {
    const { network, a, b } = pair()
    a.ask('b', 'keep waiting')
    network.run(1_000)
    b.crash()
    network.run(100)
    expect(a.answers).toEqual(['(lost)'])
    network.setCut('a', 'b', true)
    a.ask('b', 'never sent')
    a.misses('b')
    expect(a.answers).toEqual(['(lost)', '(unsent)'])
  })

  it('fails when gossip reports the target member as failed, unless that report is retracted immediately', () => {
    const { network, a, b } = pair()
    a.ask('b', 'keep waiting')
    network.run(1_000)
    a.misses('b')
    a.sees('b')
    b.block(60_000)
    network.run(5_000)
    expect(a.answers).toEqual([])
    a.misses('b')
    network.run(linkLimits.lastResponsesMs + a.links.states(network.now)[0].roundTripMs + 1)
    expect(a.answers).toEqual(['(lost)'])
    network.run(3_000)
    expect(a.links.isIdle).toBe(true)
  })

  it('still gets its response if gossip reports that the target has left before the response arrives', () => {
    const { network, a, b } = pair()
    a.ask('b', 'one')
    network.run(1_000)
    b.block(500)
    a.ask('b', 'two')
    a.misses('b', false)
    network.run(1_000)
    expect(a.answers).toEqual(['one, says b', 'two, says b'])
  })

  it('is cancelled at the peer too when the caller cancels it, and a late response is ignored', () => {
    const { network, a, b } = pair()
    const giveUp = a.ask('b', 'keep waiting')
    network.run(1_000)
    giveUp()
    network.run(100)
    expect(b.cancelled).toEqual(['keep waiting'])
    const [request] = b.requests
    b.links.requests.respond(network.now, request, {
      outcome: 'value',
      form: 0,
      data: new Uint8Array(),
    })
    network.run(100)
    expect(a.answers).toEqual([])
  })

  it('times out without a response, and reports whether it was sent', () => {
    const { network, a, b } = pair()
    a.ask('b', 'keep waiting', a.answers, 3_000)
    network.run(2_999)
    expect(a.answers).toEqual([])
    network.run(1)
    expect(a.answers).toEqual(['(late)'])
    network.run(100)
    expect(b.cancelled).toEqual(['keep waiting'])
    for (const end of [...a.ends]) end.reset()
    network.setCut('a', 'b', true)
    a.ask('b', 'never sent', a.answers, 50)
    network.run(50)
    expect([a.answers, b.requests.length]).toEqual([['(late)', '(late, unsent)'], 1])
  })

  it('fails as "unsent" if the calling process leaves before sending it', () => {
    const { network, a } = pair()
    network.setCut('a', 'b', true)
    a.ask('b', 'one')
    network.run(1_000)
    a.links.leave(network.now)
    a.ask('b', 'two')
    expect(a.answers).toEqual(['(unsent)', '(unsent)'])
  })

  it('fails as "unsent" and does not run if it crosses the goodbye of the target', () => {
    const { network, a, b } = pair()
    a.ask('b', 'keep waiting')
    network.run(1_000)
    b.links.leave(network.now)
    a.ask('b', 'crossing')
    a.send('b', 'one-way')
    network.run(1_000)
    expect(a.answers).toEqual(['(lost)', '(unsent)'])
    expect(b.requests.map(({ id }) => id)).toEqual([1, 0])
  })

  it('fails as "lost" if the goodbye names no last request, as in release 0.16', () => {
    const { network, a, b } = pair()
    a.ask('b', 'one', [])
    network.run(1_000)
    b.links.connector.peer('a').link.send(network.now, { type: 'bye', reason: 'leaving' })
    a.ask('b', 'crossing')
    network.run(1_000)
    expect(a.answers).toEqual(['(lost)'])
  })

  it("is cancelled at the peer when the caller's process is gone", () => {
    const { network, a, b } = pair()
    a.ask('b', 'keep waiting')
    network.run(1_000)
    a.crash()
    network.run(100)
    expect(b.cancelled).toEqual(['keep waiting'])
  })

  it("is executed only once if it is sent from a gap listener that the target member's restart has triggered", () => {
    const { network, a, b } = pair()
    a.subscribe('t')
    b.publish('t', 'one')
    network.run(1_000)
    a.afterGap = (from) => a.ask(from, 'reload')
    b.crash(true)
    const again = network.start('b')
    again.sees('a')
    again.publish('t', 'two')
    network.run(1_000)
    expect([a.answers, again.requests.length]).toEqual([['reload, says b'], 1])
  })

  it('gets its own response, however many earlier requests are still waiting', () => {
    const { network, a } = pair()
    const texts = Array.from({ length: 200 }, (_, number) => `${number}`)
    const answers = texts.map((text, number) => {
      const own: string[] = []
      if (number % 7 === 0) a.ask('b', 'keep waiting')
      a.ask('b', text, own)
      if (number % 3 === 0) network.run(100)
      return own
    })
    network.run(100)
    expect([answers, a.answers]).toEqual([texts.map((text) => [`${text}, says b`]), []])
  })

  it('does not make the periodic check of all peers more frequent, even if the request has a short timeout', () => {
    const { network, a } = pair()
    a.ask('b', 'one')
    network.run(10_500)
    using looks = vi.spyOn(Connector.prototype, 'tick')
    for (let count = 0; count < 20; count++) {
      a.ask('b', 'two', [], 50)
      network.run(50)
    }
    // Each of the two, once a second.
    expect(looks).toHaveBeenCalledTimes(2)
  })

  it('is refused if too many requests are already in flight', () => {
    const { a } = pair()
    for (let count = 0; count < linkLimits.inFlightRequests; count++) a.ask('b', 'keep waiting')
    const question = { handler: 'h', key: undefined, timeoutMs: 1, form: 0, data: new Uint8Array() }
    const giveUp = a.links.requests.request(0, 'b', { ...question, settle: () => undefined })
    expect(giveUp).toBeUndefined()
  })
})
