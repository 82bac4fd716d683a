import { describe, expect, it } from 'vitest'
import { defaultNetwork, VirtualMachine, VirtualNetwork, VirtualTime } from '../src/index.ts'

const reader = { whenAwake: (run) => run() }

/** Three machines. The first is behind a line of 10 bytes per ms, and is connected to the others. */
function start(options = {}) {
  const network = new VirtualNetwork({ ...defaultNetwork, delayMs: [10, 10] }, 1)
  const world = Object.assign(new VirtualTime(), { network, machines: new Map() })
  const [sender, ...others] = [0, 1, 2].map((index) => new VirtualMachine(world, index, `${index}`))
  network.throttle(0, { kbitPerSecond: 80, ...options })
  const ends = others.map((machine) => {
    const end = { socket: undefined, pieces: [], bytes: 0, packets: 0, drains: 0, isClosed: false }
    const received = (piece) => {
      end.pieces.push(piece)
      end.bytes += piece.length
    }
    const closed = () => Object.assign(end, { isClosed: true })
    const accepted = (socket) => socket.start({ received, closed })
    machine.listen(1, { reader, accepted, packet: () => end.packets++ })
    sender.connect({ host: machine.host, port: 1, timeoutMs: 100, reader }, (socket) => {
      end.socket = socket
      socket.start({ drained: () => end.drains++ })
    })
    return end
  })
  world.run(100)
  return { world, network, sender, end: ends[0], ends }
}

describe('a slow line', () => {
  it('delivers a write in segments, at its rate', () => {
    const { world, end } = start()
    end.socket.write(new Uint8Array(100_000))
    world.run(500)
    expect(end.pieces.map(({ length }) => length)).toEqual([1_448, 1_448, 1_448])
  })

  it('holds bytes back until a record is complete', () => {
    const { world, end } = start({ recordBytes: 16_384 })
    end.socket.write(new Uint8Array(20_000))
    world.run(2_020)
    expect(end.pieces.map(({ length }) => length)).toEqual([16_384, 3_616])
  })

  it('is shared evenly by the connections of a machine', () => {
    const { world, ends } = start()
    for (const { socket } of ends) socket.write(new Uint8Array(100_000))
    world.run(10_000)
    for (const { bytes } of ends) expect(bytes).toBeCloseTo(50_000, -4)
  })

  it('delays packets by its queue', () => {
    const { world, sender, end } = start({ queueMs: 500 })
    end.socket.write(new Uint8Array(100_000))
    sender.sendPacket(1, new Uint8Array(10), '1', 1)
    world.run(500)
    expect(end.packets).toBe(0)
    world.run(200)
    expect(end.packets).toBe(1)
  })

  it('hides from the writer what fits into the send buffer', () => {
    const { world, end } = start({ sendBufferBytes: 50_000 })
    end.socket.write(new Uint8Array(60_000))
    expect(end.socket.waitingBytes).toBe(10_000)
    world.run(1_100)
    expect(end.drains).toBe(1)
  })

  it('delivers only the send buffer after the process has ended', () => {
    const { world, sender, end } = start({ sendBufferBytes: 50_000 })
    for (let count = 0; count < 10; count++) end.socket.write(new Uint8Array(10_000))
    sender.endProcess()
    world.run(20_000)
    expect(end).toMatchObject({ bytes: 50_000, isClosed: true })
  })

  it('gains no time during a partition', () => {
    const { world, network, end } = start()
    end.socket.write(new Uint8Array(100_000))
    network.change({ loss: 1 })
    world.run(12_000)
    network.heal()
    world.run(2_000)
    expect(end.bytes).toBeGreaterThan(10_000)
    expect(end.bytes).toBeLessThan(20_000)
  })

  it('keeps the order when it is removed during a write', () => {
    const { world, network, end } = start()
    end.socket.write(Buffer.from('a'.repeat(9_000)))
    world.run(200)
    network.lines.length = 0
    end.socket.write(Buffer.from('b'))
    world.run(200)
    expect(Buffer.concat(end.pieces).toString()).toBe(`${'a'.repeat(9_000)}b`)
  })
})
