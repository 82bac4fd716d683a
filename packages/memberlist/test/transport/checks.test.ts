import { afterEach, describe, expect, it, vi } from 'vitest'
import { transportChecks } from '../../src/checks/checks.ts'
import { turns } from '../../src/checks/recorder.ts'
import { MemoryNetwork } from '../../src/transport/memory.ts'
import { MemorySocket } from '../../src/transport/memory-socket.ts'
import { SocketStream } from '../../src/transport/socket-stream.ts'
import { Streams } from '../../src/transport/streams.ts'
import type { Transport } from '../../src/transport/transport.ts'

afterEach(() => {
  vi.restoreAllMocks()
  vi.useRealTimers()
})

/** Runs the check whose name begins with `start` on transports in memory. */
function run(start: string, alter?: (transport: Transport) => void): Promise<void> {
  const network = new MemoryNetwork()
  const open = async ({ port = 0, ...options }) => {
    const transport = await network.transport({ host: '10.0.0.1', port }, options)
    alter?.(transport)
    return transport
  }
  const [check] = transportChecks({ open }).filter(({ name }) => name.startsWith(start))
  return check.run()
}

/** Lets `ms` pass before the write with this number, counted over all streams. */
function stallBeforeWrite(number: number, ms: number): void {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  const { write } = SocketStream.prototype
  const spy = vi.spyOn(SocketStream.prototype, 'write').mockImplementation(function (bytes) {
    if (spy.mock.calls.length === number) vi.advanceTimersByTime(ms)
    return write.call(this, bytes)
  })
}

describe('the transport checks accept a correct transport', () => {
  it('if the process stalls while the peer of a closed stream still writes', async () => {
    stallBeforeWrite(3, 5_000)
    await expect(run('streams that we closed')).resolves.toBeUndefined()
  })

  it.each(['streams begin with the deadline', 'streams that the handler forgets'])(
    'if the short deadline in "%s" passes before the dial has finished',
    async (start) => {
      const { dial } = Streams.prototype
      vi.spyOn(Streams.prototype, 'dial').mockImplementation(async function (to, options) {
        const stream = await dial.call(this, to, options)
        await stream.read()
        return stream
      })
      await expect(run(start)).resolves.toBeUndefined()
    },
  )

  it('if other code sets a timer while packets are sent', async () => {
    const checked = run('packets cost no timer')
    clearTimeout(setTimeout(() => undefined, 1))
    await expect(checked).resolves.toBeUndefined()
  })
})

describe('the transport checks reject a transport', () => {
  it('that resets a closed stream when the peer still writes', async () => {
    const { close } = SocketStream.prototype
    vi.spyOn(SocketStream.prototype, 'close').mockImplementation(async function () {
      await close.call(this)
      this.destroy()
    })
    await expect(run('streams that we closed')).rejects.toThrow('ECONNRESET')
  })

  it('that stops reading a closed stream', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
    vi.spyOn(MemorySocket.prototype, 'resume').mockReturnThis()
    const failure = run('streams that we closed').catch((error) => error.code)
    await turns(500)
    vi.runAllTimers()
    expect(await failure).toBe('ERR_TIMEOUT')
  })

  it('that discards unsent bytes when a stream is closed', async () => {
    vi.spyOn(SocketStream.prototype, 'close').mockImplementation(async function () {
      this.destroy()
    })
    const { write } = SocketStream.prototype
    vi.spyOn(SocketStream.prototype, 'write').mockImplementation(function (bytes) {
      return write.call(this, bytes).catch(() => undefined)
    })
    await expect(run('streams flush what was written')).rejects.toThrow('ECONNRESET')
  })

  it('whose dial to a peer with a short deadline fails with an unexpected error', async () => {
    vi.spyOn(Streams.prototype, 'dial').mockRejectedValue({ code: 'ERR_CLOSED' })
    await expect(run('streams begin with the deadline')).rejects.toThrow('ERR_CLOSED')
  })

  it('that sets a timer for each packet that arrives', async () => {
    const checked = run('packets cost no timer', (transport) => {
      const start = transport.start.bind(transport)
      transport.start = (handler) =>
        start({ packet: (...packet) => setTimeout(() => handler.packet(...packet), 0) })
    })
    await expect(checked).rejects.toMatchObject({ actual: 1, expected: 0 })
  })
})
