import { backoff, realTimers, systemClock, throwIfAborted } from '@hearsay/memberlist/internal'
import { Condition } from '../../common/timing.ts'
import type { CancelTimer } from '../../runtime/runtime.ts'
import { refusalPauseMs } from '../circuit-breaker.ts'
import { NoAnswerError, silentSince, withDeadline } from '../deadline.ts'
import { failureOf } from '../engine.ts'
import type { CurrentServer } from './current-server.ts'

export const MAX_CONNECTIONS = 4
const IDLE_MS = 30_000
/**
 * After the database refuses a connection, we wait at least this long to open another, provided
 * that we still have a working one.
 */
const REFUSED_MS = 5_000
const PROBE_MS = 1_000
const CANCEL_INTERVAL_MS = 500
/**
 * How long to wait for a cancelled statement to end before closing its connection. The wait doubles
 * each time that cancelling has no effect, because the server may be up but unable to react. It may
 * then keep the closed sessions, so replacing them quickly could use up its connections.
 */
const timeoutMs = backoff(2_000, 64_000)
const CLOSE_MS = 500
/**
 * If new connections reach a different server, we still stay with the current one as long as it has
 * answered within this time.
 */
const STILL_THERE_MS = 500
const TWO_SERVERS =
  "New connections to the coordinator's database lead to another server, while the first one still accepts writes. This process stays with the first one until that stops or turns read-only."

/** One of hearsay's connections. Once it is open, it does not keep the process alive. */
export interface PooledConnection {
  /** When the server last answered, on the monotonic clock. */
  readonly answeredAt: number
  readonly isClosed: boolean
  /** Identifies the server that last answered, if that is known. */
  readonly server: string | undefined
  /** The reason why a cancelled statement was blocked, if the server reported one. */
  obstacle?: string | undefined
  open(): Promise<void>
  ping(): Promise<unknown>
  /**
   * Asks the server to cancel the running statement. Resolves with false if the server has not
   * confirmed the request, which may then still cancel a later statement on this connection.
   */
  cancel(signal: AbortSignal): Promise<boolean>
  close(): void
}

export interface ConnectionSource<Connection> {
  /** Creates a connection that is not open yet. It calls `lost` if it breaks. */
  createConnection(lost: (connection: Connection) => void): Connection
  /**
   * The codes of errors that concern only one statement. After any other failure the connection may
   * be broken, or lead to a server that has become a standby.
   */
  readonly harmless: readonly string[]
}

interface Job<Connection> {
  readonly isUrgent: boolean
  readonly signal: AbortSignal
  work(connection: Connection): Promise<void>
  fail(error: unknown): void
}

/**
 * A pool of at most four connections, all to the same server. If a caller gives up, its connection
 * stays in use until the statement has ended or `timeoutMs` has passed. Urgent work, such as
 * renewals, goes first and has one connection reserved. If the database refuses more connections,
 * all work shares the existing ones.
 */
export class Pool<Connection extends PooledConnection> {
  /** Why the last attempt to open a connection failed. Cleared when an attempt succeeds. */
  refusal: { readonly error: unknown; readonly since: number; readonly at: number } | undefined
  /**
   * Why a statement that we cancelled was blocked, if the server reported a reason. Timeout errors
   * quote it. Cleared when a statement succeeds.
   */
  obstacle: string | undefined
  private readonly source: ConnectionSource<Connection>
  private readonly server: CurrentServer
  private readonly warn: (text: string) => void
  private readonly answers = new Condition(systemClock)
  private readonly closing = new AbortController()
  private readonly all = new Set<Connection>()
  /** The idle connections. The most recently used is at the end. */
  private readonly idle: Connection[] = []
  private readonly running = new Map<Connection, Job<Connection>>()
  private readonly cancellations = new Set<Promise<void>>()
  private readonly urgent = new Set<Job<Connection>>()
  private readonly ordinary = new Set<Job<Connection>>()
  private opening = 0
  /**
   * The logins in progress that queued jobs are waiting for. If a queued job is aborted, these
   * logins may be stuck. We then clear the set, so that later jobs open new connections instead of
   * waiting for them.
   */
  private readonly awaited = new Set<symbol>()
  private ignoredCancels = 0
  private cancelTrim: CancelTimer | undefined

  constructor(
    source: ConnectionSource<Connection>,
    server: CurrentServer,
    warn: (text: string) => void,
  ) {
    this.source = source
    this.server = server
    this.warn = warn
  }

