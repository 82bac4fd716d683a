import { Buffer } from 'node:buffer'
import { createServer } from 'node:net'
import { unixSocketPath } from '../../packages/memberlist/src/links/sockets/link-port.ts'
import type * as Hearsay from '../../packages/toolkit/src/index.ts'
import { freePort } from './peers.mjs'

export type Cluster = Hearsay.Cluster
export const HOST = '127.0.0.1'
export const KEY = Buffer.alloc(32, 7).toString('base64')
const built = new URL('../../packages/toolkit/dist/index.js', import.meta.url)
const { joinCluster } = (await import(built.href)) as typeof Hearsay

/** A member whose links use this port is reached by TCP, because its Unix socket's name is taken. */
export async function tcpLinkPort(): Promise<number> {
  const port = await freePort()
  const path = unixSocketPath(HOST, port)
  if (path !== undefined) createServer((socket) => socket.destroy()).listen(path)
  return port
}

/** Joins with the built package as on separate hosts: with a key, and by TCP. 0: nobody is there. */
export async function joinWithKey(seedPort: number): Promise<Cluster> {
  const linkPort = await tcpLinkPort()
  process.env.HEARSAY_KEY = KEY
  const join = seedPort === 0 ? [] : [`${HOST}:${seedPort}`]
  return joinCluster({ app: 'bench', bind: { host: HOST, port: 0 }, linkPort, join, logger: false })
}
