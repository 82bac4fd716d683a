import type { RemoteInfo } from 'node:dgram'
import { describe, expect, it } from 'vitest'
import { bytes } from '../../src/checks/recorder.ts'
import { createCounters } from '../../src/transport/counters.ts'
import { type DatagramSocket, withoutIcmpErrors } from '../../src/transport/datagram-socket.ts'
import { PacketSocket } from '../../src/transport/udp.ts'

type Sent = (error: Error | null) => void

/** A socket of which a test decides what becomes of each packet. */
class FakeSocket implements DatagramSocket {
  readonly sent: { host: string; port: number; sent: Sent | undefined }[] = []
  queueBytes = 0
  private readonly listeners = new Map<string, (first: never, second: never) => void>()

  send(_bytes: Uint8Array, port: number, host: string, sent?: Sent): void {
    this.sent.push({ host, port, sent })
  }

  getSendQueueSize(): number {
    return this.queueBytes
  }

  close(closed: () => void): void {
    closed()
  }

  on(event: string, listener: (first: never, second: never) => void): void {
    this.listeners.set(event, listener)
  }

  receive(address: string): void {
    const from: RemoteInfo = { address, port: 9, family: 'IPv4', size: 1 }
    this.listeners.get('message')?.(bytes('x') as never, from as never)
  }

  failToReceive(code = 'ENOMEM'): void {
    this.listeners.get('error')?.(
      Object.assign(new Error(`recvmsg ${code}`), { code }) as never,
      undefined as never,
    )
  }

  /** Lets the last packet end as said. */
  settle(code?: string): void {
    const last = this.sent.at(-1)
    if (last?.sent === undefined) throw new Error('the last packet does not tell how it ended')
    const { host: address } = last
    last.sent(code === undefined ? null : Object.assign(new Error(code), { code, address }))
  }
}

function create(host = '127.0.0.1') {
  const socket = new FakeSocket()
  const counters = createCounters()
  const packets = new PacketSocket(socket, { host, port: 7946 }, counters)
  const failures: Error[] = []
  packets.start({ packet: () => undefined }, (error) => failures.push(error))
  const send = (to: string) => packets.send(bytes('x'), to, 7946)
  return { socket, counters, packets, failures, send }
}

