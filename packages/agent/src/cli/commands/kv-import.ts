import { toggle } from '../../configuration/flag.ts'
import { decodeEntry } from '../../contract/export-format.ts'
import { CommandFailure, exitCodes, usageFailure } from '../../failure.ts'
import { printable } from '../../output/printable.ts'
import { withProgress } from '../../output/progress.ts'
import { fingerprint } from '../apply/changes.ts'
import { checkPrunable } from '../apply/prune-scope.ts'
import { dryRunFlag, reconcile, resultLines } from '../apply/reconcile.ts'
import { agentLines, confirm, unsyncedWarning } from '../apply/sync.ts'
import { BackupReader } from '../backup/backup-reader.ts'
import { fileOperand, prefixFlag, withOutcome } from '../backup/common.ts'
import { totalsText, writeEntries } from '../backup/transfer.ts'
import { UnknownOutcome } from '../client/outcome.ts'
import { type ClientInvocation, clientCommand } from './command.ts'

const flags = {
  prefix: prefixFlag,
  prune: toggle(
    'also delete the keys that were added since the export; works only on the command line',
  ),
  dryRun: dryRunFlag,
}
type Invocation = ClientInvocation<typeof flags>

export const kvImport = clientCommand({
  description:
    'Overwrites the keys that are in the file, and waits until every live agent has them. Keys that have expired since the export are skipped. Other keys stay, unless you give --prune. A file is checked before the first write, and so is a pipe with --prune.',
  operands: [
    {
      form: '[file]',
      meaning: 'a file from `kv export`, plain or gzipped; omit it or use - for stdin',
    },
  ],
  flags,
  examples: [
    ['hearsay kv import keys-2027-01-31.ndjson', 'import through the agent at 127.0.0.1:4001'],
    [
      'hearsay kv import keys-2027-01-31.ndjson --prefix config/ --prune --dry-run',
      'show what it takes to roll config/ back to that day',
    ],
    [
      'hearsay kv export | hearsay kv import --http 127.0.0.1:4002',
      'copy the keys from one cluster to another',
    ],
  ],
  run: async (invocation) => {
    const { operands, output, resolved, io, values } = invocation
    const file = fileOperand(operands[0], io.stdin)
    if (file === '-' && io.stdin.isTTY === true) {
      throw usageFailure('There is nothing to import. Give a file that `hearsay kv export` wrote.')
    }
    const { prefix, dryRun } = values
    if (prefix === '') {
      throw usageFailure(
        '--prefix is empty, so every key in the file would be rolled back. Nothing was imported.',
        'If the prefix comes from a variable, check that the variable is set. To import all keys, leave out --prefix.',
      )
    }
    const { origins } = resolved
    // HEARSAY_PRUNE may have been set for `kv apply`, which prunes only under its own prefix.
    const prune = values.prune && origins.prune.source === 'flag'
    if (values.prune && !prune)
      output.narrate(
        `Warning: ${origins.prune.label} is ignored. An import needs the flag --prune.`,
      )
    const backup = new BackupReader(file, io, (line) => {
      if (!prefix || decodeEntry(line).key.startsWith(prefix)) return true
      if (origins.prefix.source === 'flag') return false
      throw unclearPrefix(invocation, 'the backup also has keys that do not begin with it')
    })
    await (prune || dryRun ? rollBack(invocation, backup, prune) : overwrite(invocation, backup))
    if (backup.others > 0)
      output.narrate(`Keys skipped because they do not begin with "${prefix}": ${backup.others}.`)
  },
})

