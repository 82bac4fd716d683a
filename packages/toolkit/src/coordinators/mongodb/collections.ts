import type { Collection, Db, Document } from 'mongodb'
import { failureOf, SetupError } from '../engine.ts'

/** The server ends an operation after this long, so none outlives its caller or its process for long. */
export const LIMITED = { maxTimeMS: 2_500 }
/** For writes that no decision depends on. */
export const UNREPLICATED = { ...LIMITED, writeConcern: { w: 1, journal: false } }
export const DUPLICATE_KEY = '11000'
/** Creating a collection waits for the disk several times. */
const CREATING = { ...UNREPLICATED, maxTimeMS: 7_000 }
const NAMES = ['leases', 'guards', 'claims', 'members', 'stores'] as const
const UNAUTHORIZED = /^(?:13|8000)$/

export type Collections = Readonly<
  Record<(typeof NAMES)[number], Collection<Document & { _id: string }>>
> & { readonly db: Db }

/** Stored names have no line breaks. */
export function idOf(app: string, name: string): string {
  return `${app}\n${name}`
}

/** In an expression, text that begins with $ would name a field. */
export function literal(text: string): object {
  return { $literal: text }
}

/** A time on the server's clock. */
export function after(ms: number): object {
  return { $add: ['$$NOW', Math.ceil(ms)] }
}

/** Checks the server and the privileges, which also creates the collections. */
export async function prepareCollections(
  db: Db,
  warn: (text: string) => void,
): Promise<Collections> {
  const entries = NAMES.map((name) => [name, db.collection(`hearsay_${name}`)])
  const collections = { ...Object.fromEntries(entries), db } as Collections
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
      `MongoDB does not let this user use hearsay's collections in the database ${db.databaseName}. Log in with the role readWrite there, or with the actions find, insert, update and remove on ${names}.`,
    )
  }
  await indexClaims(collections, warn)
  return collections
}

/** A query with a hint shows whether the index exists, and needs no further privilege. */
async function indexClaims({ claims }: Collections, warn: (text: string) => void): Promise<void> {
  const key = { expiresAt: 1 } as const
  try {
    await claims
      .findOne({ expiresAt: 0 }, { ...LIMITED, hint: key })
      // Unlike `createIndex`, this takes its options in the same place in every version of the driver.
      .catch(() => claims.createIndexes([{ key }], CREATING))
  } catch (error) {
    if (!UNAUTHORIZED.test(failureOf(error).code)) throw error
    warn(
      'MongoDB does not let this user create an index, so each sweep reads all claims. Run this as a user that may: db.hearsay_claims.createIndex({ expiresAt: 1 })',
    )
  }
}
