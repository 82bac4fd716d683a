import { IncomingMessage, ServerResponse } from 'node:http'
import { PassThrough } from 'node:stream'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { Shutdown } from '../../src/node/lifecycle/shutdown.ts'
import { type Sender, senderOf } from '../../src/runtime/hurry.ts'
import { deploy } from '../leases/support.ts'

const POLL = '/socket.io/?EIO=4&transport=polling&sid=a'

/**
 * Starts a process in virtual time. `stop` resolves with the whole seconds from the signal to its
 * hooks, and to its exit.
 */
async function serve() {
  const { world, all } = await deploy(1, { drainTimeoutMs: 25_000 })
  const [{ cluster, node, warnings }] = all
  const { clock } = node
  const now = vi.spyOn(performance, 'now').mockImplementation(() => clock.now())
  onTestFinished(() => now.mockRestore())
  const shutdown = node.use(Shutdown)
  const request = (url = '/search', method = 'GET', headers = {}) => {
    const socket = new PassThrough().resume()
    const given = { url, method, headers, complete: true }
    const incoming = Object.assign(new IncomingMessage(socket), given)
    const response = new ServerResponse(incoming)
    shutdown.servers.connections.addRequest(incoming, response)
    return { response, cancel: () => void socket.emit('close') }
  }
  const stop = async (sender: Sender = {}, delayMs = 0, isHurried = sender.isWatcher === true) => {
    const signalledAt = clock.now()
    const seconds: number[] = []
    const note = () => seconds.push(Math.floor((clock.now() - signalledAt) / 1_000))
    cluster.shutDownOnSignal([], { delayMs, beforeLeave: note })
    shutdown.signalled(isHurried, !isHurried, sender)
    const ended = shutdown.run('planned').then(() => shutdown.waitForAbandoned())
    await world.during(ended.then(note))
    return seconds
  }
  return { world, cluster, shutdown, clock, warnings, request, stop }
}

describe('during a shutdown, an HTTP handler whose client has disconnected', () => {
  it('still gets a lock after the handover of a default shutdown', async () => {
    const { world, cluster, shutdown, request } = await serve()
    const { cancel, response } = request()
    cancel()
    shutdown.signalled(false, true)
    world.after(7_000, () => void cluster.lock('order', () => void response.end()))
    await world.during(shutdown.run('unhandled'))
    expect(cluster.stats().locks.acquired).toBe(1)
  })

  it.each([
    [2_000, [5, 18]],
    [10_000, [5, 10]],
    [20_000, [0, 0]],
  ])(
    'gets less time to finish the earlier its client disconnected (%i ms before the signal; seconds until the hooks and the exit: %j)',
    async (agoMs, seconds) => {
      const { world, request, stop } = await serve()
      request().cancel()
      await world.advance(agoMs)
      expect(await stop()).toEqual(seconds)
    },
  )

  it('gets 5 s to finish if the client disconnected after the signal, and is named in a warning before the process exits', async () => {
    const { clock, warnings, request, stop } = await serve()
    clock.after(7_000, request().cancel)
    let logged: string[] = []
    clock.after(14_000, () => (logged = [...warnings]))
    expect(await stop()).toEqual([12, 20])
    expect(logged).toEqual([expect.stringContaining('"GET /search" (its client has disconnected)')])
  })

  it.each([
    [3_000, [3, 3]],
    [9_000, [5, 9]],
  ])(
    'stops delaying the shutdown as soon as it finishes (after %i ms; seconds until the hooks and the exit: %j)',
    async (endMs, seconds) => {
      const { clock, request, stop } = await serve()
      const { response, cancel } = request()
      cancel()
      clock.after(endMs, () => response.end())
      expect(await stop()).toEqual(seconds)
    },
  )

  it.each([
    ['does not delay the hooks any further when delayMs is already 5 s', [{}, 5_000], [5, 20]],
    ["delays the hooks by only half of PM2's kill timeout", [{ killTimeoutMs: 4_000 }], [2, 20]],
    ['delays the exit by one second after Ctrl-C', [{}, 0, true], [1, 1]],
  ])('%s', async (_, given, seconds) => {
    const { request, stop } = await serve()
    request().cancel()
    expect(await stop(...given)).toEqual(seconds)
  })
})

it.each([
  ['an event', '420["buy"]', 5],
  ['a heartbeat', '3', 0],
])(
  'when a Socket.IO client has sent %s (%s), its pending long poll delays the shutdown by %i s',
  async (_, body, seconds) => {
    const { warnings, request, stop } = await serve()
    request(POLL)
    request(POLL, 'POST', { 'content-length': `${body.length}` }).response.emit('close')
    expect([await stop(), warnings]).toEqual([[seconds, seconds], []])
  },
)

it.each([
  ['a file watcher', 2, { isWatcher: true }],
  ['Ctrl-C', 20, {}],
])(
  'when a shutdown is triggered by %s, it cuts off a running request after %i s and warns once',
  async (_, seconds, sender) => {
    const { warnings, request, stop } = await serve()
    request()
    expect(await stop(sender, 0, true)).toEqual([seconds, seconds])
    expect(warnings).toEqual([expect.stringContaining('still running: "GET /search".')])
  },
)

it.each([
  ['SIGINT', { pm_id: '0' }, 0],
  ['SIGINT', { pm_id: '0', kill_timeout: '5000' }, 0],
  ['SIGINT', { pm_id: '0', kill_timeout: '6000' }, 5],
  ['SIGINT', { pm_id: '0', PM2_KILL_TIMEOUT: '40000' }, 5],
  ['SIGTERM', { pm_id: '0', PM2_KILL_SIGNAL: 'SIGTERM' }, 0],
  ['SIGTERM', { pm_id: '0' }, 5],
  ['SIGINT', {}, 5],
])(
  'on %s with the PM2 variables %j and `delayMs: 5000`, shutdown waits %i s',
  async (signal, env, seconds) => {
    const { warnings, stop } = await serve()
    expect(await stop(senderOf(signal, env), 5_000)).toEqual([seconds, seconds])
    expect(warnings).toEqual(seconds === 0 ? [expect.stringContaining('`kill_timeout`')] : [])
  },
)
