import type { Collection, Db, Document } from 'mongodb'
import { failureOf, SetupError } from '../engine.ts'

/**
 * Options that make the server end an operation after 2.5 s, so that it cannot outlive its caller
 * for long.
 */
export const LIMITED = { maxTimeMS: 2_500 }
/**
 * Options for writes that are safe to lose in a crash or failover. They wait for neither
 * replication nor the journal.
 */
export const UNREPLICATED = { ...LIMITED, writeConcern: { w: 1, journal: false } }
export const DUPLICATE_KEY = '11000'
/**
 * Options with a longer time limit, because creating a collection waits for the disk several times.
 */
const CREATING = { ...UNREPLICATED, maxTimeMS: 7_000 }
const NAMES = ['leases', 'guards', 'claims', 'members', 'stores'] as const
const UNAUTHORIZED = /^(?:13|8000)$/

export type Collections = Readonly<
  Record<(typeof NAMES)[number], Collection<Document & { _id: string }>>
> & { readonly db: Db }

/**
 * Returns a document's id. A line break is a safe separator, because stored names never contain
 * one.
 */
export function idOf(app: string, name: string): string {
  return `${app}\n${name}`
}

/** Quotes a string for use in an expression, where text that begins with $ would name a field. */
export function literal(text: string): object {
  return { $literal: text }
}

/** Builds an expression for the time `ms` from now, on the server's clock. */
export function after(ms: number): object {
  return { $add: ['$$NOW', Math.ceil(ms)] }
}

export function collectionsOf(db: Db): Collections {
  const entries = NAMES.map((name) => [name, db.collection(`hearsay_${name}`)])
  return { ...Object.fromEntries(entries), db } as Collections
}

/**
 * Checks the user's privileges with a trial write to each collection. The write also creates the
 * collection if it is missing.
 */
export async function prepareCollections(
  collections: Collections,
  warn: (text: string) => void,
): Promise<void> {
  try {
    for (const name of NAMES) {
      const trial = { _id: 'trial' }
      const change = { $set: { isTrial: true } }
      await collections[name].findOneAndUpdate(trial, change, { ...CREATING, upsert: true })
      await collections[name].deleteOne(trial, CREATING)
    }
  } catch (error) {
    if (!UNAUTHORIZED.test(failureOf(error).code)) throw error
    const names = NAMES.map((name) => `hearsay_${name}`).join(', ')
    throw new SetupError(
      `MongoDB does not let this user use hearsay's collections in the database ${collections.db.databaseName}. Log in with the role readWrite there, or with the actions find, insert, update and remove on ${names}.`,
    )
  }
  await indexClaims(collections, warn)
}

/**
 * Creates the index on the claims' expiry if it is missing. A query with a hint shows whether it
 * exists, and needs no extra privilege.
 */
async function indexClaims({ claims }: Collections, warn: (text: string) => void): Promise<void> {
  const key = { expiresAt: 1 } as const
  try {
    await claims
      .findOne({ expiresAt: 0 }, { ...LIMITED, hint: key })
      // Unlike `createIndex`, `createIndexes` takes its options in the same position in every
      // version of the driver.
      .catch(() => claims.createIndexes([{ key }], CREATING))
  } catch (error) {
    if (!UNAUTHORIZED.test(failureOf(error).code)) throw error
    warn(
      'MongoDB does not let this user create an index, so each sweep reads all claims. Run this as a user that may: db.hearsay_claims.createIndex({ expiresAt: 1 })',
    )
  }
}
