// PostgreSQL's idle timeout cannot tell a frozen process from one that waits for another service. So a
// living holder resets it with an empty statement. The application does not say when its transaction
// ends, so the server is asked first: a connection that has gone back to its pool gets nothing.
import { AsyncResource } from 'node:async_hooks'
import { randomUUID } from 'node:crypto'
import { systemClock } from '@hearsay/memberlist/internal'
import type { ReleasedLease } from '../../leases/store/lease-store.ts'
import { localWatchers } from '../database/fence.ts'
import type { Session } from '../database/libraries.ts'
import type { Database, Statement } from './database.ts'
import { FORGOTTEN, FORGOTTEN_LEASES, fencesSql, HEARTBEAT, mayEndSql } from './idle-fences.ts'

export const watchers = /* @__PURE__ */ localWatchers<Heartbeats>('postgres')

const isLongAgoSql = (time: string, leaseMs: number): string =>
  `${time} <= now() - ${FORGOTTEN_LEASES * leaseMs} * interval '1 ms'`

// `is_released`: all leases of the transaction ended long ago. `needs_timeout`: one of them did, and only
// the server's timeout can free it, because hearsay's role may not end the transaction.
const openSql = (schema: string, leaseMs: number): string => `
  SELECT backend_xid AS id, min(NULLIF(state, 'disabled')) AS state, bool_or(is_expired) AS is_expired,
    ${isLongAgoSql('max(last_expires_at)', leaseMs)} AS is_released,
    bool_or(${isLongAgoSql('expires_at', leaseMs)}
      AND NOT ${mayEndSql('current_user', 'usename')}) AS needs_timeout,
    min(1000 * extract(epoch FROM now() - state_change)) AS idle_ms, min(query) AS query
  FROM ${fencesSql(schema, 'name = ANY ($2)')} GROUP BY 1`
type Column = 'id' | 'is_expired' | 'is_released' | 'needs_timeout' | 'idle_ms'
type Activity = Record<Column, string> & Partial<Record<'state' | 'query', string | null>>

interface Fenced {
  readonly session: Session
  /** The idle timeout that the session had before, or 0. Heartbeats do not outlast it. */
  readonly ownMs: number
  /** Whether the library lets a statement wait behind any other. postgres.js fails during a COPY. */
  readonly canQueue: boolean
}

interface Watched extends Fenced {
  /** The token of each fenced lease, by its name. */
  readonly tokens: Map<string, bigint>
  seenAt: number
  /** When the application's own last statement ended. */
  usedAt: number
  isSending?: boolean
}

/**
 * Keeps each fenced transaction of this process open, also after a release, until one of its leases is
 * lost or the application seems to have forgotten it.
 */
export class Heartbeats {
  readonly id = randomUUID()
  private readonly database: Database
  private readonly app: string
  private readonly leaseMs: number
  /** By the id of the transaction. */
  private readonly watched = new Map<string, Watched>()
  private cancelLook: (() => void) | undefined

  constructor(database: Database, app: string, leaseMs: number) {
    this.database = database
    this.app = app
    this.leaseMs = leaseMs
    watchers.set(this.id, this)
  }

  add(id: string, name: string, token: bigint, fenced: Fenced): void {
    const now = systemClock.now()
    // An application's own wrapper may find its transaction through an AsyncLocalStorage.
    const session = { send: AsyncResource.bind((text: string) => fenced.session.send(text)) }
    const fresh = { ...fenced, session, tokens: new Map(), seenAt: now, usedAt: now }
    const watched = this.watched.get(id) ?? fresh
    watched.tokens.set(name, token)
    this.watched.set(id, watched)
    this.schedule()
  }

  forget(id: string): void {
    this.watched.delete(id)
  }

  /** In the database, a lease that was lost and given back looks like any other that was released. */
  released({ name, token, isLost }: ReleasedLease): void {
    if (isLost !== true) return
    for (const [id, { tokens }] of this.watched) if (tokens.get(name) === token) this.forget(id)
  }

  warn(text: string): void {
    this.database.warnOnce(text)
  }

  close(): void {
    watchers.delete(this.id)
    this.watched.clear()
    this.cancelLook?.()
  }

  private schedule(): void {
    this.cancelLook ??= systemClock.after(this.leaseMs / 4, () => {
      this.cancelLook = undefined
      if (this.watched.size === 0) return
      // A busy process reads the answer late, so the next look does not wait for it.
      this.schedule()
      void this.look()
    })
  }

  private async look(): Promise<void> {
    const asked = [...this.watched]
    const values = [this.app, [...new Set(asked.flatMap(([, { tokens }]) => [...tokens.keys()]))]]
    const statement: Statement = (schema) => ({ text: openSql(schema, this.leaseMs), values })
    const { signal } = new AbortController()
    const rows = await this.database.query<Column>(statement, signal, true).catch(() => undefined)
    const open = new Map(rows?.map((row) => [row.id, row]))
    for (const [id, watched] of asked) {
      const activity = open.get(id)
      if (activity !== undefined) this.beat(watched, activity)
      // Without an answer for this long, the server's timeout has ended an idle transaction anyway.
      else if (rows || systemClock.now() > watched.seenAt + 2 * this.leaseMs) this.forget(id)
    }
  }

  private beat(watched: Watched, activity: Activity): void {
    const { id, is_expired, is_released, needs_timeout, state, idle_ms, query } = activity
    const now = systemClock.now()
    watched.seenAt = now
    // The state of another role's session is hidden.
    if (state && !query?.includes(HEARTBEAT)) watched.usedAt = now - Number(idle_ms)
    const isIdle = state?.startsWith('idle in') && Number(idle_ms) >= this.leaseMs / 8
    const isAllowed = watched.ownMs === 0 || now - watched.usedAt + this.leaseMs < watched.ownMs
    if (!(isIdle ?? watched.canQueue) || !isAllowed || is_expired === 't' || watched.isSending)
      return
    if (needs_timeout === 't') {
      this.giveUp(id, watched)
      return
    }
    const isUnused = now - watched.usedAt > FORGOTTEN_LEASES * this.leaseMs
    // The last heartbeat is still sent, because it lets a process that wants the lease end the wait.
    if (isUnused && is_released === 't') this.giveUp(id, watched)
    watched.isSending = true
    const text = isUnused ? FORGOTTEN : HEARTBEAT
    const send = async (): Promise<unknown> => await watched.session.send(text)
    // The application learns of a broken connection from its own next statement.
    void Promise.allSettled([send()]).then(() => (watched.isSending = false))
  }

  private giveUp(id: string, { tokens }: Watched): void {
    this.forget(id)
    const [name] = tokens.keys()
    this.warn(
      `A transaction that called fence() for "${name}" is still open ${(FORGOTTEN_LEASES * this.leaseMs) / 1_000} s after its lease was released. PostgreSQL will close its connection if it stays idle. Commit or roll back on every path, or pass \`idleTimeoutMs\` to fence() if the wait is intended.`,
    )
  }
}
