// Freezes a real process at random points of its fenced transactions.
import { setTimeout as sleep } from 'node:timers/promises'
import * as fc from 'fast-check'
import { expect, it, vi } from 'vitest'
import { startProgram } from '../../support/index.ts'
import { coordinatorAt } from './clients.ts'
import { isPostgres, type Library } from './library-clients.ts'
import { connect, never, patiently, unique } from './support.ts'

/** A busy machine can cost a holder so short a lease, so only tests that allow a loss use it. */
const SHORT_LEASE_MS = 2_000
/** The default. The database's clock ends a lease, so a `StallGroup` could not protect a short one. */
const LEASE_MS = 8_000
const FREEZES = 3

interface Setting {
  /** Where the libraries are installed. */
  readonly folder: string
  /** Of an empty database. */
  readonly url: string
  sql(url: string, text: string): Promise<Record<string, unknown>[]>
}

async function startHolder(library: Library, { folder, url, sql }: Setting, leaseMs: number) {
  await sql(url, 'CREATE TABLE busy AS SELECT 0 AS writes')
  await sql(url, 'CREATE TABLE tokens (id SERIAL, token BIGINT)')
  const app = unique()
  const { leases, discovery } = await connect(coordinatorAt(url, { leaseMs }), app)
  const args = [JSON.stringify({ library, folder, url, app, leaseMs })]
  const holder = await startProgram(new URL('library-holder.ts', import.meta.url), { args })
  const tokens = async () =>
    (await sql(url, 'SELECT token FROM tokens ORDER BY id')).map(({ token }) => Number(token))
  return { holder, leases, discovery, tokens }
}

export function testFrozenHolders(names: Library[], setUp: () => Promise<Setting>) {
  it.concurrent.each(names)(
    'lets a healthy holder on %s stay idle in its transaction for longer than its lease',
    async (library) => {
      const { holder, tokens } = await startHolder(library, await setUp(), LEASE_MS)
      await expect(holder.call('fencePool')).rejects.toThrow('needs an open transaction')
      await holder.call('writeAfter', 2.5 * LEASE_MS)
      expect(await tokens()).toHaveLength(1)
    },
  )

  it.concurrent.each(names)(
    'lets no frozen holder on %s block rows or write late',
    async (library) => {
      const setting = await setUp()
      const { url, sql } = setting
      const { holder, leases, discovery, tokens } = await startHolder(
        library,
        setting,
        SHORT_LEASE_MS,
      )
      const writesGoOn = async () => {
        const { length } = await tokens()
        await vi.waitUntil(async () => (await tokens()).length > length + 1, patiently)
      }

      await holder.call('keepWriting')
      await writesGoOn()
      const [row] = await sql(url, "SELECT name FROM hearsay_leases WHERE name LIKE '%lock'")
      const name = String(row.name)
      const delays = await fc.sample(fc.nat(100), { seed: library.length, numRuns: FREEZES })
      for (const delayMs of delays) {
        await writesGoOn()
        await sleep(delayMs)
        holder.signal('SIGSTOP')
        // Nobody wants the lease yet. PostgreSQL needs no other process, and MySQL one that looks up.
        const lookUp = () => void discovery.lookup({ host: '127.0.0.1', port: 1, signal: never() })
        const lookups = isPostgres(url) ? undefined : setInterval(lookUp, 500)
        await sql(url, 'UPDATE busy SET writes = writes').finally(() => clearInterval(lookups))
        const request = { name, holder: unique() }
        const take = async () => (await leases.acquire([request], never()))[0]
        const grant = await vi.waitUntil(take, patiently)
        await sql(url, `INSERT INTO tokens (token) VALUES (${grant.token})`)
        await leases.release({ ...request, ...grant }, never())
        holder.signal('SIGCONT')
      }
      await writesGoOn()
      await holder.kill()
      const written = await tokens()
      expect(written).toEqual(written.toSorted((one, other) => one - other))
    },
  )
}