/** Writes every entry without a comparison, so that it also restores an agent that lacks keys. */
async function overwrite({ client, io, output, values }: Invocation, backup: BackupReader) {
  const totals = { keys: 0, bytes: 0, expired: 0 }
  let isWritten = false
  const synced = await withProgress(io, 'Checking the file', async (progress) => {
    let all = 0
    if (backup.isFile) await backup.check(() => all++)
    progress.update(() => `Imported ${totalsText(totals)}${all > 0 ? ` of ${all}` : ''}`)
    await writeEntries(client, backup.lines(), totals)
    if (backup.others > 0 && totals.keys + totals.expired === 0) throw noKeys(values.prefix)
    isWritten = true
    progress.update('Waiting for the other agents')
    return await confirm(client, values.prefix ?? backup.coverage?.prefix ?? '')
  }).catch((error: unknown) => {
    const count = totalsText(totals)
    // `main` does not print the abort error that a signal causes.
    if (io.interrupted.aborted)
      output.narrate(`Interrupted after at least ${count}. You can repeat the import.`)
    if (isWritten)
      throw withOutcome(error, `This agent has imported ${count}, but others may still lack them.`)
    if (error instanceof UnknownOutcome)
      throw withOutcome(error, `The import stopped after at least ${count}. You can repeat it.`)
    throw withOutcome(error, totals.keys > 0 ? `The import stopped after ${count}.` : nothing)
  })
  if (synced === undefined) output.narrate(unsyncedWarning)
  const { members, down } = synced ?? {}
  const skipped = totals.expired > 0 ? `, and skipped ${totals.expired} that had expired` : ''
  output.answer({ ...totals, members, down }, [
    `Imported ${totalsText(totals)}${skipped}.`,
    ...agentLines(members, down, 'An agent that is down gets the keys when it is back.'),
  ])
}

/** Compares the store with the whole backup, and then changes only the keys that differ. */
async function rollBack(invocation: Invocation, backup: BackupReader, prune: boolean) {
  const { client, io, output, resolved, values } = invocation
  const given = resolved.origins.prefix.source === 'flag' ? values.prefix : undefined
  const wanted = new Map<string, string>()
  const expiries = new Map<string, string>()
  await withProgress(io, 'Checking the file', async () => {
    await backup.check((line) => {
      const entry = decodeEntry(line)
      wanted.set(entry.key, fingerprint(entry))
      if (entry.expiresAt !== undefined) expiries.set(entry.key, entry.expiresAt)
    })
    if (prune) checkPrunable(backup.coverage, given)
    if (prune && values.prefix !== given && values.prefix !== backup.coverage?.prefix)
      throw unclearPrefix(invocation, 'the backup covers another prefix')
    // An agent that came back empty exports no keys, and believes that its export is complete.
    if (wanted.size === 0 && (prune || backup.others > 0)) throw noKeys(given)
  }).catch((error: unknown) => {
    throw withOutcome(error, nothing)
  })
  const prefix = given ?? backup.coverage?.prefix ?? ''
  async function* lines(isDue: (key: string) => boolean): AsyncGenerator<string[]> {
    for await (const batch of backup.lines())
      yield batch.filter((line) => isDue(decodeEntry(line).key))
  }
  const options = { prefix, prune, dryRun: values.dryRun }
  const inFile = wanted.size
  const result = await reconcile(invocation, options, () => {
    // An entry that has expired counts as absent, so a later write of its key is pruned.
    for (const [key, expiresAt] of expiries) if (client.hasPassed(expiresAt)) wanted.delete(key)
    return { wanted, lines }
  })
  const expired = inFile - wanted.size
  output.answer({ ...result, expired }, [
    ...resultLines(result),
    ...(expired > 0 ? [`Keys in the file that have expired: ${expired}.`] : []),
  ])
}

const nothing = 'Nothing was imported.'

/** The variable may be meant for a script's exports only, or for this import too. */
function unclearPrefix({ resolved }: Invocation, conflict: string): CommandFailure {
  return usageFailure(
    `${resolved.origins.prefix.label} is set, but ${conflict}.`,
    'To import only the keys under that prefix, give --prefix. To import all, remove the setting.',
  )
}

function noKeys(prefix: string | undefined): CommandFailure {
  const text = prefix ? `No key in the backup begins with "${prefix}".` : 'The backup has no keys.'
  return new CommandFailure(exitCodes.failed, 'ERR_KV_EXPORT', printable(text))
}
