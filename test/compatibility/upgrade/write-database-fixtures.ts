// Stores what a built checkout of a release leaves in MySQL, MariaDB and MongoDB.
//   node --import ./scripts/typescript.mjs test/compatibility/upgrade/write-database-fixtures.ts CHECKOUT test/compatibility/upgrade/fixtures/VERSION
import assert from 'node:assert'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { withCleanup } from '../../support/cleanup.ts'
import { until } from '../../support/index.ts'
import { type Database, engines, JOB_RUN, startHolder } from './databases.ts'
import { CLAIMS } from './stored.ts'

const [checkout, target] = process.argv.slice(2).map((path) => resolve(path))
const NINETY_YEARS_MS = 90 * 365 * 86_400_000

/** The second process is killed, so its leases and its address stay. */
async function fill(database: Database): Promise<void> {
  const first = await startHolder('first', database.url, checkout)
  await first.call('tryLock', 'swept')
  await first.stop()
  await database.age('swept')
  const holder = await startHolder('holder', database.url, checkout)
  await until('the old lease is swept', async () => !(await database.dump()).includes('swept'))
  for (const key of CLAIMS) assert(await holder.call('claim', key, NINETY_YEARS_MS))
  assert(await holder.call('runJob', JOB_RUN, NINETY_YEARS_MS))
  await holder.call('tryLock', 'released')
  await holder.call('holdLock', 'held')
  await holder.call('singleton', 'outbox')
  await holder.event({ type: 'running' })
  await until('the store is established', async () => (await holder.call('record')).isEstablished)
  await holder.kill()
}

mkdirSync(target, { recursive: true })
for (const { file, start } of engines) {
  await withCleanup(async () => {
    const database = await (await start())()
    await fill(database)
    writeFileSync(join(target, file), await database.dump())
  })
}
