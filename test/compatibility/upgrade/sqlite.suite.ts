// The SQLite files that releases have written open whole in this checkout.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { expect, it } from 'vitest'
import { temporaryFolder } from '../../support/index.ts'
import { fixtureOf, releasesWith } from './stored.ts'
import { expectLeases } from './stored-leases.ts'

// Release 0.16 had no SQLite coordinator.
it.each(releasesWith('sqlite.sql').filter((release) => release !== '0.16.0'))(
  'a SQLite file keeps the claims, leases, tokens and store identity that release %s wrote',
  async (release) => {
    const path = join(temporaryFolder(), 'leases')
    using db = new DatabaseSync(path, { timeout: 60_000 })
    db.exec(readFileSync(fixtureOf(release, 'sqlite.sql'), 'utf8'))
    // The leases become as young as they were, and the tokens larger than the clock would make them.
    db.exec(`UPDATE leases SET token = 2 * token,
      until = unixepoch() * 1000 + iif(holder IS NULL, 0, ttl);
      UPDATE members SET until = 0`)
    const { token } = db.prepare('SELECT token FROM leases WHERE holder IS NULL').get()
    const stores = () => db.prepare('SELECT * FROM stores').all()
    const identity = stores()

    const holder = await expectLeases({ sqlite: `sqlite:${path}` })
    expect(await holder.call('tryLock', 'released')).toBeGreaterThan(BigInt(token))
    expect(stores()).toEqual(identity)
  },
)
