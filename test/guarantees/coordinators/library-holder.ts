// A process that writes its lease's token, in fenced transactions of one library.
import { createRequire } from 'node:module'
import { setTimeout as sleep } from 'node:timers/promises'
import { joinCluster } from 'hearsay'
import { fence as fenceMysql } from 'hearsay/mysql'
import { fence as fencePostgres } from 'hearsay/postgres'
import { coordinatorAt } from './clients.ts'
import { isPostgres, libraries } from './library-clients.ts'

const { library, folder, url, app, leaseMs } = JSON.parse(process.argv[2])
const ignore = () => undefined
const load = createRequire(`${folder}/package.json`)
const [pool, inTransaction, send] = await libraries[library]({ load, url, defer: ignore })
const cluster = await joinCluster({ app, join: [], coordinator: coordinatorAt(url, { leaseMs }) })
const fence = isPostgres(url) ? fencePostgres : fenceMysql

/** @param pause what happens between the two writes */
function write(pause: () => unknown) {
  return cluster.lock('lock', (lease) =>
    inTransaction(async (tx) => {
      await fence(tx, lease)
      await send(tx, 'UPDATE busy SET writes = writes + 1')
      await pause()
      await send(tx, `INSERT INTO tokens (token) VALUES (${lease.token})`)
    }),
  )
}

export const writeAfter = (idleMs: number) => write(() => sleep(idleMs)).then(ignore)
export const fencePool = () => cluster.lock('lock', (lease) => fence(pool, lease))

export function keepWriting() {
  // Other requests make a pool reconnect, which is when postgres.js 3 goes on with a dead transaction.
  setInterval(() => inTransaction((tx) => send(tx, 'SELECT 1')).catch(ignore), 50)
  const loop = () =>
    write(() => sleep(60))
      .catch(ignore)
      .then(loop)
  void loop()
}
