import { Buffer } from 'node:buffer'
import { createServer } from 'node:net'
import { nearPath } from '../../packages/memberlist/src/links/sockets/link-port.ts'
import type * as Hearsay from '../../packages/toolkit/src/index.ts'
import { freePort } from './peers.mjs'

export type Cluster = Hearsay.Cluster
export const HOST = '127.0.0.1'
const built = new URL('../../packages/toolkit/dist/index.js', import.meta.url)
const { joinCluster } = (await import(built.href)) as typeof Hearsay

/** Joins with the built package as on separate hosts: with a key, and by TCP. 0: nobody is there. */
export async function joinWithKey(seedPort: number): Promise<Cluster> {
  const linkPort = await freePort()
  const path = nearPath(HOST, linkPort)
  // With the name of its Unix socket taken, a member is reached by TCP.
  if (path !== undefined) createServer((socket) => socket.destroy()).listen(path)
  process.env.HEARSAY_KEY = Buffer.alloc(32, 7).toString('base64')
  const join = seedPort === 0 ? [] : [`${HOST}:${seedPort}`]
  return joinCluster({ app: 'bench', bind: { host: HOST, port: 0 }, linkPort, join, logger: false })
}
