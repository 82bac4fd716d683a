// Helpers for updating many documents in one operation, which costs the server far less than one
// update for each.
import type { Document, UpdateOptions } from 'mongodb'
import { failureOf } from '../engine.ts'
import { type Collections, DUPLICATE_KEY, LIMITED, UNREPLICATED } from './collections.ts'

/** Builds an expression that gives each document its own value: `values[i]` for the id `ids[i]`. */
export function valueById(ids: readonly string[], values: readonly string[]): object {
  return { $arrayElemAt: [{ $literal: values }, { $indexOfArray: [{ $literal: ids }, '$_id'] }] }
}

/**
 * Returns the ids whose documents match the condition. It avoids `distinct`, which is not part of
 * the strict Stable API.
 */
export async function findIds(
  collection: Collections['leases'],
  ids: readonly string[],
  condition: Document = {},
): Promise<string[]> {
  const options = { ...LIMITED, projection: { _id: 1 }, batchSize: ids.length + 1 }
  const found = await collection.find({ ...condition, _id: { $in: ids } }, options).toArray()
  return found.map(({ _id }) => _id)
}

interface Upsert {
  readonly ids: readonly string[]
  /** The update, which must be safe to apply twice. */
  readonly update: Document
  readonly options: UpdateOptions
  /** The fields of a new document before the update. */
  readonly blank?: Document
}

/**
 * Updates these documents, and creates those that are missing. Returns false only if no document
 * has changed.
 */
export async function upsertAll(
  collection: Collections['leases'],
  { ids, update, options, blank }: Upsert,
): Promise<boolean> {
  const upsert = ids.length === 1
  const filter = { _id: upsert ? ids[0] : { $in: ids } }
  const result = await collection.updateMany(filter, update, { ...options, upsert })
  if (result.upsertedCount > 0) return true
  if (result.matchedCount === ids.length) return result.modifiedCount > 0
  const existing = new Set(result.matchedCount > 0 ? await findIds(collection, ids) : [])
  const missing = ids.filter((id) => !existing.has(id)).map((_id) => ({ _id, ...blank }))
  if (missing.length > 0) {
    await collection
      .insertMany(missing, { ...UNREPLICATED, ordered: false })
      .catch((error: unknown) => {
        if (failureOf(error).code !== DUPLICATE_KEY) throw error
      })
  }
  await collection.updateMany(filter, update, options)
  return true
}
