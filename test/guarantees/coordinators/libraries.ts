// `fence` in the transactions of the real database libraries.
import { writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { fence as fenceMysql } from 'hearsay/mysql'
import { fence as fencePostgres } from 'hearsay/postgres'
import { describe, expect, it, vi } from 'vitest'
import { defer, installNpm, run } from '../../support/index.ts'
import { coordinatorAt } from './clients.ts'
import { isPostgres, type Library, libraries } from './library-clients.ts'
import { connect, never } from './support.ts'

/** Each library reads a part of this as a parameter, and PostgreSQL a part as the end of a text. */
const NAME = "it's ? $1 $$ :name \\ é"

/**
 * Installs Prisma and other packages, and generates clients for Prisma's WebAssembly engine. The
 * variables and `--ignore-scripts` keep Prisma from downloading its native engines.
 * @returns the folder of the packages
 */
export async function installWithPrisma(major: 6 | 7, ...others: string[]) {
  const prisma = ['prisma', '@prisma/client', '@prisma/adapter-pg', '@prisma/adapter-mariadb']
  const packages = [...prisma.map((name) => `${name}@${major}`), ...others]
  const cwd = await installNpm(`prisma-${major}`, '--ignore-scripts', ...packages)
  const env = {
    PRISMA_SCHEMA_ENGINE_BINARY: '/bin/false',
    PRISMA_QUERY_ENGINE_LIBRARY: '/bin/false',
    CHECKPOINT_DISABLE: '1',
  }
  for (const provider of ['postgres', 'mysql']) {
    const schema = [
      ...['generator client {', 'provider = "prisma-client-js"', 'engineType = "client"'],
      ...[`output = "prisma-${provider}"`, '}', 'datasource db {', `provider = "${provider}"`],
      ...(major === 6 ? ['url = env("DATABASE_URL")'] : []),
      ...['}', 'model Invoice {', 'id Int @id', '}'],
    ]
    writeFileSync(join(cwd, 'schema.prisma'), schema.join('\n'))
    await run([process.execPath, 'node_modules/prisma/build/index.js', 'generate'], { cwd, env })
  }
  return cwd
}

/** @param open sets up a library that is installed in `folder` */
export async function holdingWith(
  open: (given: object) => unknown,
  folder: string,
  url: string,
  leaseMs = 600_000,
) {
  const load = createRequire(join(folder, 'package.json'))
  const [pool, inTransaction, send] = await open({ load, url, defer })
  const options = { leaseMs, ...(isPostgres(url) && { schema: 'Our "jobs"?' }) }
  const warn = vi.fn()
  const { leases } = await connect(coordinatorAt(url, options), undefined, warn)
  const acquire = async (holder: string) =>
    (await leases.acquire([{ name: NAME, holder }], never()))[0]
  const lease = { name: NAME, holder: 'one', token: 0n, ...(await acquire('one')) }
  const fence = (tx) => (isPostgres(url) ? fencePostgres : fenceMysql)(tx, lease)
  const release = () => leases.release(lease, never())
  return { url, warn, pool, inTransaction, send, fence, release, take: () => acquire('two') }
}

/** @param folder where the libraries are installed */
export function testLibraries(
  names: Library[],
  folder: () => string,
  newDatabase: () => Promise<string>,
) {
  const holding = async (name: Library) =>
    holdingWith(libraries[name], folder(), await newDatabase())

  describe.each(names)('fence() with %s', (name) => {
    it('blocks the next holder until the commit, and rejects the old holder afterwards', async () => {
      const { pool, inTransaction, fence, release, take } = await holding(name)
      await expect(fence(pool)).rejects.toThrow('needs an open transaction')
      await inTransaction(async (tx) => {
        await fence(tx)
        await release()
        expect(await take()).toBeUndefined()
      })
      expect(await take()).toBeDefined()
      await expect(inTransaction(fence)).rejects.toMatchObject({ code: 'ERR_LEASE_LOST' })
    })

    it("rejects a previous lease holder even if its transaction's snapshot still shows the lease", async () => {
      const { url, inTransaction, send, fence, release, take } = await holding(name)
      const fenced = inTransaction(async (tx) => {
        if (isPostgres(url)) await send(tx, 'SET TRANSACTION ISOLATION LEVEL REPEATABLE READ')
        await send(tx, `SELECT 1${isPostgres(url) ? '' : ' FROM hearsay_leases'}`)
        await release()
        expect(await take()).toBeDefined()
        await fence(tx)
      })
      await expect(fenced).rejects.toMatchObject({ code: 'ERR_LEASE_LOST' })
    })

    it('refuses a transaction that has ended', async () => {
      const { inTransaction, fence } = await holding(name)
      const ended = await inTransaction((tx) => Promise.resolve({ tx }))
      // Some libraries refuse the statement themselves, and Drizzle wraps the error of its driver.
      const refusal = await fence(ended.tx).catch((error) => `${error} ${error.cause}`)
      expect(refusal).toMatch(/transaction|released/i)
    })
  })
}