  /**
   * Runs work on a connection. If one is idle and not reserved for urgent work, the work starts
   * before this method returns.
   */
  run<Result>(
    work: (connection: Connection) => Promise<Result>,
    signal: AbortSignal,
    isUrgent: boolean,
  ): Promise<Result> {
    return new Promise((resolve, fail) => {
      throwIfAborted(this.closing.signal)
      const queue = isUrgent ? this.urgent : this.ordinary
      const job: Job<Connection> = {
        isUrgent,
        signal,
        fail,
        work: async (each) => {
          const result = await work(each)
          // Check the server again, because a proxy can move an open connection to another server.
          this.follow(each)
          resolve(result)
        },
      }
      signal.addEventListener('abort', () => queue.delete(job) && this.awaited.clear())
      queue.add(job)
      this.dispatch()
    })
  }

  /** Opens a second connection, so that a renewal need not wait for another statement or a login. */
  keepSpare(): void {
    if (this.all.size === 1 && this.mayOpen) void this.open()
  }

  /**
   * Cancels running statements and closes all connections. It waits only briefly for an unreachable
   * database.
   */
  async close(): Promise<void> {
    const { signal } = this.closing
    const error = new Error('the connection was closed')
    const cancelling = [...this.running.keys()].map((each) => each.cancel(signal))
    for (const job of [...this.running.values(), ...this.takeWaiting()]) job.fail(error)
    await withDeadline(signal, () => Promise.all(cancelling), CLOSE_MS).catch(() => undefined)
    this.closing.abort(error)
    this.cancelTrim?.()
    for (const connection of this.all) this.remove(connection)
  }

  private get isWorking(): boolean {
    return this.all.size > this.opening + this.cancellations.size
  }

  private get mayOpen(): boolean {
    const { refusal, all, closing } = this
    const isRefusing =
      refusal !== undefined &&
      systemClock.now() - refusal.at <
        Math.max(REFUSED_MS, refusalPauseMs(refusal.at - refusal.since))
    return all.size < MAX_CONNECTIONS && !closing.signal.aborted && !(isRefusing && this.isWorking)
  }

  /** How many more non-urgent jobs may run now. */
  private get ordinaryRoom(): number {
    let room = MAX_CONNECTIONS - 1
    for (const { isUrgent } of this.running.values()) if (!isUrgent) room--
    return room
  }

  private dispatch(): void {
    const { urgent, ordinary, idle } = this
    const ready = (): number => urgent.size + Math.min(ordinary.size, this.ordinaryRoom)
    while (idle.length > 0 && ready() > 0) {
      const queue = urgent.size > 0 ? urgent : ordinary
      const [job] = queue
      queue.delete(job)
      void this.start(job, idle.splice(-1)[0])
    }
    while (this.awaited.size < ready() && this.mayOpen) void this.open()
  }

  private async open(): Promise<void> {
    let connection: Connection | undefined
    const login = Symbol()
    this.opening++
    this.awaited.add(login)
    try {
      await withDeadline(this.closing.signal, async () => {
        connection = this.source.createConnection((lost) => this.remove(lost))
        this.all.add(connection)
        await connection.open()
        await this.checkServer(connection)
      })
      this.refusal = undefined
    } catch (error) {
      const at = systemClock.now()
      this.refusal = { error, since: this.refusal?.since ?? at, at }
      if (connection !== undefined) this.remove(connection)
    }
    this.opening--
    this.awaited.delete(login)
    if (connection?.isClosed === false) this.release(connection)
    else if (!this.isWorking && this.awaited.size === 0) {
      for (const job of this.takeWaiting()) job.fail(this.refusal?.error ?? new NoAnswerError())
    }
  }

  /**
   * @throws Error if the new connection reaches a different server while the current one still
   * answers. The other server may hold a clone of the database.
   */
  private async checkServer(connection: Connection): Promise<void> {
    const { server, all } = this
    const hasAnswered = (each: Connection): boolean =>
      each.server === server.id && systemClock.now() < each.answeredAt + STILL_THERE_MS
    const isInDoubt = (): boolean =>
      !all.values().some(hasAnswered) && this.running.values().some(({ signal }) => !signal.aborted)
    const isOther = (): boolean => server.differsFrom(connection.server)
    // We switch to a different server only if the current one has stopped answering. A login can be
    // faster than the statements that are running on the current server. So wait briefly for their
    // replies before deciding.
    await this.answers.until(() => !isOther() || !isInDoubt(), STILL_THERE_MS)
    if (!isOther() || !all.values().some(hasAnswered)) return this.follow(connection)
    this.warn(TWO_SERVERS)
    throw new Error('a new connection reaches a different database server')
  }

