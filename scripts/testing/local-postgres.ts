// A throwaway PostgreSQL on loopback, for tests, benchmarks and examples.
import { type ChildProcess, execFile, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  chownSync,
  closeSync,
  existsSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { promisify } from 'node:util'
import { freePort } from './free-port.mjs'

const run = promisify(execFile)
const DEBIAN = '/usr/lib/postgresql'

/** The folder with the server's programs, if they are installed. */
export function findPostgres(): string | undefined {
  const versions = existsSync(DEBIAN) ? readdirSync(DEBIAN) : []
  const path = (process.env['PATH'] ?? '').split(delimiter)
  const folders = [...versions.map((version) => join(DEBIAN, version, 'bin')), ...path]
  return folders.find((folder) => existsSync(join(folder, 'initdb')))
}

export class LocalPostgres {
  readonly folder = mkdtempSync(join(tmpdir(), 'hearsay-postgres-'))
  /** PostgreSQL refuses to run as root. */
  readonly user: { readonly uid?: number } =
    process.getuid?.() === 0 ? { uid: Number(execFileSync('id', ['-u', 'nobody'])) } : {}
  readonly port: number
  readonly url: string
  private readonly settings: readonly string[]
  private server: ChildProcess | undefined

  /** @param settings Such as `fsync=off`. */
  static async create(...settings: string[]): Promise<LocalPostgres> {
    const local = await LocalPostgres.prepare(...settings)
    await local.start()
    return local
  }

  /** Makes the data directory, but does not start the server. */
  static async prepare(...settings: string[]): Promise<LocalPostgres> {
    const local = new LocalPostgres(await freePort(), settings)
    await local.run(
      'initdb',
      '-A',
      'trust',
      '-U',
      'postgres',
      '-N',
      '--no-locale',
      '-E',
      'UTF8',
      '.',
    )
    return local
  }

  /** Like `prepare`, but copies a data directory that no server has used. That is much quicker. */
  static async copyOf(template: string, ...settings: string[]): Promise<LocalPostgres> {
    const local = new LocalPostgres(await freePort(), settings)
    await run('cp', ['-a', `${template}/.`, local.folder])
    return local
  }

  private constructor(port: number, settings: readonly string[]) {
    this.port = port
    this.url = `postgres://postgres@127.0.0.1:${port}/postgres`
    const own = [`port=${port}`, 'listen_addresses=127.0.0.1', 'unix_socket_directories=']
    this.settings = [...own, ...settings].flatMap((setting) => ['-c', setting])
    if (this.user.uid !== undefined) chownSync(this.folder, this.user.uid, 0)
    process.once('exit', () => this.server?.kill('SIGQUIT'))
  }

  async start(): Promise<void> {
    const logFile = join(this.folder, 'server.log')
    const log = openSync(logFile, 'w')
    const server = spawn(program('postgres'), ['-D', '.', ...this.settings], {
      ...this.user,
      cwd: this.folder,
      stdio: ['ignore', log, log],
    })
    closeSync(log)
    this.server = server
    while (server.exitCode === null && server.signalCode === null) {
      if (await this.run('pg_isready', '-d', this.url).catch(() => false)) return
      await delay(100)
    }
    const end = server.signalCode ?? `exit code ${server.exitCode}`
    throw new Error(`PostgreSQL did not start (${end}):\n${readFileSync(logFile, 'utf8')}`)
  }

  /** SIGSTOP holds up logins and requests to cancel, as an overload does. Open sessions go on. */
  signal(signal: NodeJS.Signals): void {
    this.server?.kill(signal)
  }

  /** Stops without a checkpoint, so the next start recovers from the log. */
  async crash(): Promise<void> {
    if (this.server?.kill('SIGQUIT')) await once(this.server, 'exit')
  }

  async remove(): Promise<void> {
    await this.crash()
    rmSync(this.folder, { recursive: true, force: true })
  }

  private run(name: string, ...args: string[]): Promise<unknown> {
    return run(program(name), args, { ...this.user, cwd: this.folder })
  }
}

function program(name: string): string {
  return join(findPostgres() ?? '', name)
}
