// One process that votes, and that makes claims or takes locks when its parent says so.
import { Buffer } from 'node:buffer'
import { createServer } from 'node:net'
import { pathToFileURL } from 'node:url'
import { unixSocketPath } from '../../packages/memberlist/src/links/sockets/link-port.ts'
import type * as Hearsay from '../../packages/toolkit/src/index.ts'
import { serve } from '../support/child.mjs'
import { freePort } from '../support/peers.mjs'

export interface Join {
  /** The folder of the toolkit's build. */
  readonly library: string
  readonly minimum?: number
  readonly host: string
  readonly seed?: string
}

export interface Load {
  readonly kind: 'claim' | 'lock'
  readonly count: number
}

const PATIENCE_MS = 600_000
let cluster: Hearsay.Cluster
let claims = 0

async function join({ library, minimum, host, seed }: Join): Promise<string> {
  const { joinCluster } = (await import(
    pathToFileURL(`${library}/index.js`).href
  )) as typeof Hearsay
  const linkPort = await freePort()
  // The links use TCP if the name of their Unix socket is taken.
  const path = unixSocketPath(host, linkPort)
  if (path !== undefined) createServer((socket) => socket.destroy()).listen(path)
  cluster = await joinCluster({
    app: 'bench',
    name: host,
    key: Buffer.alloc(32, 7).toString('base64'),
    bind: { host, port: 0 },
    linkPort,
    join: seed === undefined ? [] : [seed],
    minimum,
    logger: false,
  })
  return `${host}:${cluster.self.port}`
}

async function load({ kind, count }: Load): Promise<void> {
  const { name } = cluster.self
  const options = { ttlMs: PATIENCE_MS, timeoutMs: PATIENCE_MS }
  for (let call = 0; call < count; call++) {
    if (kind === 'lock') await cluster.lock(name, () => undefined)
    else if (!(await cluster.claim(`${name} ${++claims}`, options)))
      throw new Error('The claim of a new key was refused.')
  }
}

serve({
  join,
  load,
  ready: async ({ members }: { members: number }) =>
    void (await cluster.ready({ members, timeoutMs: PATIENCE_MS })),
})