  private follow({ server, isClosed }: Connection): void {
    if (isClosed || !this.server.set(server)) return
    for (const each of this.all) if (this.server.differsFrom(each.server)) this.remove(each)
  }

  private async start(job: Job<Connection>, connection: Connection): Promise<void> {
    const startedAt = systemClock.now()
    this.running.set(connection, job)
    const ended = job.work(connection).then(
      () => {
        if (job.signal.aborted) return
        this.ignoredCancels = 0
        this.obstacle = undefined
      },
      (error: unknown) => {
        const isSkipped = job.signal.aborted && error === job.signal.reason
        const isHarmless = this.source.harmless.includes(failureOf(error).code)
        if (!isSkipped && !isHarmless) this.remove(connection)
        job.fail(error)
      },
    )
    let cancellation: Promise<void> | undefined
    const abandon = (): void => {
      cancellation = this.cancel(connection, ended)
      this.cancellations.add(cancellation)
      // The caller has given up on this statement, perhaps because a firewall or a failover cut the
      // connection. Test the idle connections too, so that the retry does not use a dead one.
      // Only a renewal is worth the stricter test, because pings hold up claims behind a busy pooler.
      const since = job.isUrgent ? silentSince(startedAt, systemClock.now()) : startedAt
      for (const each of [...this.idle]) if (each.answeredAt < since) void this.probe(each)
    }
    job.signal.addEventListener('abort', abandon)
    await ended
    job.signal.removeEventListener('abort', abandon)
    if (cancellation !== undefined) {
      await cancellation
      this.cancellations.delete(cancellation)
    }
    this.running.delete(connection)
    this.answers.notify()
    this.release(connection)
  }

  /**
   * Cancels a statement. The request is repeated, because it has no effect if it arrives before the
   * statement has begun.
   */
  private async cancel(connection: Connection, ended: Promise<void>): Promise<void> {
    const { ignoredCancels, closing } = this
    const deadline = systemClock.now() + timeoutMs(ignoredCancels)
    let [hasEnded, isReusable] = [false, true]
    while (!hasEnded && !closing.signal.aborted && systemClock.now() < deadline) {
      if (!(await connection.cancel(closing.signal))) isReusable = false
      hasEnded = await withDeadline(closing.signal, () => ended, CANCEL_INTERVAL_MS).then(
        () => true,
        () => false,
      )
    }
    this.obstacle ??= connection.obstacle
    connection.obstacle = undefined
    if (!hasEnded) this.ignoredCancels = ignoredCancels + 1
    if (!hasEnded || !isReusable) this.remove(connection)
  }

  private async probe(connection: Connection): Promise<void> {
    this.idle.splice(this.idle.indexOf(connection), 1)
    const ask = (): Promise<unknown> => connection.ping()
    await withDeadline(this.closing.signal, ask, PROBE_MS).catch(() => this.remove(connection))
    this.release(connection)
  }

  private release(connection: Connection): void {
    if (!connection.isClosed) this.idle.push(connection)
    // The reply that just arrived may trigger a lease renewal. That renewal must be sent before the
    // application blocks the event loop again. So ordinary jobs wait one tick, which lets the
    // renewal take this connection first.
    if (this.urgent.size > 0) this.dispatch()
    else realTimers.nextTick(() => this.dispatch())
    this.cancelTrim ??= systemClock.after(IDLE_MS, () => this.trim())
  }

  /**
   * Closes unused connections. The last one stays open, because a database at its connection limit
   * would not give us another.
   */
  private trim(): void {
    this.cancelTrim = undefined
    const unused = this.idle.filter(({ answeredAt }) => answeredAt + IDLE_MS < systemClock.now())
    for (const connection of unused) if (this.all.size > 1) this.remove(connection)
    if (this.all.size > 1) this.cancelTrim = systemClock.after(IDLE_MS, () => this.trim())
  }

  private remove(connection: Connection): void {
    connection.close()
    this.all.delete(connection)
    if (this.idle.includes(connection)) this.idle.splice(this.idle.indexOf(connection), 1)
  }

  private takeWaiting(): Job<Connection>[] {
    const jobs = [...this.urgent, ...this.ordinary]
    this.urgent.clear()
    this.ordinary.clear()
    return jobs
  }
}
