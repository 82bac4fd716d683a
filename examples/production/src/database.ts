// All SQL. hearsay keeps its own tables, named hearsay_…, in the same database.
import type { Lease } from 'hearsay'
import { fence } from 'hearsay/postgres'
import { type Generated, Kysely, PostgresDialect, sql } from 'kysely'
import pg from 'pg'

interface Tables {
  users: { name: string; password_hash: string; credits: Generated<number> }
  gifts: { buyer: string; id: string }
  reports: { due: Date; online: number }
}

export interface Gift {
  readonly id: string
  readonly user: string
  readonly creditsLeft: number
}

/** The queries that the routes need. The unit test implements them in memory. */
export type Accounts = Pick<Database, 'addUser' | 'passwordHashOf' | 'balanceOf' | 'addGift'>

export class Database {
  private readonly db: Kysely<Tables>
  private readonly isCoordinator: boolean

  constructor(url: string, { isCoordinator }: { isCoordinator: boolean }) {
    this.isCoordinator = isCoordinator
    const pool = new pg.Pool({ connectionString: url, connectionTimeoutMillis: 5_000 })
    // Without these listeners, a connection that breaks would end the process.
    pool.on('connect', (client) => client.on('error', ({ message }) => console.warn(message)))
    pool.on('error', () => undefined)
    this.db = new Kysely({ dialect: new PostgresDialect({ pool }) })
  }

  async migrate(): Promise<void> {
    await sql`
      CREATE TABLE IF NOT EXISTS users (
        name text PRIMARY KEY, password_hash text NOT NULL, credits int NOT NULL DEFAULT 1000);
      CREATE TABLE IF NOT EXISTS gifts (buyer text REFERENCES users, id text, PRIMARY KEY (buyer, id));
      CREATE TABLE IF NOT EXISTS reports (due timestamptz NOT NULL, online int NOT NULL)
    `.execute(this.db)
  }

  /** Resolves with false if the name is taken. */
  async addUser(name: string, passwordHash: string): Promise<boolean> {
    const { numInsertedOrUpdatedRows } = await this.db
      .insertInto('users')
      .values({ name, password_hash: passwordHash })
      .onConflict((conflict) => conflict.doNothing())
      .executeTakeFirstOrThrow()
    return numInsertedOrUpdatedRows === 1n
  }

  async passwordHashOf(name: string): Promise<string | undefined> {
    const users = this.db.selectFrom('users').select('password_hash')
    return (await users.where('name', '=', name).executeTakeFirst())?.password_hash
  }

  async balanceOf(user: string, giftId: string): Promise<{ credits: number; hasGift: boolean }> {
    const { credits, id } = await this.db
      .selectFrom('users')
      .leftJoin('gifts', (join) => join.onRef('buyer', '=', 'name').on('id', '=', giftId))
      .select(['credits', 'id'])
      .where('name', '=', user)
      .executeTakeFirstOrThrow()
    return { credits, hasGift: id !== null }
  }

  addGift(lease: Lease, { id, user, creditsLeft }: Gift): Promise<void> {
    return this.db.transaction().execute(async (tx) => {
      // If this process has stalled and lost the lock, `creditsLeft` may be outdated. The fence
      // then rejects, and nothing is written.
      if (this.isCoordinator) await fence(tx, lease)
      else await expectCredits(tx, user, creditsLeft + 1)
      await tx.insertInto('gifts').values({ buyer: user, id }).execute()
      await tx.updateTable('users').set({ credits: creditsLeft }).where('name', '=', user).execute()
    })
  }

  async writeReport(due: Date, online: number): Promise<void> {
    await this.db.insertInto('reports').values({ due, online }).execute()
  }

  close(): Promise<void> {
    return this.db.destroy()
  }
}

/** Stands in for `fence`, which works only in the coordinator's own database. */
async function expectCredits(tx: Kysely<Tables>, user: string, expected: number): Promise<void> {
  const row = tx.selectFrom('users').select('credits').where('name', '=', user).forUpdate()
  const { credits } = await row.executeTakeFirstOrThrow()
  if (credits !== expected) throw new Error(`Another replica has spent credits of ${user}.`)
}
