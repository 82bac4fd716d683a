// `node:sqlite` for this checkout's storage: the real SQLite, with the faults of its disk. A commit
// whose sync has failed is in the write-ahead log, where only the next process finds it. A connection
// that is closed on a failing disk leaves its log behind.
import fs from 'node:fs'
import { DatabaseSync, type DatabaseSyncOptions, type SQLInputValue } from 'node:sqlite'
import { fileURLToPath } from 'node:url'
import { currentProcess } from '../scheduler.ts'
import type { Mount } from './mount.ts'
import { operation } from './real-files.ts'

const CHANGE = /\b(INSERT|REPLACE|UPDATE|DELETE|CREATE)\b/
const UPKEEP = /wal_checkpoint|incremental_vacuum|VACUUM|journal_mode = WAL/
const FAILURES = {
  full: { errcode: 13, errstr: 'database or disk is full' },
  sync: { errcode: 1_034, errstr: 'disk I/O error' },
}
/** The values of `PRAGMA synchronous` from which SQLite syncs a checkpoint, and every commit. */
const [NORMAL, FULL] = [1, 2]

type Change = readonly [sql: string, values: SQLInputValue[]]

export class FaultyDatabase {
  private readonly mount: Mount
  private readonly database: DatabaseSync
  private readonly files: readonly [database: string, log: string]
  private readonly isReadOnly: boolean
  private uncommitted: Change[] = []
  private syncLevel: number | undefined

  constructor(location: string | URL, options: DatabaseSyncOptions = {}) {
    const path = String(location).startsWith('file:') ? fileURLToPath(location) : String(location)
    this.files = [path, `${path}-wal`]
    this.isReadOnly = options.readOnly === true
    this.mount = operation(`connect to ${path}`)
    const database = new DatabaseSync(location, options)
    this.database = database
    this.mount.leftOpen.set(this, () => database.close())
  }

  get isOpen(): boolean {
    return this.database.isOpen
  }

  get isTransaction(): boolean {
    return this.database.isTransaction
  }

  exec(sql: string): void {
    this.run([sql, []], () => this.database.exec(sql))
    if (sql.includes('synchronous')) this.syncLevel = undefined
  }

  prepare(sql: string): object {
    const statement = this.database.prepare(sql)
    const call =
      (name: 'run' | 'get' | 'all' | 'iterate') =>
      (...values: SQLInputValue[]): unknown =>
        this.run([sql, values], () => statement[name](...values))
    return {
      run: call('run'),
      get: call('get'),
      all: call('all'),
      iterate: call('iterate'),
      setReturnArrays: (isSet: boolean) => statement.setReturnArrays(isSet),
    }
  }

  close(): void {
    if (!currentProcess().isAlive) return
    const { mount, files } = this
    operation(`close ${files[0]}`)
    const hasLog = !this.isReadOnly && fs.existsSync(files[1])
    const fails = hasLog && mount.process.disk.failure !== undefined
    const kept = fails ? files.map((file) => fs.readFileSync(file)) : []
    if (hasLog && !fails && (this.syncLevel ?? FULL) >= NORMAL)
      for (const file of files) mount.synced(file)
    this.database.close()
    mount.leftOpen.delete(this)
    for (const [index, bytes] of kept.entries()) fs.writeFileSync(files[index], bytes)
  }

  private run(change: Change, execute: () => unknown): unknown {
    const { database, files, mount } = this
    const [sql] = change
    if (!mount.process.isAlive) throw new Error('The process has died.')
    if (sql.startsWith('BEGIN')) this.uncommitted = []
    const isCommit = sql === 'COMMIT'
    if (this.isReadOnly || !(isCommit || CHANGE.test(sql) || UPKEEP.test(sql))) return execute()
    if (!isCommit && database.isTransaction) {
      this.uncommitted.push(change)
      return execute()
    }
    operation(`${sql.trim().split(/[\n;(]/)[0]} in ${files[0]}`)
    const { failure } = mount.process.disk
    if (failure !== undefined) {
      if (isCommit) database.exec('ROLLBACK')
      if (failure === 'sync' && (isCommit || sql.startsWith('INSERT')))
        this.leaveInLog(isCommit ? this.uncommitted : [change])
      const { errstr } = FAILURES[failure]
      throw Object.assign(new Error(errstr), { code: 'ERR_SQLITE_ERROR', ...FAILURES[failure] })
    }
    this.syncLevel ??= database.prepare('PRAGMA synchronous').get()?.synchronous as number
    for (const file of files) {
      if (this.syncLevel < FULL) mount.changes(file)
      else mount.synced(file)
    }
    return execute()
  }

  /** Commits in a copy, and takes over its log. The connection knows nothing of the added frames. */
  private leaveInLog(changes: readonly Change[]): void {
    const { files } = this
    if (!fs.existsSync(files[1])) return
    const copies = [`${this.mount.path}-copy`, `${this.mount.path}-copy-wal`]
    for (const [index, copy] of copies.entries()) fs.copyFileSync(files[index], copy)
    const copy = new DatabaseSync(copies[0])
    copy.exec('PRAGMA locking_mode = EXCLUSIVE; PRAGMA wal_autocheckpoint = 0; BEGIN')
    for (const [sql, values] of changes) copy.prepare(sql).run(...values)
    copy.exec('COMMIT')
    fs.writeFileSync(files[1], fs.readFileSync(copies[1]))
    copy.close()
  }
}
