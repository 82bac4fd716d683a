// An agent has two sources of gossip keys: its settings, and the keyring that it saves after each
// change through the API. Whichever an operator has changed last decides.
import { join } from 'node:path'
import { decodeText, parseJsonInput } from '@hearsay/input'
import { z } from 'zod'
import type { AgentConfiguration } from '../../configuration/agent-configuration.ts'
import { keyId, keyText, readKey } from '../../configuration/key.ts'
import { readGiven } from '../../configuration/refusal.ts'
import { asUsage, usageFailure } from '../../failure.ts'
import { keyringPathIn } from './data-directory.ts'
import { readIfThere, writePrivately } from './private-file.ts'

type KeyList = readonly Uint8Array[]

export interface StartingKeys {
  /** The keys to start with: either `saved` or the given ones. */
  readonly keys: KeyList
  readonly saved: KeyList | undefined
  /** The file in which the keys are saved, if the agent has one. */
  readonly path: string | undefined
  /** Records the given keys, so that the next start notices if they have changed. */
  readonly recordGiven: () => void
}

/** Chooses the gossip keys to start with. It writes nothing, so `agent --check` can use it too. */
export function startingKeys({ dataDir, key, keyringFile }: AgentConfiguration): StartingKeys {
  if (keyringFile !== undefined) {
    const saved = readKeyringFile(keyringFile)
    if (saved !== undefined) return { keys: saved, saved, path: keyringFile, recordGiven() {} }
    throw usageFailure(
      `The file of --keyring-file, ${keyringFile}, does not exist; expected a JSON list of keys, ["base64…", …].`,
    )
  }
  if (dataDir === undefined)
    return { keys: key, saved: undefined, path: undefined, recordGiven() {} }
  const [path, recordPath] = [keyringPathIn(dataDir), join(dataDir, 'given-key-ids.json')]
  const saved = readKeyringFile(path)
  const before = readList(recordPath, z.array(z.string()), 'key ids; delete it')
  const given = key.map(keyId)
  // A start without a given key keeps the record. An old key would otherwise look new on its return.
  const isChanged = before !== undefined && given.length > 0 && !isSame(given, before)
  const keys = saved && !(isChanged && replaces(given, before, saved.map(keyId))) ? saved : key
  const recordGiven = (): void => {
    if (before === undefined || isChanged) writePrivately(recordPath, `${JSON.stringify(given)}\n`)
  }
  return { keys, saved, path, recordGiven }
}

/**
 * Whether changed settings replace the saved keys. They do not if `hearsay keys` has already added
 * all their keys. The settings then only follow a rotation, which may not have reached every member.
 */
function replaces(given: string[], before: string[], saved: string[]): boolean {
  return isSame(saved, before) || given.some((id) => !saved.includes(id))
}

function isSame(ids: string[], others: string[]): boolean {
  return ids.join() === others.join()
}

/**
 * Reads a keyring file in the format of Serf and Consul: a JSON array of base64 keys, with the
 * primary key first. Returns undefined if the file does not exist.
 */
export function readKeyringFile(path: string): KeyList | undefined {
  const schema = z.array(z.string()).min(1).max(1_024)
  return readList(path, schema, 'at least one key; it must be ["base64…", …]')?.map((each, index) =>
    readGiven(`${path}: key ${index + 1}`, () => readKey(each)),
  )
}

export function writeKeyringFile(path: string, keys: KeyList): void {
  writePrivately(path, `${JSON.stringify(keys.map(keyText), null, 2)}\n`)
}

function readList(path: string, schema: z.ZodType<string[]>, what: string): string[] | undefined {
  const bytes = readIfThere(path)
  if (bytes === undefined) return undefined
  const list = schema.safeParse(asUsage(() => parseJsonInput(decodeText(bytes, path), path)))
  if (list.success) return list.data
  throw usageFailure(`${path} is not a JSON list of ${what}.`)
}
