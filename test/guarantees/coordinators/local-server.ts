import { cpSync } from 'node:fs'
import type { Process } from '../../support/index.ts'

/** A database server that is removed when the test ends. */
export interface LocalServer {
  readonly port: number
  /** Of a database that exists, for a user that may do everything. */
  readonly url: string
  start(): Promise<unknown>
  crash(): Promise<unknown>
  /** Returns the URL of an empty database. */
  newDatabase(): Promise<string>
  /** Until the test ends, the server aborts old transactions soon. It is for an engine that must. */
  limitTransactions?(): Promise<void>
  /** Starts another server from a snapshot of this one's disk. */
  copy(): Promise<Pick<LocalServer, 'port'>>
}

/** A server that is paused leaves its files as a crash would. */
export function snapshot(server: Process, from: string, to: string): void {
  server.signal('SIGSTOP')
  try {
    cpSync(from, to, { recursive: true })
  } finally {
    server.signal('SIGCONT')
  }
}
