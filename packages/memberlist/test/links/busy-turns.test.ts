import { Socket } from 'node:net'
import { performance } from 'node:perf_hooks'
import { setImmediate as turn } from 'node:timers/promises'
import { expect, it, onTestFinished, vi } from 'vitest'
import { SocketPipe, watchTurns } from '../../src/links/sockets/socket-pipe.ts'

/** Whether a write goes out at once, after turns that took these times. */
async function isWrittenAtOnce(turnsMs, { isOlder = false } = {}) {
  let active = 0
  const usage = vi.spyOn(performance, 'eventLoopUtilization')
  usage.mockImplementation(() => ({ active, idle: 0, utilization: 1 }))
  const socket = new Socket()
  const write = vi.spyOn(socket, 'write').mockReturnValue(true)
  onTestFinished(async () => {
    // Short turns end the state that all pipes share.
    for (let count = 0; count < 3; count++) await turn()
    usage.mockRestore()
  })
  const older = new SocketPipe(socket, '')
  watchTurns()
  const pipe = isOlder ? older : new SocketPipe(socket, '')
  for (const ms of turnsMs) {
    active += ms
    await turn()
  }
  pipe.write(Uint8Array.of(1))
  return write.mock.calls.length > 0
}

it('a SocketPipe writes without first reading its socket if the event loop was slow throughout its handshake', async () => {
  expect(await isWrittenAtOnce([2_000, 2_000, 2_000])).toBe(true)
})

it("an established SocketPipe still reads its socket before a write, even if the event loop was slow during another pipe's handshake", async () => {
  expect(await isWrittenAtOnce([2_000, 2_000, 2_000], { isOlder: true })).toBe(false)
})

it('a SocketPipe reads its socket before it writes if the process was blocked only once', async () => {
  expect(await isWrittenAtOnce([2_000, 0, 0])).toBe(false)
})
