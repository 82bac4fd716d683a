// Keeps fenced transactions open while their process is alive. PostgreSQL's idle timeout cannot
// tell a frozen process from one that is waiting for another service. So a running process resets
// the timeout with an empty statement, the heartbeat.
//
// The application does not tell hearsay when its transaction ends. So we poll `pg_stat_activity`
// before each heartbeat, and send none if the transaction is gone.
//
// The poll also shows when the application last used the transaction, but it has a blind spot. The
// server shows only a session's last statement, so our heartbeat hides any statement sent since the
// poll. To compensate, we poll at random intervals, and do not count a poll's duration as unused
// time.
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

// Lists the open transactions that called `fence` for the leases in $2.
// - `is_released`: all of the transaction's leases ended long ago.
// - `needs_timeout`: at least one ended long ago, but our role may not end the transaction. Only
//   the server's timeout can end it.
const openSql = (schema: string, leaseMs: number): string => `
  SELECT backend_xid AS id, min(NULLIF(state, 'disabled')) AS state, bool_or(is_expired) AS is_expired,
    ${isLongAgoSql('max(last_expires_at)', leaseMs)} AS is_released,
    bool_or(${isLongAgoSql('expires_at', leaseMs)}
      AND NOT ${mayEndSql('current_user', 'usename')}) AS needs_timeout,
    min(1000 * extract(epoch FROM now() - state_change)) AS idle_ms, min(query) AS query
  FROM ${fencesSql(schema, 'name = ANY ($2)')} GROUP BY 1`
type Column = 'id' | 'is_expired' | 'is_released' | 'needs_timeout' | 'idle_ms'
type Activity = Record<Column, string> & Partial<Record<'state' | 'query', string | null>>

interface FencedSession {
  readonly session: Session
  /**
   * The session's idle timeout before `fence` changed it, or 0 if it had none. Heartbeats reset
   * that timeout, so we stop them shortly before it would have expired without them.
   */
  readonly ownMs: number
  /**
   * Whether the library can queue a heartbeat while another statement is running. postgres.js
   * cannot during a COPY.
   */
  readonly canQueue: boolean
}

interface WatchedTransaction extends FencedSession {
  /** The token of each fenced lease, by its name. */
  readonly tokens: Map<string, bigint>
  /** When a poll last found the transaction open. */
  seenAt: number
  /** When the application's own last statement ended. */
  usedAt: number
  /**
   * The total duration of the polls since `usedAt`. It does not count as unused time: if the
   * application sends a statement during a poll, our heartbeat replaces it in `pg_stat_activity`
   * before we can see it.
   */
  blindMs: number
  isSending?: boolean
}

/**
 * Sends heartbeats that keep this process's fenced transactions from timing out. They stop if a
 * lease is lost. After a voluntary release they continue, until the application seems to have
 * forgotten to end the transaction.
 */
export class Heartbeats {
  readonly id = randomUUID()
  private readonly database: Database
  private readonly app: string
  private readonly leaseMs: number
  /** The open fenced transactions, by transaction id. */
  private readonly watched = new Map<string, WatchedTransaction>()
  private cancelPoll: (() => void) | undefined

  constructor(database: Database, app: string, leaseMs: number) {
    this.database = database
    this.app = app
    this.leaseMs = leaseMs
    watchers.set(this.id, this)
  }

  add(id: string, name: string, token: bigint, fenced: FencedSession): void {
    const now = systemClock.now()
    // Send heartbeats in the async context of the `fence` call, because the application's database
    // wrapper may look up its transaction in an AsyncLocalStorage.
    const session = { send: AsyncResource.bind((text: string) => fenced.session.send(text)) }
    const fresh = { ...fenced, session, tokens: new Map(), seenAt: now, usedAt: now, blindMs: 0 }
    this.watched.getOrInsert(id, fresh).tokens.set(name, token)
    this.schedule()
  }

  forget(id: string): void {
    this.watched.delete(id)
  }

