import { createSocket, Socket as UdpSocket } from 'node:dgram'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { needs } from '../../../../test/support/platform.ts'
import { transportChecks } from '../../src/checks/checks.ts'
import { bytes, codeOf, eventually, Recorder, readAll, text } from '../../src/checks/recorder.ts'
import { isConnectedToItself } from '../../src/transport/streams.ts'
import { UdpTcpTransport } from '../../src/transport/udp-tcp.ts'
import { testAll } from './checks.ts'

describe.each(['127.0.0.1', '::1'])('UDP and TCP on %s', (host) => {
  if (host === '::1') beforeEach(() => needs('IPv6'))
  const open = ({ port = 0, ...options }) => UdpTcpTransport.open({ host, port, ...options })
  testAll(transportChecks({ open }))
})

const opened: { close(): unknown }[] = []
afterEach(async () => {
  for (const one of opened.splice(0).reverse()) await one.close()
})

async function open(host: string, options = {}): Promise<UdpTcpTransport> {
  const transport = await UdpTcpTransport.open({ host, port: 0, ...options })
  opened.push(transport)
  return transport
}

/** A bare TCP server on a free loopback port. */
async function serve(serving: (socket: Socket) => void): Promise<{ server: Server; port: number }> {
  const server = createServer({ allowHalfOpen: true }, serving)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  opened.push(server)
  return { server, port: (server.address() as AddressInfo).port }
}

const soon = { timeoutMs: 10_000 }

describe('binding UDP and TCP', () => {
  it('uses the same port for both sockets', async () => {
    const { local } = await open('127.0.0.1')
    expect(local.port).toBeGreaterThan(0)
    const socket = connect(local.port, '127.0.0.1')
    await once(socket, 'connect')
    socket.destroy()
  })

  it("says which protocol's port is taken when it fails, and releases the other socket", async () => {
    // A port that was free on both a moment ago: one that UDP alone gives may be in use on TCP.
    const former = await UdpTcpTransport.open({ host: '127.0.0.1', port: 0 })
    const { port } = former.local
    await former.close()
    const socket = createSocket('udp4')
    socket.bind(port, '127.0.0.1')
    await once(socket, 'listening')
    opened.push(socket)
    await expect(UdpTcpTransport.open({ host: '127.0.0.1', port })).rejects.toMatchObject({
      code: 'ERR_ADDRESS_IN_USE',
      message: expect.stringContaining(`UDP 127.0.0.1:${port} is taken`) as string,
      data: { host: '127.0.0.1', port, protocol: 'UDP', reason: 'EADDRINUSE' },
    })
    const server = createServer()
    await once(server.listen(port, '127.0.0.1'), 'listening')
    opened.push(server)
  })

  it('opens no UDP socket if the TCP port is taken', async () => {
    const { port } = await serve(() => undefined)
    await expect(UdpTcpTransport.open({ host: '127.0.0.1', port })).rejects.toMatchObject({
      code: 'ERR_ADDRESS_IN_USE',
      data: { protocol: 'TCP' },
    })
    const socket = createSocket('udp4')
    socket.bind(port, '127.0.0.1')
    await once(socket, 'listening')
    opened.push(socket)
  })

  it.each([
    ['a name', 'localhost', 0, 'ERR_ADDRESS'],
    ['nothing', '', 0, 'ERR_ADDRESS'],
    ['a foreign address', '203.0.113.77', 0, 'ERR_BIND'],
    ['a port out of range', '127.0.0.1', 65_536, 'ERR_CONFIG'],
    ['half a port', '127.0.0.1', 0.5, 'ERR_CONFIG'],
  ])('fails if it is given %s as its address', async (_what, host, port, code) => {
    expect(await codeOf(UdpTcpTransport.open({ host, port }))).toBe(code)
  })

  it.each([
    ['maxStreams', 0],
    ['maxStreams', 1.5],
    ['streamTimeoutMs', -1],
  ])('fails if the option %s is %d', async (name, value) => {
    const opening = UdpTcpTransport.open({ host: '127.0.0.1', port: 0, [name]: value })
    await expect(opening).rejects.toMatchObject({ code: 'ERR_CONFIG', data: { name, value } })
  })

  it('treats an IPv6-mapped address as IPv4', async () => {
    const { local } = await open('::ffff:127.0.0.1')
    expect(local.host).toBe('127.0.0.1')
  })

  it('releases both sockets at the end of an `await using` scope', async () => {
    const port = await (async () => {
      await using transport = await UdpTcpTransport.open({ host: '127.0.0.1', port: 0 })
      return transport.local.port
    })()
    const { local } = await open('127.0.0.1', { port })
    expect(local.port).toBe(port)
  })

  it('supports many members in one process', async () => {
    const recorder = new Recorder()
    const many = await Promise.all(Array.from({ length: 100 }, () => open('127.0.0.1')))
    const [first] = many
    first?.start(recorder)
    for (const each of many) {
      each.sendPacket(bytes('x'), '127.0.0.1', first?.local.port ?? 0)
    }
    const packets = await recorder.received(100)
    expect(new Set(packets.map(({ port }) => port)).size).toBe(100)
  })
})

