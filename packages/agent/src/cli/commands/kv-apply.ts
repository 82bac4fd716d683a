import { decodeText, readInputFile } from '@hearsay/input'
import { single, toggle } from '../../configuration/flag.ts'
import { pathOperand } from '../../configuration/path.ts'
import { CommandFailure, usageFailure } from '../../failure.ts'
import { printable } from '../../output/printable.ts'
import { withProgress } from '../../output/progress.ts'
import { change, compare } from '../apply/changes.ts'
import { settingsOf } from '../apply/settings-file.ts'
import { clientCommand } from './command.ts'
import { readText } from './input.ts'

const maxFileBytes = 64 * 1_048_576

export const kvApply = clientCommand({
  description:
    'Stores each field of a JSON object under the prefix: a string as text, and any other value as JSON, with numbers as written. It checks the whole file first, and writes only the keys that differ. If a run is cut off, repeat it.',
  operands: [{ form: '<file>', meaning: 'a JSON object of up to 64 MiB, or - for stdin' }],
  flags: {
    prefix: single('TEXT', 'the start of every key; it must end in / or : or .', (text) => text),
    prune: toggle('also delete the keys under the prefix that are not in the file'),
    dryRun: toggle('print what would change, and change nothing'),
  },
  examples: [
    ['hearsay kv apply settings.json --prefix config/', 'add and change keys under config/'],
    [
      'hearsay kv apply settings.json --prefix config/ --prune --dry-run',
      'show what it takes to make config/ equal to the file',
    ],
  ],
  run: async ({ client, operands: [file = '-'], output, resolved, io, values }) => {
    const { dryRun, prune } = values
    // HEARSAY_PREFIX may have been set for an export, and must not decide what is overwritten.
    const prefix = checkedPrefix(resolved.origins.prefix.source === 'flag' ? values.prefix : '')
    const text =
      file === '-'
        ? await readText(io.stdin, maxFileBytes)
        : decodeText(readInputFile(pathOperand(file), maxFileBytes), file)
    const settings = settingsOf(text, file === '-' ? 'stdin' : file, prefix)
    const { added, changed, extra } = await withProgress(io, 'Comparing', () =>
      compare(client, prefix, settings),
    )
    const [deleted, kept] = prune ? [extra, []] : [[], extra]
    if (!dryRun) {
      const differing = new Set([...added, ...changed])
      const writes = new Map([...settings].filter(([key]) => differing.has(key)))
      const done = { keys: 0, bytes: 0, expired: 0 }
      const count = () => `${done.keys} of ${writes.size + deleted.length} changes`
      await withProgress(io, 'Applying', (progress) => {
        progress.update(() => `Applied ${count()}`)
        return change(client, writes, deleted, done)
      }).catch((error: unknown) => {
        const outcome = `The run stopped with ${count()} confirmed. You can repeat it.`
        // `main` does not print the abort error that a signal causes.
        if (io.interrupted.aborted) output.narrate(outcome)
        throw error instanceof CommandFailure ? error.withOutcome(outcome) : error
      })
    }
    const unchanged = settings.size - added.length - changed.length
    const result = { added, changed, deleted, kept, unchanged, dryRun }
    output.answer(result, linesOf(result))
  },
})

function checkedPrefix(prefix = ''): string {
  if (prefix === '') {
    throw usageFailure('--prefix is missing or empty.', 'Give one such as --prefix config/.')
  }
  if (/[/:.]$/.test(prefix)) return prefix
  throw usageFailure(
    `The prefix "${prefix}" does not end in a separator, so it also matches "${prefix}-dev/".`,
    'End it with / or : or a dot.',
  )
}

type Result = Readonly<Record<'added' | 'changed' | 'deleted' | 'kept', readonly string[]>> & {
  readonly unchanged: number
  readonly dryRun: boolean
}

function linesOf({ added, changed, deleted, kept, unchanged, dryRun }: Result): string[] {
  const counts = `${added.length} added, ${changed.length} changed, ${deleted.length} deleted, ${unchanged} unchanged.`
  return [
    ...added.map((key) => `+ ${printable(key)}`),
    ...changed.map((key) => `~ ${printable(key)}`),
    ...deleted.map((key) => `- ${printable(key)}`),
    dryRun ? `Dry run: ${counts} Nothing was written.` : counts,
    ...(kept.length > 0
      ? [`Keys that are not in the file: ${kept.length}. --prune deletes them.`]
      : []),
  ]
}
