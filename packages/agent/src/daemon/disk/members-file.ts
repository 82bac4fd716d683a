import { decodeText, parseJsonInput } from '@hearsay/input'
import { z } from 'zod'
import { readJoinAddress } from '../../configuration/address.ts'
import { Refusal } from '../../configuration/refusal.ts'
import { reasonOf, usageFailure } from '../../failure.ts'
import { readIfThere } from './private-file.ts'

const membersSchema = z.object({
  name: z.string().optional(),
  wasLast: z.boolean().optional(),
  copyOf: z.string().optional(),
  members: z.array(z.string().transform(readEntry)).max(1_048_576),
  /** The entries of `members` that serve only as join addresses, and are not expected back. */
  notExpected: z.array(z.string()).optional(),
})

export type MembersFile = z.infer<typeof membersSchema>

/**
 * Reads `members.json`, or returns undefined if it does not exist. An agent that overlooked its
 * former peers would take its own keys for all keys, so any other failure stops it.
 * @throws CommandFailure
 */
export function readMembersFile(path: string): MembersFile | undefined {
  try {
    const bytes = readIfThere(path)
    return bytes && membersSchema.parse(parseJsonInput(decodeText(bytes, path), path))
  } catch (error) {
    const isInvalid = error instanceof z.ZodError || error instanceof Refusal
    throw usageFailure(
      isInvalid ? `${path} is not a list of members that an agent has saved.` : reasonOf(error),
      'Give the data directory back to this user (chown -R), if the agent has run as another. If the file is damaged, delete it, and name the other members with --join.',
      'ERR_FILE',
    )
  }
}

/** A member can have a name that no join address may contain. Its address is then used alone. */
function readEntry(entry: string): string {
  try {
    return readJoinAddress(entry)
  } catch {
    return readJoinAddress(entry.slice(entry.indexOf('/') + 1))
  }
}
