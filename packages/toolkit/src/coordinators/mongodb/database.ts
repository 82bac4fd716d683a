import { systemClock } from '@hearsay/memberlist/internal'
import type { MongoClient, MongoClientOptions } from 'mongodb'
import type { HearsayError } from '../../common/errors.ts'
import { Semaphore } from '../../leases/store/semaphore.ts'
import { CircuitBreaker } from '../circuit-breaker.ts'
import { CurrentServer } from '../database/current-server.ts'
import { type Explainer, explained, onceEach, wrongSettings } from '../database/errors.ts'
import { MAX_CONNECTIONS } from '../database/pool.ts'
import { NoAnswerError, withDeadline } from '../deadline.ts'
import { failureOf } from '../engine.ts'
import { type Collections, DUPLICATE_KEY, LIMITED, prepareCollections } from './collections.ts'
import { followServer, keepInBackground } from './driver-internals.ts'
import type { Target } from './url.ts'

export interface Driver {
  readonly MongoClient: typeof MongoClient
}

const CLOSE_MS = 500
const MAX_ATTEMPTS = 5

/** Client options that override those in the URL. */
const OWN_OPTIONS = {
  maxPoolSize: MAX_CONNECTIONS,
  minPoolSize: 0,
  maxIdleTimeMS: 30_000,
  // Polling needs one monitoring connection to each server, whereas the default mode needs two.
  serverMonitoringMode: 'poll',
  heartbeatFrequencyMS: 5_000,
  // Keep this shorter than hearsay's own timeout for a call. The driver then times out first, and
  // the caller gets the driver's more specific error.
  serverSelectionTimeoutMS: 2_500,
  connectTimeoutMS: 5_000,
  socketTimeoutMS: 8_000,
  waitQueueTimeoutMS: 8_000,
  readConcernLevel: 'local',
} satisfies MongoClientOptions

/**
 * Writes wait for a majority and the journal, because a decision must survive a crash and a
 * failover.
 */
const DATABASE_OPTIONS = {
  readPreference: 'primary',
  writeConcern: { w: 'majority', journal: true, wtimeoutMS: LIMITED.maxTimeMS },
  raw: false,
  promoteValues: true,
} as const

const engine: Explainer = {
  name: 'MongoDB',
  isWrongSetup: (code, text) =>
    // These codes mean a missing privilege (13), a refused login (18), either of those on Atlas
    // (8000), and an unreadable file.
    /^(?:13|18|8000|ENOENT|EACCES)$/.test(code) ||
    /certificate|altnames|wire version|Password cannot be empty|credentials/i.test(text),
}

function explain(error: unknown): HearsayError {
  const advice = 'check the network, and that a majority of the replica set is up'
  const isSilent = error instanceof NoAnswerError
  return explained(engine, isSilent ? new Error(`${error.message}; ${advice}`) : error)
}

/**
 * Whether an error affects only its own call. That holds for the server's errors, which have
 * numeric codes, except for refused logins (18, and 8000 on Atlas).
 */
function isHarmless(error: unknown): boolean {
  return /^(?!18$|8000$)\d+$/.test(failureOf(error).code)
}

/** hearsay's own client. The driver pools the connections and follows the primary. */
export class Database {
  readonly name: string
  readonly server = new CurrentServer()
  private readonly breaker: CircuitBreaker
  /** The client holds the password, so closures hide it from `inspect` and error reporters. */
  private readonly open: () => Promise<Collections>
  private readonly closeClient: () => Promise<void> | undefined
  private readonly closing = new AbortController()
  /** Limits non-urgent work, so that one connection stays free for renewals. */
  private readonly ordinary = new Semaphore(MAX_CONNECTIONS - 1)

  constructor(driver: Driver, target: Target, warn: (text: string) => void) {
    const warnOnce = onceEach(warn)
    let client: MongoClient | undefined
    let opening: Promise<Collections> | undefined
    const open = async (): Promise<Collections> => {
      const own = createClient(driver, target)
      client = own
      followServer(own, this.server)
      try {
        await own.connect()
        this.closing.signal.throwIfAborted()
        return await prepareCollections(own.db(target.database, DATABASE_OPTIONS), warnOnce)
      } catch (error) {
        opening = undefined
        own.close().catch(() => undefined)
        throw error
      }
    }
    this.name = target.database
    this.breaker = new CircuitBreaker({ clock: systemClock, explain, isHarmless, warn })
    this.open = () => (opening ??= open())
    this.closeClient = () => client?.close()
  }

  /**
   * Runs work on the database. If the caller gives up, the work still counts against the connection
   * limit until the server has ended it.
   * @param isUrgent true for calls such as renewals, which must not wait behind a burst of claims
   */
  run<Result>(
    work: (collections: Collections) => Promise<Result>,
    signal: AbortSignal,
    isUrgent = false,
  ): Promise<Result> {
    const send = async (limited: AbortSignal): Promise<Result> => {
      this.closing.signal.throwIfAborted()
      if (!isUrgent && !this.ordinary.tryEnter()) {
        await new Promise<void>((resolve) => {
          const admit = (): boolean => {
            resolve()
            return true
          }
          limited.addEventListener('abort', this.ordinary.queue(admit, false))
        })
      }
      try {
        return await this.send(work, limited)
      } finally {
        if (!isUrgent) this.ordinary.leave()
      }
    }
    return this.breaker.run(() => withDeadline(signal, send), signal, isUrgent)
  }

  /** Closes the client. It waits only briefly for an unreachable database. */
  async close(): Promise<void> {
    this.closing.abort(new Error('the connection was closed'))
    const close = async (): Promise<void> => await this.closeClient()
    await withDeadline(new AbortController().signal, close, CLOSE_MS).catch(() => undefined)
  }

  private async send<Result>(
    work: (collections: Collections) => Promise<Result>,
    signal: AbortSignal,
  ): Promise<Result> {
    for (let attempt = 1; ; attempt++) {
      // Stop if we have closed the client, because the driver would reconnect it for the next
      // operation.
      this.closing.signal.throwIfAborted()
      const collections = await this.open()
      signal.throwIfAborted()
      try {
        return await work(collections)
      } catch (error) {
        // Retry after a duplicate key. When two upserts create the same document at once, one of
        // them fails.
        if (attempt === MAX_ATTEMPTS || failureOf(error).code !== DUPLICATE_KEY) throw error
      }
    }
  }
}

function createClient(driver: Driver, { url, options }: Target): MongoClient {
  try {
    return keepInBackground(new driver.MongoClient(url, { ...options, ...OWN_OPTIONS }))
  } catch (error) {
    throw wrongSettings('MongoDB', error)
  }
}
