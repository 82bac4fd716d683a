import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type Socket } from 'node:net'
import { Agent } from './agent.ts'
import { type Line, secondsOf, startAt } from './line.ts'

const KEYS = 410
const VALUE_BYTES = 100 * 1024
const TCP_PORT = 3_000

/** Returns two functions that time a copy across the line: by a new agent, and by plain TCP. */
export async function copiers(line: Line): Promise<(() => Promise<number>)[]> {
  const source = new Agent(line.near)
  await source.has(0, 'keys')
  for (let key = 0; key < KEYS; key++) {
    await source.request(`/v1/kv/${key}`, { method: 'PUT', body: randomBytes(VALUE_BYTES) })
  }
  return [() => copyByAgent(line, source), () => copyByTcp(line)]
}

async function copyByAgent({ far }: Line, source: Agent): Promise<number> {
  const newcomer = new Agent(far, ['--join', source.gossip])
  await newcomer.has(1, 'peers')
  const seconds = await secondsOf(() => newcomer.has(KEYS, 'keys'))
  await newcomer.stop()
  return seconds
}

async function copyByTcp({ near, far }: Line): Promise<number> {
  const server = createServer().listen(TCP_PORT, near.host)
  startAt(far, [process.execPath, '--eval', `net.connect(${TCP_PORT}, '${near.host}').resume()`])
  const [socket] = (await once(server, 'connection')) as [Socket]
  server.close()
  // The receiver closes its side when it has read everything.
  return await secondsOf(() => once(socket.end(Buffer.alloc(KEYS * VALUE_BYTES)).resume(), 'end'))
}
