import { AsyncLocalStorage } from 'node:async_hooks'
import { randomUUID } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { userInfo } from 'node:os'
import { join } from 'node:path'
import { createConnection } from 'mysql2/promise'
import {
  freePort,
  installConda,
  installDebian,
  Process,
  run,
  temporaryFolder,
  until,
} from '../../support/index.ts'
import { type LocalServer, snapshot } from './local-server.ts'

export type Flavour = 'MySQL' | 'MariaDB'

const SETUP = `CREATE USER IF NOT EXISTS admin;
GRANT ALL ON *.* TO admin WITH GRANT OPTION;
CREATE DATABASE IF NOT EXISTS shop;
`
const SMALL = [
  ...['--innodb-buffer-pool-size=32M', '--performance-schema=OFF', '--skip-name-resolve'],
  ...['--innodb-read-io-threads=2', '--innodb-write-io-threads=2', '--innodb-use-native-aio=0'],
]
const OWN_FLAGS = {
  MySQL: ['--loose-mysqlx=OFF', '--loose-innodb-redo-log-capacity=16M'],
  MariaDB: ['--innodb-log-file-size=16M'],
}

export class LocalMysql implements LocalServer {
  readonly port: number
  readonly url: string
  private readonly folder = temporaryFolder()
  private readonly data = join(this.folder, 'data')
  private readonly command: readonly string[]
  private readonly host: string
  /** A server that a test restarts must outlive that test. */
  private readonly inScope = AsyncLocalStorage.snapshot()
  private server: Process | undefined

  static async create(flavour: Flavour, host = '127.0.0.1'): Promise<LocalMysql> {
    const program =
      flavour === 'MySQL'
        ? join(await installConda('mysql', 'mysql-server=9.6'), 'mysqld')
        : await installDebian('mariadbd-safe').then(() => '/usr/sbin/mariadbd')
    const flags = [
      '--no-defaults',
      `--user=${userInfo().username}`,
      ...SMALL,
      ...OWN_FLAGS[flavour],
    ]
    const local = new LocalMysql([program, ...flags], host, await freePort())
    const initialize =
      flavour === 'MySQL'
        ? [program, ...flags, '--initialize-insecure']
        : ['mariadb-install-db', ...flags, '--skip-test-db']
    await run([...initialize, `--datadir=${local.data}`])
    await local.start()
    return local
  }

  private constructor(command: readonly string[], host: string, port: number) {
    this.command = command
    this.host = host
    this.port = port
    this.url = `mysql://admin@${host}:${port}/shop`
    writeFileSync(join(this.folder, 'setup.sql'), SETUP)
  }

  async start(): Promise<void> {
    const { folder } = this
    const command = [
      ...this.command,
      ...[`--datadir=${this.data}`, `--init-file=${folder}/setup.sql`, `--socket=${folder}/socket`],
      ...[`--bind-address=${this.host}`, `--port=${this.port}`],
    ]
    const server = this.inScope(() => new Process(command))
    this.server = server
    await until('MySQL answers', () => {
      if (!server.isRunning) throw new Error(server.output)
      return this.sql('DO 0').catch(() => false)
    })
  }

  async crash(): Promise<void> {
    await this.server?.kill()
  }

  async newDatabase(): Promise<string> {
    const name = `a${randomUUID().slice(0, 8)}`
    await this.sql(`CREATE DATABASE ${name}`)
    return this.url.replace(/shop$/, name)
  }

  async copy(): Promise<LocalMysql> {
    const copy = new LocalMysql(this.command, this.host, await freePort())
    if (this.server !== undefined) snapshot(this.server, this.data, copy.data)
    await copy.start()
    return copy
  }

  async sql(text: string, url = this.url): Promise<Record<string, unknown>[]> {
    const connection = await createConnection({ uri: url, multipleStatements: true })
    try {
      return (await connection.query(text))[0] as Record<string, unknown>[]
    } finally {
      await connection.end()
    }
  }
}
