// Claims and leases on MongoDB. Each lease has two documents: the lease itself and its guard. A
// transaction can lock a document only by writing it, and a locked lease document would block
// renewals. So `fence` writes the guard instead. A new holder also writes the guard before it
// begins, which makes it wait for any open fenced transaction.
import { randomUUID } from 'node:crypto'
import { systemClock } from '@hearsay/memberlist/internal'
import type { Document } from 'mongodb'
import type {
  ClaimRequest,
  Grant,
  HeldLease,
  LeaseRequest,
  LeaseStore,
} from '../../leases/store/lease-store.ts'
import { failureOf } from '../engine.ts'
import { findIds, upsertAll, valueById } from './batches.ts'
import { after, type Collections, idOf, LIMITED, literal, UNREPLICATED } from './collections.ts'
import type { Database } from './database.ts'
import { resources } from './fence.ts'
import { FencedTransactions } from './idle-fences.ts'
import { TOKEN_FLOOR } from './sweep.ts'

/** How long a new holder waits for the previous holder's fenced transaction to end. */
const GUARD_WAIT_MS = 1_000
const TIME_LIMIT_EXCEEDED = '50'
/**
 * A projection that reads the token as a string, so that the application's driver options for
 * 64-bit numbers cannot affect it.
 */
const TOKEN = { projection: { token: { $toString: '$token' }, holder: 1, attempt: 1 } }

interface RequestedLease {
  readonly _id: string
  readonly holder: string
}

type GrantedLease = RequestedLease & Grant

/**
 * Builds an update that changes the document only if the condition holds. MongoDB treats a missing
 * field as less than any value, so a new document without `expiresAt` counts as expired.
 */
function changeIf(condition: object, change: object): Document[] {
  return [{ $replaceWith: { $cond: [condition, { $mergeObjects: ['$$ROOT', change] }, '$$ROOT'] } }]
}

/**
 * Builds a new expiry that never moves backwards. `$$NOW` is the time at which an operation began,
 * and a later operation may have finished first.
 */
function notBefore(ms: number): object {
  return { $max: ['$expiresAt', after(ms)] }
}

/** The lease store on MongoDB. Only the server's clock decides what has expired. */
export class MongodbLeases implements LeaseStore {
  readonly leaseMs: number
  readonly fenced: FencedTransactions
  private readonly database: Database
  private readonly app: string

  constructor(database: Database, app: string, leaseMs: number) {
    this.database = database
    this.app = app
    this.leaseMs = leaseMs
    this.fenced = new FencedTransactions(database, leaseMs)
  }

  claim({ name, holder, ttlMs, ageMs }: ClaimRequest, signal: AbortSignal): Promise<boolean> {
    const calledAt = systemClock.now() - ageMs
    return this.database.run(async ({ claims }) => {
      const wasFree = { $lte: ['$expiresAt', after(calledAt - systemClock.now())] }
      const claim = await claims.findOneAndUpdate(
        { _id: idOf(this.app, name) },
        changeIf(
          { $or: [{ $eq: ['$holder', literal(holder)] }, wasFree] },
          { holder: literal(holder), expiresAt: notBefore(ttlMs) },
        ),
        { ...LIMITED, upsert: true, returnDocument: 'after' },
      )
      return claim?.['holder'] === holder
    }, signal)
  }

  async acquire(
    requests: readonly LeaseRequest[],
    signal: AbortSignal,
  ): Promise<(Grant | undefined)[]> {
    const { database, app } = this
    const wanted = requests.map(({ name, holder }) => ({ _id: idOf(app, name), holder }))
    const granted = await database.run(async (collections) => {
      const taken = await this.take(collections, wanted, 0n)
      if (taken.length === 0) return []
      const [passed, floor] = await Promise.all([
        passGuards(collections, taken),
        collections.stores.findOne({ _id: TOKEN_FLOOR }, { ...LIMITED, ...TOKEN }),
      ])
      const min = BigInt(String(floor?.['token'] ?? 0)) + 1n
      if (passed.length < taken.length) this.fenced.endIdle()
      const isOrdered = passed.every(({ token }) => token >= min)
      return isOrdered ? passed : await this.take(collections, passed, min)
    }, signal)
    const tokens = new Map(granted.map(({ _id, token }) => [_id, token]))
    return wanted.map(({ _id: id }, index) => {
      const token = tokens.get(id)
      if (token === undefined) return undefined
      const { name } = requests[index]
      return {
        token,
        resource: resources.of({ database: database.name, id, name, watcher: this.fenced.id }),
      }
    })
  }

  renew(leases: readonly HeldLease[], signal: AbortSignal): Promise<boolean[]> {
    const { ids, held } = this.batchOf(leases)
    const update = [{ $set: { expiresAt: notBefore(this.leaseMs) } }]
    const renew = async (collections: Collections): Promise<boolean[]> => {
      const { matchedCount } = await collections.leases.updateMany(held, update, LIMITED)
      const isAll = matchedCount === ids.length
      const renewed = new Set(isAll ? ids : await findIds(collections.leases, ids, held))
      return ids.map((id) => renewed.has(id))
    }
    return this.database.run(renew, signal, true)
  }