describe('a transport bound to ::', () => {
  beforeEach(() => needs('IPv6'))

  it.each(['127.0.0.1', '::1'])(
    'communicates with %s, and never reports an IPv6-mapped address',
    async (host) => {
      const [dual, other] = [await open('::'), await open(host)]
      const [dualRecorder, otherRecorder] = [new Recorder(), new Recorder()]
      dual.start(dualRecorder)
      other.start(otherRecorder)

      other.sendPacket(bytes('ping'), host, dual.local.port)
      const [ping] = await dualRecorder.received(1)
      expect(ping).toMatchObject(other.local)
      expect(dual.sendPacket(bytes('ack'), ping?.host ?? '', ping?.port ?? 0)).toBe(true)
      const [ack] = await otherRecorder.received(1)
      expect(ack).toMatchObject({ host, port: dual.local.port })

      const stream = await other.dial({ host, port: dual.local.port }, soon)
      const accepted = await dualRecorder.nextStream()
      expect(accepted.remote.host).toBe(host)
      await stream.close()
      await accepted.close()

      const back = await dual.dial(other.local, soon)
      expect(back.remote).toEqual(other.local)
      await back.close()
    },
  )
})

describe('packets that the kernel refuses', () => {
  it('are counted by error code, and make the next send() to the same host return false', async () => {
    const transport = await open('127.0.0.1')
    // Broadcasting is not allowed to this socket: the kernel says EACCES, and nothing leaves.
    const send = () => transport.sendPacket(bytes('x'), '255.255.255.255', 9)
    expect(send()).toBe(true)
    await eventually(() => transport.counters.sendFailures.EACCES === 1)
    expect(send()).toBe(false)
    await eventually(() => transport.counters.sendFailures.EACCES === 2)
  })

  it('are also counted if the cause is a malformed address', async () => {
    const transport = await open('127.0.0.1')
    expect(transport.sendPacket(bytes('x'), 'no address', 9)).toBe(true)
    await eventually(() => transport.counters.sendFailures.EINVAL === 1)
  })
})