describe('a UDP packet socket', () => {
  it('passes an error callback to send() when the packet is not a reply to the most recent sender', () => {
    const { socket, send } = create()
    send('10.0.0.1')
    send('10.0.0.2')
    expect(socket.sent.map(({ sent }) => sent !== undefined)).toEqual([true, true])
  })

  it('passes an error callback to send() for only one in 64 replies', () => {
    const { socket, send } = create()
    socket.receive('10.0.0.1')
    for (let count = 0; count < 640; count++) send('10.0.0.1')
    expect(socket.sent.filter(({ sent }) => sent !== undefined)).toHaveLength(10)
  })

  it.each(['ENETUNREACH', 'EHOSTUNREACH', 'EPERM', 'EINVAL'])(
    'returns false from send() after a send to the same host failed with %s, but keeps sending, and returns true again after a success',
    (code) => {
      const { socket, counters, send } = create()
      expect(send('10.0.0.1')).toBe(true)
      socket.settle(code)
      expect(send('10.0.0.2')).toBe(true)
      socket.settle()
      expect(send('10.0.0.1')).toBe(false)
      socket.settle(code)
      expect(counters.sendFailures).toEqual({ [code]: 2 })
      expect(send('10.0.0.1')).toBe(false)
      socket.settle()
      expect(send('10.0.0.1')).toBe(true)
      expect(socket.sent).toHaveLength(5)
    },
  )

  it.each(['ECONNREFUSED', 'EMSGSIZE', 'ENOBUFS'])(
    'does not mark the host as unreachable after %s',
    (code) => {
      const { socket, counters, send } = create()
      send('10.0.0.1')
      socket.settle(code)
      expect(counters.sendFailures).toEqual({ [code]: 1 })
      expect(send('10.0.0.1')).toBe(true)
    },
  )

  it('remembers only a limited number of unreachable hosts, and keeps the most recent ones', () => {
    const { socket, send } = create()
    for (let host = 0; host < 1_100; host++) {
      send(`10.0.${host >> 8}.${host & 255}`)
      socket.settle('EHOSTUNREACH')
    }
    expect(send('10.0.0.0')).toBe(true)
    expect(send('10.0.1.0')).toBe(false)
    expect(send('10.0.4.75')).toBe(false)
  })

  it('remembers an unreachable IPv4 host by its plain IPv4 address when the socket is bound to ::', () => {
    const { socket, send } = create('::')
    send('10.0.0.1')
    expect(socket.sent[0]?.host).toBe('::ffff:10.0.0.1')
    socket.settle('EHOSTUNREACH')
    expect(send('10.0.0.1')).toBe(false)
  })

  it('drops and counts packets while the send queue is full, and resumes when it drains', () => {
    const { socket, counters, send } = create()
    socket.queueBytes = 5 * 1024 * 1024
    // The queue is looked at with the first packet of 64.
    expect(send('10.0.0.1')).toBe(false)
    expect(send('10.0.0.1')).toBe(false)
    expect(socket.sent).toHaveLength(0)
    expect(counters.sendFailures).toEqual({ ENOBUFS: 2 })
    socket.queueBytes = 0
    expect(send('10.0.0.1')).toBe(true)
  })

  it('survives occasional receive errors', () => {
    const { socket, counters, failures } = create()
    for (let round = 0; round < 3; round++) {
      for (let count = 0; count < 99; count++) socket.failToReceive()
      socket.receive('10.0.0.1')
    }
    expect(failures).toEqual([])
    expect(counters).toMatchObject({ receiveErrors: 297, packetsIn: 3 })
  })

  it('fails after many receive errors in a row', () => {
    const { socket, failures } = create()
    for (let count = 0; count < 100; count++) socket.failToReceive()
    expect(failures).toMatchObject([{ code: 'ERR_UNREACHABLE' }])
  })

  it('ignores packets and errors that arrive while it is closing', async () => {
    const { socket, packets, counters, failures } = create()
    await packets.close()
    socket.receive('10.0.0.1')
    for (let count = 0; count < 200; count++) socket.failToReceive()
    expect(counters).toMatchObject({ packetsIn: 0, receiveErrors: 0 })
    expect(failures).toEqual([])
  })
})

describe('a socket that gets ICMP errors, as on Bun', () => {
  function onBun() {
    const socket = new FakeSocket()
    const counters = createCounters()
    const local = { host: '127.0.0.1', port: 7946 }
    return {
      socket,
      counters,
      packets: new PacketSocket(withoutIcmpErrors(socket), local, counters),
    }
  }

  it.each(['ECONNREFUSED', 'EHOSTUNREACH'])('resends a packet after %s', (code) => {
    const { socket, counters, packets } = onBun()
    packets.send(bytes('x'), '10.0.0.2', 1)
    socket.settle(code)
    socket.settle()
    expect([socket.sent.length, counters.sendFailures]).toEqual([2, {}])
    expect(packets.send(bytes('x'), '10.0.0.2', 1)).toBe(true)
  })

  it('counts a packet as failed only once if the error persists', () => {
    const { socket, counters, packets } = onBun()
    packets.send(bytes('x'), '10.0.0.2', 1)
    for (let attempt = 0; attempt < 12; attempt++) socket.settle('ENETUNREACH')
    expect([socket.sent.length, counters.sendFailures]).toEqual([12, { ENETUNREACH: 1 }])
  })

  it('does not resend after it was closed', async () => {
    const { socket, packets } = onBun()
    packets.send(bytes('x'), '10.0.0.2', 1)
    await packets.close()
    socket.settle('ECONNREFUSED')
    expect(socket.sent).toHaveLength(1)
  })

  it('does not count ICMP errors as receive errors', () => {
    const { socket, counters } = onBun()
    socket.failToReceive('ECONNREFUSED')
    socket.failToReceive()
    expect(counters.receiveErrors).toBe(1)
  })
})