  async release({ name, holder, token }: HeldLease, signal: AbortSignal): Promise<void> {
    const held = { _id: idOf(this.app, name), holder, token }
    await this.database.run((collections) => free(collections, held), signal)
  }

  async releaseAll(leases: readonly HeldLease[], signal: AbortSignal): Promise<void> {
    const { held } = this.batchOf(leases)
    await this.database.run((collections) => free(collections, held), signal)
  }

  /**
   * Returns the ids of these leases, and a filter that matches the documents which still have the
   * same holder and token.
   */
  private batchOf(leases: readonly HeldLease[]): { ids: string[]; held: Document } {
    const ids = leases.map(({ name }) => idOf(this.app, name))
    const grants = leases.map(({ name, holder, token }) => {
      return `${idOf(this.app, name)}\n${holder}\n${token}`
    })
    const grant = { $concat: ['$_id', '\n', '$holder', '\n', { $toString: '$token' }] }
    return { ids, held: { _id: { $in: ids }, $expr: { $in: [grant, { $literal: grants }] } } }
  }

  /** Returns the leases that this call has taken or extended. No token is below `min`. */
  private async take(
    { leases }: Collections,
    wanted: readonly RequestedLease[],
    min: bigint,
  ): Promise<GrantedLease[]> {
    const attempt = randomUUID()
    // Fencing tokens are derived from the clock, so that they keep growing after a restore from a
    // backup.
    const newToken = {
      $max: [{ $add: ['$token', 1] }, { $multiply: [{ $toLong: '$$NOW' }, 1_000] }],
    }
    const ids = wanted.map(({ _id }) => _id)
    const holder = valueById(
      ids,
      wanted.map((each) => each.holder),
    )
    const isOwn = { $eq: ['$holder', holder] }
    const isFree = { $or: [{ $not: '$holder' }, { $lte: ['$expiresAt', '$$NOW'] }] }
    const token = { $max: [{ $cond: [isOwn, '$token', newToken] }, min] }
    const change = { attempt, holder, token, expiresAt: after(this.leaseMs) }
    const update = changeIf({ $or: [isOwn, isFree] }, change)
    const read = async (): Promise<(Document | null)[]> => {
      if (ids.length === 1) {
        const options = { ...LIMITED, ...TOKEN, upsert: true, returnDocument: 'after' } as const
        return [await leases.findOneAndUpdate({ _id: ids[0] }, update, options)]
      }
      // A batch inserts its missing documents first, and acquires them in a second step. Give them
      // a current expiry, so that a sweep does not delete them in between. They have no holder, so
      // they count as free.
      const blank = { token: 0n, expiresAt: new Date() }
      if (!(await upsertAll(leases, { ids, update, options: LIMITED, blank }))) return []
      const options = { ...LIMITED, ...TOKEN, batchSize: ids.length }
      return await leases.find({ _id: { $in: ids }, attempt }, options).toArray()
    }
    const found = (await read()) as (Record<keyof GrantedLease | 'attempt', string> | null)[]
    return found.flatMap((each) =>
      each?.attempt === attempt
        ? { _id: each._id, holder: each.holder, token: BigInt(each.token) }
        : [],
    )
  }
}

/**
 * Writes the guard document of each lease, and returns the leases for which that succeeded. If a
 * guard stays locked, its lease is released.
 *
 * The write shuts out the previous holder's transactions. It waits for one that has already called
 * `fence`, and makes any other that is already open fail when it calls `fence`. The write need not
 * be replicated, because a failover aborts all those transactions anyway.
 */
async function passGuards(
  collections: Collections,
  leases: readonly GrantedLease[],
): Promise<GrantedLease[]> {
  const { guards } = collections
  const ids = leases.map(({ _id }) => _id)
  if (ids.length === 0) return []
  const attempt = randomUUID()
  try {
    const options = { ...UNREPLICATED, maxTimeMS: GUARD_WAIT_MS }
    await upsertAll(guards, { ids, update: { $set: { attempt } }, options })
    return [...leases]
  } catch (error) {
    if (failureOf(error).code !== TIME_LIMIT_EXCEEDED) throw error
  }
  // The write timed out because a fenced transaction has locked one of the guard documents. The
  // server updates existing guards in order of id, and new guards last. It stopped at the locked
  // guard, so look for the first one that it did not write.
  const found = await guards
    .find({ _id: { $in: ids } }, LIMITED)
    .sort({ _id: 1 })
    .toArray()
  const written = new Set(found.filter((each) => each['attempt'] === attempt).map(({ _id }) => _id))
  const unwritten = leases.filter(({ _id }) => !written.has(_id))
  const next = found.find(({ _id }) => !written.has(_id))
  const locked = unwritten.find(({ _id }) => _id === next?._id) ?? unwritten.at(0)
  const rest = unwritten.filter((each) => each !== locked)
  if (locked !== undefined) await free(collections, locked)
  return [...leases.filter(({ _id }) => written.has(_id)), ...(await passGuards(collections, rest))]
}

/** A release does not wait for the disk. If a failure undoes it, the lease merely has to expire. */
function free({ leases }: Collections, which: Document): Promise<unknown> {
  return leases.updateMany(which, [{ $set: { holder: null, expiresAt: '$$NOW' } }], UNREPLICATED)
}
