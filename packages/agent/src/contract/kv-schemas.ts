import { kvLimits } from '@hearsay/kv'
import { z } from 'zod'
import { readDuration } from '../configuration/duration.ts'
import {
  bytesSchema,
  count,
  flagText,
  instant,
  named,
  object,
  presence,
  text,
  wholeNumberText,
} from './basic-schemas.ts'
import { httpLimits } from './limits.ts'

const key = text.describe('1 to 512 bytes of UTF-8')
const version = text.describe('Changes with every write; the ETag without its quotes')
const origin = text.describe('The member that accepted the write')

export const kvEntrySchema = z.strictObject({
  key,
  version,
  origin,
  bytes: count.describe('Length of the value'),
  modifiedAt: instant,
  expiresAt: instant.optional(),
})
export type KvEntryJson = z.infer<typeof kvEntrySchema>

export const kvListSchema = object('KvList', {
  entries: z.array(kvEntrySchema).describe('Sorted by the bytes of the key'),
  next: text
    .optional()
    .describe('Set if there are more keys. Pass it as `after` to get the next page'),
})
export type KvListJson = z.infer<typeof kvListSchema>

export const kvWrittenSchema = object('KvWritten', {
  key,
  version,
  existed: z.boolean().describe('Whether the key was here before'),
  holders: z.array(text).describe('The other members that are known to have the write so far'),
})
export type KvWrittenJson = z.infer<typeof kvWrittenSchema>

/** The last line of a page of an export. */
export const kvPageEndSchema = z.object({
  keys: count,
  bytes: count,
  large: z.object(kvEntrySchema.pick({ key: true, bytes: true, expiresAt: true }).shape).optional(),
  next: text.optional(),
  /** Why the agent may lack keys, or false if it has all. */
  incomplete: z.union([text, z.literal(false)]).optional(),
  /**
   * What the operator should do about the missing keys. It is set only if the agent is alone. The
   * usual advice, to export from another agent, may not work then.
   */
  remedy: text.optional(),
  /**
   * Set if this agent runs alone on a copy of another agent's data directory: the name and address
   * of that other agent.
   */
  copyOf: text.optional(),
})
export type KvPageEndJson = z.infer<typeof kvPageEndSchema>

export const kvImportSchema = object('KvImport', {
  entries: z
    .array(
      z.object({
        key,
        base64: text.describe('The value'),
        // The checksum covers this exact string. We omit the date format from the schema, so that a
        // generated client does not parse and reformat it.
        expiresAt: instant.meta({ format: undefined }).optional(),
        crc32: z
          .int()
          .describe(
            'The checksum of the value, the key, a line feed and `expiresAt`, in that order',
          ),
      }),
    )
    .max(httpLimits.batchKeys)
    .describe('Lines of a file that `hearsay kv export` wrote'),
})
export type KvImportJson = z.infer<typeof kvImportSchema>

export const kvImportedSchema = object('KvImported', {
  keys: count.describe('Entries that were written'),
  bytes: count.describe('The length of their values'),
  expired: count.describe('Entries that were skipped, because they have expired'),
  failure: z
    .strictObject({ code: text, detail: text, hint: text })
    .optional()
    .describe('Why one of the other entries was not written'),
})
export type KvImportedJson = z.infer<typeof kvImportedSchema>

export const kvSyncedSchema = object('KvSynced', {
  members: z
    .array(text)
    .describe('The other agents, and programs with a store on disk, that answered'),
  down: z.array(text).describe('Those that have failed, or have not come back since a restart'),
  isMap: z
    .boolean()
    .nullable()
    .optional()
    .describe(
      "Without `confirm`: whether the prefix is in one of the application's maps, or null if none of its processes answered",
    ),
})
export type KvSyncedJson = z.infer<typeof kvSyncedSchema>

/** A watch omits values above this size from its events. The client has to read the key. */
export const maxWatchedValueBytes = 65_536

const last = z
  .literal(true)
  .optional()
  .describe(
    'Marks the last put of the state that follows a `reset`, or the reset itself if the state is empty',
  )

export const kvChangeSchema = named(
  'KvChange',
  z
    .discriminatedUnion('type', [
      z.strictObject({
        type: z.literal('put'),
        key,
        version,
        origin,
        bytes: count,
        value: bytesSchema
          .optional()
          .describe(`Left out when it is over ${maxWatchedValueBytes} bytes: read the key`),
        expiresAt: instant.optional(),
        last,
      }),
      z.strictObject({ type: z.enum(['delete', 'expire']), key, version, origin }),
      z.strictObject({ type: z.literal('reset'), last }),
    ])
    .describe(
      'A change of a key. If the client has missed changes or asked for everything, it gets a `reset`, and then the whole state as puts',
    ),
)
export type KvChangeJson = z.infer<typeof kvChangeSchema>

const since = text
  .max(256)
  .optional()
  .describe(
    'With `watch`: resume after this id, like the header Last-Event-ID. 0 sends the whole state first',
  )

const keyParameter = text
  .optional()
  .describe('The key, where the path ends with `/v1/kv/`: for browsers, which fold `.` and `..`')

export const kvReadQuery = z.strictObject({
  key: keyParameter,
  watch: presence.describe('Changes of the key as server-sent events'),
  since,
})

export const kvListQuery = z.strictObject({
  prefix: text.optional().describe('Only keys that begin with this'),
  limit: wholeNumberText(1, kvLimits.pageEntries).describe('Entries in one answer; default 100'),
  after: text.optional().describe('Only keys that come after this one'),
  watch: presence.describe('Changes of these keys as server-sent events'),
  since,
})

export const kvExportQuery = kvListQuery.pick({ prefix: true, after: true })

export const kvSyncQuery = z.strictObject({
  prefix: text.optional().describe('Only keys that begin with this'),
  confirm: presence.describe("Also wait until they have this member's keys under the prefix"),
})

const writeQuery = {
  key: keyParameter,
  acks: wholeNumberText(0, 1_024).describe(
    'Respond only when this many other members have the write. By default, a conditional write waits for one that can take it',
  ),
  timeout: flagText(readDuration(1, kvLimits.askMs)).describe(
    'How long to wait for the other members to answer about a condition, and then for the acks; default 2s',
  ),
  trace: presence.describe('Follow how the write spreads: GET /v1/spread'),
}

export const kvPutQuery = z.strictObject({
  ttl: flagText(readDuration(1, kvLimits.ttlMs)).describe(
    'The key expires after this time, such as 30s or 24h',
  ),
  expires: text
    // Repair the time zone offset: an unencoded `+` in a query arrives as a space, and Python
    // writes the offset without a colon.
    .overwrite((given) => given.replace(' ', '+').replace(/([+-]\d\d)(\d\d)$/, '$1:$2'))
    .pipe(z.iso.datetime({ offset: true }))
    .optional()
    .meta({ format: 'date-time' })
    .describe('Instead of `ttl`: the key expires at this time, in ISO 8601 with Z or an offset'),
  ...writeQuery,
})

export const kvDeleteQuery = z.strictObject(writeQuery)

const formKey = text.optional().describe('The key')
export const exampleReadQuery = z.looseObject({ key: formKey })
export const exampleAddQuery = z.looseObject({ key: formKey, val: text.optional() })
