// What an application does on its own connection, on each engine: a transaction around one counter.
import type { Coordinator, Grant } from 'hearsay'
import { fence as fenceMongodb, mongodb } from 'hearsay/mongodb'
import { fence as fenceMysql, mysql } from 'hearsay/mysql'
import { fence as fencePostgres, postgres } from 'hearsay/postgres'

export interface Client {
  createCounter(): Promise<unknown>
  begin(): Promise<unknown>
  fence(lease: Grant, options?: { idleTimeoutMs: number }): Promise<void>
  read(): Promise<{ value: number; writes: number }>
  write(value: number): Promise<unknown>
  commit(): Promise<unknown>
  /** Makes hearsay's list of processes look years old. */
  expireMembers(): Promise<unknown>
  /** It never rejects. */
  close(): Promise<unknown>
}

const TIMEOUT_MS = 5_000
const ignore = () => undefined

export function coordinatorAt(url: string, options: { leaseMs?: number } = {}): Coordinator {
  if (url.startsWith('postgres')) return postgres(url, options)
  return url.startsWith('mongodb') ? mongodb(url, options) : mysql(url, options)
}

export function openApplicationClient(url: string): Promise<Client> {
  if (url.startsWith('postgres')) return openPostgres(url)
  return url.startsWith('mongodb') ? openMongodb(url) : openMysql(url)
}

function statementsOf(query: (text: string) => Promise<unknown>) {
  return {
    createCounter: () => query('CREATE TABLE counter AS SELECT 0 AS value, 0 AS writes'),
    begin: () => query('BEGIN'),
    read: async () => ((await query('SELECT * FROM counter')) as never[])[0],
    write: (value: number) => query(`UPDATE counter SET value = ${value}, writes = writes + 1`),
    commit: () => query('COMMIT'),
    expireMembers: () => query("UPDATE hearsay_members SET expires_at = '2000-01-01'"),
  }
}

async function openPostgres(connectionString: string): Promise<Client> {
  const { default: pg } = await import('pg')
  const timeouts = { query_timeout: TIMEOUT_MS, connectionTimeoutMillis: TIMEOUT_MS }
  const client = new pg.Client({ connectionString, ...timeouts }).on('error', ignore)
  await client.connect()
  return {
    ...statementsOf(async (text) => (await client.query(text)).rows),
    fence: (lease, options) => fencePostgres(client, lease, options),
    close: () => Promise.resolve(void client.end().catch(ignore)),
  }
}

async function openMysql(url: string): Promise<Client> {
  const { createConnection } = await import('mysql2/promise')
  const connection = await createConnection({ uri: url, connectTimeout: TIMEOUT_MS })
  connection.on('error', ignore)
  return {
    ...statementsOf(async (sql) => (await connection.query({ sql, timeout: TIMEOUT_MS }))[0]),
    fence: (lease, options) => fenceMysql(connection, lease, options),
    close: () => Promise.resolve(connection.destroy()),
  }
}

async function openMongodb(url: string): Promise<Client> {
  const { MongoClient } = await import('mongodb')
  const timeouts = { socketTimeoutMS: TIMEOUT_MS, serverSelectionTimeoutMS: TIMEOUT_MS }
  const client = await MongoClient.connect(url, timeouts)
  const session = client.startSession()
  const counter = client.db().collection<{ value: number; writes: number }>('counter')
  return {
    createCounter: () => counter.insertOne({ value: 0, writes: 0 }),
    begin: async () => {
      if (session.inTransaction()) await session.abortTransaction()
      session.startTransaction()
    },
    fence: (lease) => fenceMongodb(session, lease),
    read: async () => (await counter.find({}, { session }).toArray())[0],
    write: (value) => counter.updateOne({}, { $set: { value }, $inc: { writes: 1 } }, { session }),
    commit: () => session.commitTransaction(),
    expireMembers: () =>
      client
        .db()
        .collection('hearsay_members')
        .updateMany({}, { $set: { expiresAt: new Date(0) } }),
    close: () => client.close().catch(ignore),
  }
}
