import { systemClock, throwIfAborted } from '@hearsay/memberlist/internal'
import type { MongoClient, MongoClientOptions } from 'mongodb'
import type { HearsayError } from '../../common/errors.ts'
import { onceEach } from '../../common/once-each.ts'
import { CircuitBreaker } from '../circuit-breaker.ts'
import { CurrentServer } from '../database/current-server.ts'
import { type Explainer, explained, wrongSettings } from '../database/errors.ts'
import { MAX_CONNECTIONS } from '../database/pool.ts'
import { NoAnswerError, withDeadline } from '../deadline.ts'
import { failureOf } from '../engine.ts'
import { ClientKeeper, type Closable } from './client-keeper.ts'
import {
  type Collections,
  collectionsOf,
  DUPLICATE_KEY,
  LIMITED,
  prepareCollections,
} from './collections.ts'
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
  // The driver would repeat a write that its caller has long given up. That could win a claim for a
  // call that no longer runs the job.
  retryWrites: false,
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

/** The driver's client holds the password, so closures hide it from `inspect` and error reporters. */
interface Client extends Closable {
  collections(): Collections
}

/** hearsay's own client. The driver pools the connections and follows the primary. */
export class Database {
  readonly name: string
  readonly server = new CurrentServer()
  private readonly breaker: CircuitBreaker
  private readonly keeper: ClientKeeper<Client>

  constructor(driver: Driver, target: Target, warn: (text: string) => void) {
    const warnOnce = onceEach(warn)
    let isPrepared = false
    const create = (): Client => {
      const own = createClient(driver, target)
      const collections = collectionsOf(own.db(target.database, DATABASE_OPTIONS))
      followServer(own, this.server)
      const ping = (): Promise<unknown> => collections.db.command({ ping: 1 })
      const open = async (): Promise<void> => {
        await own.connect()
        this.keeper.checkOpen()
        // A replacement skips the preparation, because a renewal may be waiting for it.
        if (isPrepared) await ping()
        else await prepareCollections(collections, warnOnce)
        isPrepared = true
      }
      return {
        open,
        ping,
        collections: () => collections,
        close: () => own.close().catch(() => undefined),
      }
    }
    this.name = target.database
    this.breaker = new CircuitBreaker({ clock: systemClock, explain, isHarmless, warn })
    this.keeper = new ClientKeeper({ clock: systemClock, create, isReply: isHarmless })
  }

  /**
   * Runs work on the database.
   * @param isUrgent true for calls such as renewals, which must not wait behind a burst of claims
   */
  run<Result>(
    work: (collections: Collections) => Promise<Result>,
    signal: AbortSignal,
    isUrgent = false,
  ): Promise<Result> {
    const send = (limited: AbortSignal): Promise<Result> =>
      this.keeper.run((client) => this.send(work, client, limited), limited, isUrgent)
    return this.breaker.run(() => withDeadline(signal, send), signal, isUrgent)
  }

  /** Closes the client. It waits only briefly for an unreachable database. */
  async close(): Promise<void> {
    const close = (): Promise<void> => this.keeper.close()
    await withDeadline(new AbortController().signal, close, CLOSE_MS).catch(() => undefined)
  }

  private async send<Result>(
    work: (collections: Collections) => Promise<Result>,
    client: Client,
    signal: AbortSignal,
  ): Promise<Result> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await work(client.collections())
      } catch (error) {
        // Retry after a duplicate key. When two upserts create the same document at once, one of
        // them fails.
        if (attempt === MAX_ATTEMPTS || failureOf(error).code !== DUPLICATE_KEY) throw error
      }
      this.keeper.checkOpen()
      throwIfAborted(signal)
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