describe('TCP streams', () => {
  it("deliver the peer's error reply even if the peer then resets the connection", async () => {
    const { port } = await serve((socket) => {
      socket.on('error', () => undefined)
      // Most of the request is left unread, so closing resets the connection.
      socket.once('readable', () => socket.write('refused', () => socket.destroy()))
    })
    const transport = await open('127.0.0.1')
    const stream = await transport.dial({ host: '127.0.0.1', port }, soon)
    expect(await codeOf(stream.write(new Uint8Array(50_000_000)))).toBe('ERR_UNREACHABLE')
    expect(text(await stream.read())).toBe('refused')
    stream.destroy()
  })

  it('are closed even if the peer never ends its side', async () => {
    const { port } = await serve((socket) => {
      opened.push({ close: () => socket.destroy() })
      socket.resume()
    })
    const transport = await open('127.0.0.1')
    const stream = await transport.dial({ host: '127.0.0.1', port }, soon)
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
    try {
      await stream.close()
      await eventually(() => vi.getTimerCount() === 1)
      vi.advanceTimersByTime(999)
      expect(vi.getTimerCount()).toBe(1)
      expect(transport.counters.streamsOpen).toBe(1)
      vi.advanceTimersByTime(1)
      await eventually(() => transport.counters.streamsOpen === 0)
    } finally {
      vi.useRealTimers()
    }
  })

  it('buffer only a little data ahead of the reader', async () => {
    const transport = await open('127.0.0.1')
    const recorder = new Recorder()
    transport.start(recorder)
    const socket = connect(transport.local.port, '127.0.0.1')
    opened.push({ close: () => socket.destroy() })
    socket.write(new Uint8Array(8_000_000))
    const stream = await recorder.nextStream()
    await eventually(() => socket.bytesWritten > 0)
    const first = await stream.read()
    expect(first?.length).toBeLessThanOrEqual(256 * 1024)
    socket.end()
    expect((first?.length ?? 0) + (await readAll(stream)).length).toBe(8_000_000)
    await stream.close()
  })

  it('cause no crash when the peer resets them before they are read', async () => {
    const transport = await open('127.0.0.1')
    const recorder = new Recorder()
    transport.start(recorder)
    for (let count = 0; count < 20; count++) {
      const socket = connect(transport.local.port, '127.0.0.1', () => socket.resetAndDestroy())
      await once(socket, 'close')
    }
    const { counters } = transport
    await eventually(() => counters.streamsIn + counters.streamsRefused === 20)
    for (let count = counters.streamsIn; count > 0; count--) (await recorder.nextStream()).destroy()
    await eventually(() => counters.streamsOpen === 0)
  })

  it('are reset when they exceed maxStreams, so that the sender does not assume delivery', async () => {
    needs('TCP resets')
    await using transport = await UdpTcpTransport.open({
      host: '127.0.0.1',
      port: 0,
      maxStreams: 1,
    })
    const recorder = new Recorder()
    transport.start(recorder)
    const dial = () => transport.dial(transport.local, { timeoutMs: 10_000 })
    await dial()
    await recorder.nextStream()
    await expect(dial().then((stream) => stream.read())).rejects.toThrow('ECONNRESET')
  })

  it('detect when TCP connects a socket to itself', async () => {
    needs('self-connection')
    const { local } = await open('127.0.0.1')
    const connectToItself = async (): Promise<Socket> => {
      const proper = connect(local.port, local.host)
      await once(proper, 'connect')
      expect(isConnectedToItself(proper)).toBe(false)
      const { localPort = 0 } = proper
      proper.resetAndDestroy()
      await once(proper, 'close')
      const itself = { host: local.host, port: localPort, localAddress: local.host, localPort }
      const socket = connect(itself)
      await once(socket, 'connect')
      return socket
    }
    // The port was free a moment ago, but another process may have been quicker to take it.
    let echo: Socket | undefined
    for (let attempt = 0; echo === undefined && attempt < 10; attempt++) {
      echo = await connectToItself().catch(() => undefined)
    }
    expect(echo && isConnectedToItself(echo)).toBe(true)
    echo?.destroy()
  })
})

it.each([
  ['darwin', 9_216, 65_536],
  ['darwin', 1_000_000, 1_000_000],
  ['linux', 212_992, undefined],
])(
  'on %s, if the UDP send buffer holds %d bytes, the transport requests this size: %s',
  async (platform, before, after) => {
    onTestFinished(() => void vi.restoreAllMocks())
    vi.spyOn(process, 'platform', 'get').mockReturnValue(platform)
    vi.spyOn(UdpSocket.prototype, 'getSendBufferSize').mockReturnValue(before)
    const set = vi.spyOn(UdpSocket.prototype, 'setSendBufferSize')
    await open('127.0.0.1')
    expect(set.mock.lastCall?.[0]).toBe(after)
  },
)
