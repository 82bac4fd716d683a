import { Server } from 'socket.io'
import { expect, it, onTestFinished } from 'vitest'
import { createAdapter } from '../../src/adapters/socket.io.ts'
import { deploy } from '../leases/support.ts'

it.each([2, 3])(
  'in a cluster of %i Socket.IO servers, fetchSockets() waits at most a second for a server that has crashed',
  { tags: 'slow' },
  async (size) => {
    const { world, all } = await deploy(size)
    const servers = all.map(({ cluster }) => new Server({ adapter: createAdapter(cluster) }))
    const adapters = servers.map((each) => each.of('/').adapter)
    onTestFinished(() => adapters.forEach((each) => void each.close()))
    await world.advance(1_000)
    expect(await adapters[1].serverCount()).toBe(size)
    all[0].crash()
    let sockets: unknown
    void servers[1].fetchSockets().then((found) => (sockets = found))
    // It does wait for the crashed server, until that is known.
    await world.advance(50)
    expect(sockets).toBeUndefined()
    await world.advance(450)
    expect(sockets).toEqual([])
    expect(await adapters[1].serverCount()).toBe(size - 1)
  },
)
