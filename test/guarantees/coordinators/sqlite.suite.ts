// A named SQLite file in the tests of every database. sqlite-processes.suite.ts adds the default file.
import { copyFileSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { describe, expect, it } from 'vitest'
import { appAt, testCoordinator } from './every-database.ts'
import { checkOutage, network, startReplica, untilTogether, winnersOf } from './replicas.ts'
import { unique } from './support.ts'

const newPath = () => join(network.volume, unique())
const store = {
  url: `sqlite:${newPath()}`,
  newDatabase: () => Promise.resolve(`sqlite:${newPath()}`),
}

/** Locks the file as a process does that is frozen inside a write, until the connection is closed. */
function lock(path: string) {
  const db = new DatabaseSync(path, { timeout: 60_000 })
  db.exec('BEGIN EXCLUSIVE')
  return db
}

testCoordinator('SQLite', () => store)

describe('a cluster that uses the SQLite coordinator', () => {
  it('grants no claims or locks while a frozen process has the file locked, keeps its other features working, and recovers afterwards', async () => {
    const path = newPath()
    const app = appAt(`sqlite:${path}`)
    const replicas = await Promise.all([1, 2].map((number) => startReplica(number, app)))
    await checkOutage(replicas, 'SQLite.*locked', () => {
      const db = lock(path)
      return Promise.resolve(() => db.close())
    })
  })

  it('treats a copy of the file as a different store', async () => {
    const [path, copy] = [newPath(), newPath()]
    const app = appAt(`sqlite:${path}`)
    const old = await startReplica(1, app)
    expect(await winnersOf([old], 'before')).toBe(1)
    const db = lock(path)
    copyFileSync(path, copy)
    db.close()
    const both = [old, await startReplica(2, { ...app, HEARSAY_COORDINATOR: `sqlite:${copy}` })]
    await untilTogether(both, () => ['coordinator-differs'])
    for (const name of ['a', 'b', 'c']) expect(await winnersOf(both, name)).toBe(1)
    await old.stop()
    const rest = both.slice(1)
    await untilTogether(rest)
    expect([await winnersOf(rest, 'before'), await winnersOf(rest, 'd')]).toEqual([0, 1])
  })
})
