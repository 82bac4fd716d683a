import { AsyncLocalStorage } from 'node:async_hooks'
import { randomUUID } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Db, MongoClient } from 'mongodb'
import {
  defer,
  freePort,
  installConda,
  type Process,
  startServer,
  temporaryFolder,
  until,
} from '../../support/index.ts'
import { isIsolated } from '../../support/isolation.ts'
import { type LocalServer, snapshot } from './local-server.ts'

const LOGIN = 'admin:made-up-password'
const FLAGS = [
  ...['--wiredTigerCacheSizeGB=0.256', '--nounixsocket', '--quiet'],
  '--setParameter=diagnosticDataCollectionEnabled=false',
]
/**
 * This build of mongod yields the processor several times for each document that it writes. Beside
 * busy processes of the same session, that makes it 300 times slower. Linux schedules each session
 * as a group, and the suite's namespace ends the server in any case.
 */
const OWN_SESSION = isIsolated ? ['setsid'] : []

export async function withDatabase<Result>(
  url: string,
  work: (db: Db) => Promise<Result>,
): Promise<Result> {
  const client = await MongoClient.connect(url)
  return await work(client.db()).finally(() => client.close())
}

/** One mongod. */
export class Mongod {
  readonly folder = temporaryFolder()
  readonly port: number
  readonly address: string
  process: Process | undefined
  private readonly flags: readonly string[]
  /** A server that a test restarts must outlive that test. */
  private readonly inScope = AsyncLocalStorage.snapshot()

  constructor(host: string, port: number, ...flags: string[]) {
    this.port = port
    this.address = `${host}:${port}`
    // The first user can only be created from loopback.
    this.flags = [`--bind_ip=${[...new Set(['127.0.0.1', host])].join()}`, ...flags]
  }

  async start(): Promise<void> {
    const program = join(await installConda('mongodb', 'mongodb=8.3'), 'mongod')
    const own = [`--port=${this.port}`, '--dbpath=.', '--logpath=log', '--logappend']
    const options = { name: 'mongod', cwd: this.folder }
    this.process = await this.inScope(() =>
      startServer([...OWN_SESSION, program, ...FLAGS, ...own, ...this.flags], this.port, options),
    )
  }
}

/** A replica set that needs a password. Its first member is the primary. */
export class LocalMongodb implements LocalServer {
  readonly members: readonly Mongod[]
  readonly port: number
  readonly url: string
  private readonly host: string

  static async create(size: number, host = '127.0.0.1'): Promise<LocalMongodb> {
    const keyFile = join(temporaryFolder(), 'key')
    writeFileSync(keyFile, 'madeupkey', { mode: 0o600 })
    const flags = ['--replSet=set', '--oplogSize=64', `--keyFile=${keyFile}`]
    const members: Mongod[] = []
    while (members.length < size) members.push(new Mongod(host, await freePort(), ...flags))
    await Promise.all(members.map((each) => each.start()))
    await withDatabase(
      `mongodb://127.0.0.1:${members[0].port}/admin?directConnection=true`,
      async (db) => {
        const listed = members.map(({ address }, _id) => ({ _id, host: address }))
        const settings = { electionTimeoutMillis: 4_000, heartbeatIntervalMillis: 500 }
        await db.command({ replSetInitiate: { _id: 'set', members: listed, settings } })
        const isPrimary = async (): Promise<unknown> =>
          (await db.command({ hello: 1 })).isWritablePrimary
        await until('MongoDB has a primary', isPrimary)
        const [createUser, pwd] = LOGIN.split(':')
        // A member that is still copying the data would refuse the password.
        await db.command({ createUser, pwd, roles: ['root'], writeConcern: { w: size } })
      },
    )
    return new LocalMongodb(host, members)
  }

  private constructor(host: string, members: readonly Mongod[]) {
    this.host = host
    this.members = members
    this.port = members[0].port
    this.url = `mongodb://${LOGIN}@${members.map(({ address }) => address).join()}/shop?authSource=admin`
  }

  async start(): Promise<void> {
    await Promise.all(this.members.map((each) => each.start()))
    await withDatabase(this.url, (db) => db.command({ ping: 1 }))
  }

  async crash(): Promise<void> {
    for (const { process } of this.members) await process?.kill()
  }

  async limitTransactions(): Promise<void> {
    const limit = (transactionLifetimeLimitSeconds: number) =>
      withDatabase(this.url, (db) =>
        db.admin().command({ setParameter: 1, transactionLifetimeLimitSeconds }),
      )
    defer(() => limit(60))
    await limit(3)
  }

  newDatabase(): Promise<string> {
    return Promise.resolve(this.url.replace('/shop', `/a${randomUUID().slice(0, 8)}`))
  }

  /** The copy is a single server, since its replica set has other addresses. */
  async copy(): Promise<Mongod> {
    const [{ process, folder }] = this.members
    const copy = new Mongod(this.host, await freePort())
    // A single server does not replay the oplog, so it has only what a checkpoint has.
    await withDatabase(this.url, (db) => db.admin().command({ fsync: 1 }))
    if (process !== undefined) snapshot(process, folder, copy.folder)
    await copy.start()
    return copy
  }
}