  /**
   * Called when this process releases a lease. If the process had already lost that lease, this
   * stops the heartbeats of the transactions that it fenced. A poll cannot detect the loss, because
   * the database records it like a voluntary release.
   */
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
    this.cancelPoll?.()
  }

  private schedule(): void {
    // We miss any statement that the application sends during a poll. Randomize the interval, so
    // that a periodic statement cannot coincide with every poll.
    this.cancelPoll ??= systemClock.after((this.leaseMs / 4) * (1 - Math.random() / 4), () => {
      this.cancelPoll = undefined
      if (this.watched.size === 0) return
      // Schedule the next poll without waiting for this one. A busy process reads the result late,
      // which would stretch the time between heartbeats.
      this.schedule()
      void this.poll()
    })
  }

  private async poll(): Promise<void> {
    const startedAt = systemClock.now()
    const polled = [...this.watched]
    const names = new Set(polled.flatMap(([, { tokens }]) => [...tokens.keys()]))
    const values = [this.app, [...names]]
    const statement: Statement = (schema) => ({ text: openSql(schema, this.leaseMs), values })
    const { signal } = new AbortController()
    const rows = await this.database.query<Column>(statement, signal, true).catch(() => undefined)
    const open = new Map(rows?.map((row) => [row.id, row]))
    for (const [id, watched] of polled) {
      const activity = open.get(id)
      if (activity !== undefined) {
        recordUse(watched, activity, startedAt)
        if (this.isHeartbeatDue(watched, activity)) this.beat(watched, activity)
      }
      // Stop tracking a transaction that has ended. Also stop if polls have failed for twice
      // `leaseMs`: without heartbeats, the server's timeout has ended an idle transaction by then.
      else if (rows || systemClock.now() > watched.seenAt + 2 * this.leaseMs) this.forget(id)
    }
  }

  private isHeartbeatDue(
    watched: WatchedTransaction,
    { is_expired, state, idle_ms }: Activity,
  ): boolean {
    if (is_expired === 't' || watched.isSending) return false
    const timesOutAt = watched.ownMs === 0 ? Infinity : watched.usedAt + watched.ownMs
    if (systemClock.now() + this.leaseMs >= timesOutAt) return false
    // The server hides the state of another role's session, so we cannot tell whether a statement
    // is running. Send the heartbeat only if the library can queue it behind one.
    if (!state) return watched.canQueue
    return state.startsWith('idle in') && Number(idle_ms) >= this.leaseMs / 8
  }

  private beat(watched: WatchedTransaction, { id, is_released, needs_timeout }: Activity): void {
    if (needs_timeout === 't') {
      this.giveUp(id, watched)
      return
    }
    const unusedMs = systemClock.now() - watched.usedAt - watched.blindMs
    const isUnused = unusedMs > FORGOTTEN_LEASES * this.leaseMs
    if (isUnused && is_released === 't') this.giveUp(id, watched)
    // A transaction that has long been unused still gets a heartbeat. But its text is `FORGOTTEN`,
    // which allows a process that is waiting for the lease to end the transaction.
    void send(watched, isUnused ? FORGOTTEN : HEARTBEAT)
  }

  private giveUp(id: string, { tokens }: WatchedTransaction): void {
    this.forget(id)
    const [name] = tokens.keys()
    this.warn(
      `A transaction that called fence() for "${name}" is still open ${(FORGOTTEN_LEASES * this.leaseMs) / 1_000} s after its lease was released. PostgreSQL will close its connection if it stays idle, which crashes the process if a pg client has no 'error' listener. Commit or roll back on every path, or pass \`idleTimeoutMs\` to fence() if the wait is intended.`,
    )
  }
}

/** Updates the times of a transaction from the result of the poll that began at `startedAt`. */
function recordUse(
  watched: WatchedTransaction,
  { state, idle_ms, query }: Activity,
  startedAt: number,
): void {
  const now = systemClock.now()
  // Polls can overlap, so count the overlapping time only once.
  const pollMs = now - Math.max(startedAt, watched.seenAt)
  watched.seenAt = now
  const showsApplication = Boolean(state) && !query?.includes(HEARTBEAT)
  if (showsApplication) watched.usedAt = now - Number(idle_ms)
  watched.blindMs = showsApplication ? 0 : watched.blindMs + pollMs
}

async function send(watched: WatchedTransaction, heartbeat: string): Promise<void> {
  watched.isSending = true
  try {
    await watched.session.send(heartbeat)
  } catch {
    // Ignore the error. If the connection is broken, the application's next statement fails too.
  }
  watched.isSending = false
}
