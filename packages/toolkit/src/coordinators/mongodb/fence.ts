import type { ClientSession, MongoClient } from 'mongodb'
import { calls } from '../../common/calls.generated.ts'
import type { Grant } from '../../leases/store/lease-store.ts'
import { fenceNeeds, leaseLost, Resources } from '../database/fence.ts'
import { failureOf } from '../engine.ts'
import type { Collections } from './collections.ts'
import { txnNumberOf } from './driver-internals.ts'
import { keyOf, watchers } from './idle-fences.ts'

/** A `ClientSession` with an open transaction. */
export interface Transaction {
  inTransaction(): boolean
}

interface LeaseRow {
  readonly database: string
  readonly id: string
  readonly name: string
  /** The id of the holder's `FencedTransactions`, where `fence` records the transaction. */
  readonly watcher: string
}

const WRITE_CONFLICT = '112'

/** Maps a MongoDB error code to the requirement of `fence` that the caller did not meet. */
const needs: Readonly<Record<string, string | undefined>> = {
  13: 'a user with find on hearsay_leases, and with insert and update on hearsay_guards',
  20: 'a replica set, since a single server has no transactions',
}

// The lease may have been received from another process, so accept only strings. In a filter, an
// object would act as a query operator.
export const resources = new Resources<LeaseRow>('mongodb:', 'MongoDB', (row) =>
  Object.values(row).every((each) => typeof each === 'string'),
)

/**
 * Ensures that no other holder can get the lease until the transaction ends. Call it first in the
 * transaction. Two open transactions under the same lease cause a write conflict, and
 * `withTransaction` retries one of them.
 * @throws HearsayError ERR_LEASE_LOST if the lease has ended, ERR_CONFIG
 */
export async function fence(transaction: Transaction, lease: Grant): Promise<void> {
  calls.check('fence', arguments)
  const { database, id, name, watcher } = resources.rowOf(lease)
  const session = transaction as ClientSession & { readonly client?: MongoClient }
  if (session?.client === undefined || !session.inTransaction()) {
    throw fenceNeeds('a session with an open transaction: call it in session.withTransaction')
  }
  const db = session.client.db(database, { readPreference: 'primary' })
  const held = {
    _id: id,
    token: BigInt(lease.token),
    holder: { $ne: null },
    $expr: { $gt: ['$expiresAt', '$$NOW'] },
  }
  const collection = (kind: string): Collections['leases'] => db.collection(`hearsay_${kind}`)
  const isHeld = async (options = {}): Promise<boolean> =>
    (await collection('leases').findOne(held, options)) !== null
  if (session.id !== undefined) {
    watchers.get(watcher)?.note(id, held.token, keyOf(session.id, txnNumberOf(session)))
  }
  try {
    const change = { $inc: { writes: 1 } }
    await collection('guards').updateOne({ _id: id }, change, { session, upsert: true })
    if (await isHeld({ session })) return
  } catch (error) {
    const { code } = failureOf(error)
    const { originalError } = error as { originalError?: unknown }
    const need = needs[code] ?? needs[failureOf(originalError).code]
    if (need !== undefined) throw fenceNeeds(need, error)
    // A write conflict means either a new holder, or another transaction of the same holder.
    if (code !== WRITE_CONFLICT || (await isHeld())) throw error
  }
  throw leaseLost(name)
}
