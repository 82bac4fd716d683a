import { io } from 'socket.io-client'
import { expect, it } from 'vitest'
import { defer, root, startMember } from '../../support/index.ts'
import { buildLastRelease } from './release.ts'

/** Starts a server whose clients join one room, and returns its port. */
async function serve(cluster, checkout, room) {
  const { createRequire } = process.getBuiltinModule('node:module')
  const require = createRequire(`${checkout}/packages/toolkit/package.json`)
  const adapter = require('hearsay/socket.io').createAdapter(cluster)
  const server = new (require('socket.io').Server)(0, { adapter })
  globalThis.adapter = server.of('/').adapter
  server.on('connection', (socket) => socket.join([room, 'everyone']))
  await new Promise((resolve) => server.httpServer.once('listening', resolve))
  return server.httpServer.address().port
}

it('the Socket.IO adapter lists all rooms in a cluster where one server runs the last release', async () => {
  const checkouts = [root, root, await buildLastRelease()]
  const members = []
  const rooms = ['everyone']
  for (const [index, checkout] of checkouts.entries()) {
    const member = await startMember({ checkout })
    const port = await member.run(serve, checkout, `room ${index}`)
    const client = io(`http://127.0.0.1:${port}`, { transports: ['websocket'] })
    defer(() => client.close())
    await new Promise<void>((resolve) => client.once('connect', resolve))
    members.push(member)
    rooms.push(`room ${index}`, client.id)
  }
  await members[1].run(() => globalThis.adapter.addAll('no socket', new Set(['empty'])))
  const allRooms = () =>
    members[0].run(async () => [...(await globalThis.adapter.allRooms())].sort())
  await expect.poll(allRooms).toEqual([...rooms, 'empty'].sort())
})
