// Every library that `fence` takes, on every SQL engine. `fence.suite.ts` runs the light ones.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fence, postgres } from 'hearsay/postgres'
import { beforeAll, describe, expect, it } from 'vitest'
import { defer, installNpm, root, run, startPostgres } from '../../support/index.ts'
import { testFrozenHolders } from './frozen-holders.ts'
import { holdingWith, installWithPrisma, testLibraries } from './libraries.ts'
import { type Library, libraries, prismaWithOwnTransactions } from './library-clients.ts'
import { LocalMysql } from './local-mysql.ts'
import { PASSWORD, startPgbouncer, urlAt } from './pgbouncer.ts'
import { connect, never, newDatabaseAt, openClient, sql } from './support.ts'

const EVERYWHERE: Library[] = ['Prisma', 'Drizzle', 'Kysely', 'Knex', 'TypeORM', 'Sequelize']
const WITH_HOOKS: Library[] = [
  ...['Prisma with an extension', 'Drizzle with options', 'Kysely with plugins', 'Knex with hooks'],
  ...['TypeORM with a cache', 'Sequelize with query defaults'],
]
const ON_POSTGRES_JS: Library[] = [
  ...[
    'postgres.js with transforms',
    'postgres.js 3',
    'Drizzle on postgres.js',
    'Drizzle on postgres.js 3',
  ],
]

let folder: string
let prisma6: string

beforeAll(async () => {
  folder = await installWithPrisma(
    7,
    ...['drizzle-orm@0.45', 'kysely@0.29', 'knex@3', 'typeorm@1', 'sequelize@6', 'postgres@4'],
    ...['pg@8', 'mysql2@3', '@types/pg@8', 'postgres3@npm:postgres@3'],
  )
  prisma6 = await installWithPrisma(6)
})

function testPrisma6(newDatabase: () => Promise<string>) {
  describe('with Prisma 6', () => {
    testLibraries(['Prisma', 'Prisma with an extension'], () => prisma6, newDatabase)
  })
}

function testOwnTransactions(newDatabase: () => Promise<string>) {
  it('fence() rejects Prisma with an extension that runs each call in its own transaction', async () => {
    const { inTransaction, fence } = await holdingWith(
      prismaWithOwnTransactions,
      folder,
      await newDatabase(),
    )
    await expect(inTransaction(fence)).rejects.toThrow('needs an open transaction')
  })
}

describe('fence() on PostgreSQL', () => {
  let url: string
  let poolerPort: number
  beforeAll(async () => {
    const server = await startPostgres()
    url = server.url
    poolerPort = (await startPgbouncer(server, 20))['behind pgbouncer']
  })
  const newDatabase = () => newDatabaseAt(url)
  const setting = async () => ({ folder, url: await newDatabase(), sql })
  testLibraries(
    [...EVERYWHERE, ...WITH_HOOKS, 'postgres.js', ...ON_POSTGRES_JS],
    () => folder,
    newDatabase,
  )
  testPrisma6(newDatabase)
  testOwnTransactions(newDatabase)
  testFrozenHolders([...WITH_HOOKS, ...ON_POSTGRES_JS], setting)

  it.each([
    ['Knex', (_, tx, work) => tx.transaction(work)],
    ['Sequelize', (db, transaction, work) => db.transaction({ transaction }, work)],
  ])(
    'keeps the outer transaction open after the nested transaction that called fence() has ended (%s)',
    async (name, nest) => {
      const url = await newDatabase()
      const holding = await holdingWith(libraries[name], folder, url, 2_000)
      await sql(url, `UPDATE "Our ""jobs""?".hearsay_leases SET expires_at = 'infinity'`)
      const work = holding.inTransaction(async (tx) => {
        await nest(holding.pool, tx, holding.fence)
        await sleep(4_000)
        await holding.send(tx, 'SELECT 1')
      })
      await expect(work).resolves.toBeUndefined()
    },
  )

  it('keeps a transaction open after it was fenced with thousands of leases', async () => {
    const url = await newDatabase()
    const { leases } = await connect(postgres(url, { leaseMs: 2_000 }))
    const requests = Array.from({ length: 2_000 }, (_, n) => ({ name: `${n}`, holder: 'one' }))
    const grants = await leases.acquire(requests, never())
    await sql(url, "UPDATE hearsay_leases SET expires_at = 'infinity' WHERE holder = 'one'")
    const client = await openClient(url)
    defer(() => client.end())
    await client.query('BEGIN')
    for (const grant of grants) await fence(client, grant)
    await sleep(4_000)
    expect((await client.query('COMMIT')).command).toBe('COMMIT')
  })

  describe('behind pgbouncer', () => {
    testFrozenHolders(['Knex with hooks'], async () => {
      const database = new URL(await newDatabase()).pathname.slice(1)
      return { folder, url: urlAt(poolerPort, database, `postgres:${PASSWORD}`), sql }
    })
  })

  testFrozenHolders(['Prisma 8'], async () => {
    const own = await installNpm('prisma-8', '--ignore-scripts', '@prisma/orm-postgres@8')
    return { ...(await setting()), folder: own }
  })
})

describe.each(['MySQL', 'MariaDB'] as const)('on %s', (flavour) => {
  let server: LocalMysql
  beforeAll(async () => {
    server = await LocalMysql.create(flavour)
  })
  const newDatabase = () => server.newDatabase()
  testLibraries([...EVERYWHERE, ...WITH_HOOKS], () => folder, newDatabase)
  testPrisma6(newDatabase)
  testOwnTransactions(newDatabase)
  testFrozenHolders(WITH_HOOKS, async () => {
    return { folder, url: await newDatabase(), sql: (url, text) => server.sql(text, url) }
  })
})

it('the types of fence() accept the transaction of each library', async () => {
  const sources = join(root, 'packages/toolkit/src/coordinators')
  const program = `
    import { fence as onMysql } from '${sources}/mysql/fence.ts'
    import { fence as onPostgres } from '${sources}/postgres/fence.ts'
    declare const lease: { token: bigint }
    declare const everywhere:
      | import('./prisma-postgres/index.js').Prisma.TransactionClient
      | import('kysely').Transaction<{ invoices: { id: number } }>
      | import('knex').Knex.Transaction
      | import('typeorm').EntityManager
      | import('typeorm').QueryRunner
      | import('sequelize').Transaction
    type Of<Db extends { transaction(work: never): unknown }> = Parameters<Parameters<Db['transaction']>[0]>[0]
    declare const postgres:
      | import('pg').PoolClient
      | import('postgres').TransactionSql
      | Of<import('drizzle-orm/node-postgres').NodePgDatabase>
      | Of<import('drizzle-orm/postgres-js').PostgresJsDatabase>
    declare const mysql:
      | import('mysql2/promise').PoolConnection
      | Of<import('drizzle-orm/mysql2').MySql2Database>
    void [onPostgres(everywhere, lease), onPostgres(postgres, lease)]
    void [onMysql(everywhere, lease), onMysql(mysql, lease)]
    // @ts-expect-error The arguments are swapped.
    void onPostgres(lease, lease)`
  const compilerOptions = { composite: false, noEmit: true, emitDeclarationOnly: false }
  const config = {
    extends: join(root, 'tsconfig.base.json'),
    compilerOptions: {
      ...compilerOptions,
      rootDir: root,
      typeRoots: [join(root, 'node_modules/@types')],
    },
    files: ['program.ts'],
  }
  writeFileSync(join(folder, 'program.ts'), program)
  writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify(config))
  const tsc = join(root, 'node_modules/@typescript/native/bin/tsc')
  expect(await run([process.execPath, tsc, '-p', folder])).toBe('')
})
