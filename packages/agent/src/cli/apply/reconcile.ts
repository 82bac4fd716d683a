// Makes the keys under a prefix equal to a file, for `kv apply` and `kv import --prune`.
import { toggle } from '../../configuration/flag.ts'
import type { KvSyncedJson } from '../../contract/kv-schemas.ts'
import { usageFailure } from '../../failure.ts'
import type { Output } from '../../output/output.ts'
import { printable } from '../../output/printable.ts'
import { withProgress } from '../../output/progress.ts'
import type { ProcessIo } from '../../output/streams.ts'
import { withOutcome } from '../backup/common.ts'
import type { ApiClient } from '../client/api-client.ts'
import { change, compare, type Differences, verify, type Wanted } from './changes.ts'
import { agentLines, catchUp, confirm, unsyncedWarning } from './sync.ts'

export const dryRunFlag = toggle('print what would change, and change nothing')

interface Context {
  readonly client: ApiClient
  readonly io: ProcessIo
  readonly output: Output
}

interface Options {
  readonly prefix: string
  readonly prune: boolean
  readonly dryRun: boolean
}

export interface Goal {
  readonly wanted: Wanted
  /** Yields the entries of the keys that are due to be written, as lines of an export. */
  readonly lines: (isDue: (key: string) => boolean) => AsyncIterable<string[]>
  /** Is called before the first change, and may throw to prevent it. */
  readonly check?: (differences: Differences) => void
}

type Result = Readonly<Record<'added' | 'changed' | 'deleted' | 'kept', readonly string[]>> & {
  readonly unchanged: number
  readonly dryRun: boolean
  readonly members: readonly string[] | undefined
  readonly down: readonly string[] | undefined
}

/**
 * Compares the keys with the goal, makes the changes, and waits until every live agent has them.
 * @param goalFor gets the agent's answer, which says whether the prefix is an application's map
 * @throws CommandFailure
 */
export async function reconcile(
  { client, io, output }: Context,
  { prefix, prune, dryRun }: Options,
  goalFor: (synced: KvSyncedJson | undefined) => Goal,
): Promise<Result> {
  // The comparison says why keys may be missing, so the general warning would repeat that.
  client.onIncomplete = undefined
  const { synced, goal, added, changed, extra } = await withProgress(io, 'Comparing', async () => {
    const synced = await catchUp(client, prefix)
    const goal = goalFor(synced)
    const differences = await compare(client, prefix, goal.wanted)
    goal.check?.(differences)
    return { synced, goal, ...differences }
  }).catch((error: unknown) => {
    throw withOutcome(error, 'Nothing was changed.')
  })
  if (synced === undefined) output.narrate(unsyncedWarning)
  const [deleted, kept] = prune ? [extra, []] : [[], extra]
  let { members, down } = synced ?? {}
  if (!dryRun) {
    // An agent that is down may hold a newer value of a key that looks unchanged here.
    const writes = down?.length ? goal.wanted : new Set([...added, ...changed])
    const total = writes.size + deleted.length
    const done = { keys: 0, bytes: 0, expired: 0 }
    const count = () => `${done.keys} of ${total} changes`
    await withProgress(io, 'Applying', async (progress) => {
      progress.update(() => `Applied ${count()}`)
      const lines = goal.lines((key) => writes.has(key))
      await change(client, lines, deleted, done)
      progress.update('Waiting for the other agents')
      ;({ members, down } = (await confirm(client, prefix)) ?? {})
      await verify(client, prefix, goal.wanted, prune)
    }).catch((error: unknown) => {
      const outcome = `The run stopped with ${count()} confirmed by this agent. You can repeat it.`
      // `main` does not print the abort error that a signal causes.
      if (io.interrupted.aborted) output.narrate(outcome)
      throw withOutcome(error, outcome)
    })
  }
  const unchanged = goal.wanted.size - added.length - changed.length
  return { added, changed, deleted, kept, unchanged, dryRun, members, down }
}

/** @throws CommandFailure if the prefix would also match the keys of a longer name */
export function checkSeparator(prefix: string): void {
  if (/[/:._-]$/.test(prefix)) return
  throw usageFailure(
    `The prefix "${prefix}" does not end in a separator, so it also matches "${prefix}-dev/".`,
    'End it with / or : or _ or - or a dot.',
  )
}

export function resultLines(result: Result): string[] {
  const { added, changed, deleted, kept, unchanged, dryRun, members, down } = result
  const counts = `${added.length} added, ${changed.length} changed, ${deleted.length} deleted, ${unchanged} unchanged.`
  return [
    ...added.map((key) => `+ ${printable(key)}`),
    ...changed.map((key) => `~ ${printable(key)}`),
    ...deleted.map((key) => `- ${printable(key)}`),
    dryRun ? `Dry run: ${counts} Nothing was written.` : counts,
    ...(kept.length > 0
      ? [`Keys that are not in the file: ${kept.length}. --prune deletes them.`]
      : []),
    ...agentLines(
      dryRun ? [] : members,
      down,
      'Keys that only a down agent has cannot be pruned until it is back.',
    ),
  ]
}
