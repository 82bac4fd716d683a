import { decodeText, readInputFile } from '@hearsay/input'
import { single, toggle } from '../../configuration/flag.ts'
import { pathOperand } from '../../configuration/path.ts'
import { CommandFailure, exitCodes, usageFailure } from '../../failure.ts'
import { namesText } from '../../output/names-text.ts'
import { printable } from '../../output/printable.ts'
import { withProgress } from '../../output/progress.ts'
import {
  change,
  compare,
  type Differences,
  isQuoted,
  type Settings,
  verify,
} from '../apply/changes.ts'
import { settingsOf } from '../apply/settings-file.ts'
import { catchUp, confirm } from '../apply/sync.ts'
import { clientCommand } from './command.ts'
import { readText } from './input.ts'

const maxFileBytes = 64 * 1_048_576

export const kvApply = clientCommand({
  description:
    'Stores each field of a JSON object under the prefix: a string as text (in a map of the application, as JSON), and any other value as JSON, with numbers as written. It checks the whole file first, writes the keys that differ, and waits until every live agent has them. If a run is cut off, repeat it.',
  operands: [{ form: '<file>', meaning: 'a JSON object of up to 64 MiB, or - for stdin' }],
  flags: {
    prefix: single(
      'TEXT',
      'the start of every key; it must end in one of / : . _ -',
      (text) => text,
    ),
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
    const read = (keepsQuotes: boolean): Settings =>
      settingsOf(text, file === '-' ? 'stdin' : file, prefix, { keepsQuotes })
    const plain = read(false)
    const { synced, settings, added, changed, extra } = await withProgress(
      io,
      'Comparing',
      async () => {
        const synced = await catchUp(client, prefix)
        if (synced?.isMap === null) checkNoStrings(read(true))
        const settings = synced?.isMap === true ? read(true) : plain
        const differences = await compare(client, prefix, settings)
        if (synced?.isMap === false && prefix.includes('/') && differences.unquoted.length > 0)
          checkNoMap(read(true), differences)
        return { synced, settings, ...differences }
      },
    ).catch((error: unknown) => {
      throw withOutcome(error, 'Nothing was changed.')
    })
    if (synced === undefined) output.narrate(unsyncedWarning)
    const [deleted, kept] = prune ? [extra, []] : [[], extra]
    let { members, down } = synced ?? {}
    if (!dryRun) {
      // An agent that is down may hold a newer value of a key that looks unchanged here.
      const differing = new Set([...added, ...changed])
      const writes = down?.length
        ? settings
        : new Map([...settings].filter(([key]) => differing.has(key)))
      const total = writes.size + deleted.length
      const done = { keys: 0, bytes: 0, expired: 0 }
      const count = () => `${done.keys} of ${total} changes`
      await withProgress(io, 'Applying', async (progress) => {
        progress.update(() => `Applied ${count()}`)
        await change(client, writes, deleted, done)
        progress.update(() => 'Waiting for the other agents')
        if (synced !== undefined) ({ members, down } = await confirm(client, prefix))
        await verify(client, prefix, settings, prune)
      }).catch((error: unknown) => {
        const outcome = `The run stopped with ${count()} confirmed by this agent. You can repeat it.`
        // `main` does not print the abort error that a signal causes.
        if (io.interrupted.aborted) output.narrate(outcome)
        throw withOutcome(error, outcome)
      })
    }
    const unchanged = settings.size - added.length - changed.length
    const result = { added, changed, deleted, kept, unchanged, dryRun, members, down }
    output.answer(result, linesOf(result))
  },
})

const unsyncedWarning =
  "Warning: this agent runs with --kv go-example. It cannot wait for the other agents, so the result holds only for its own keys. It stores strings as text even in an application's map."

/** The agent says "Nothing was changed" about one request, which need not be true of the run. */
function withOutcome(error: unknown, outcome: string): unknown {
  if (!(error instanceof CommandFailure)) return error
  const { exitCode, code, message, hint } = error
  const text = message.replace(/[.;] nothing (was )?changed\./i, '.')
  return new CommandFailure(exitCode, code, text, hint).withOutcome(outcome)
}

/** Refuses settings that would be stored differently in a map. */
function checkNoStrings(quoted: Settings): void {
  if (!quoted.values().some(isQuoted)) return
  const text =
    'No process of the application answered, so the agent cannot tell whether the prefix is a map, which stores strings differently.'
  throw new CommandFailure(exitCodes.failed, 'ERR_TIMEOUT', text, 'Try again.')
}

/**
 * Protects the map of an application that is stopped, or has yet to open it. The sign of a map is that
 * the store has the file's strings only as JSON.
 */
function checkNoMap(quoted: Settings, { added, unquoted }: Differences): void {
  const [absent, losing] = [new Set(added), new Set(unquoted)]
  const keys = [...quoted].flatMap(([key, value]) =>
    isQuoted(value) && !absent.has(key) ? key : [],
  )
  if (keys.length === 0 || !keys.every((key) => losing.has(key))) return
  const text = `"${printable(keys[0])}" is a JSON string, as in an application's map, but no running process has opened that map. As plain text, the map would lose it.`
  const hint =
    'Start the application, and repeat the run. If this is no map, first write that key as text with `hearsay kv put`.'
  throw new CommandFailure(exitCodes.failed, 'ERR_DATA', text, hint)
}

function checkedPrefix(prefix = ''): string {
  if (prefix === '') {
    throw usageFailure('--prefix is missing or empty.', 'Give one such as --prefix config/.')
  }
  if (/[/:._-]$/.test(prefix)) return prefix
  throw usageFailure(
    `The prefix "${prefix}" does not end in a separator, so it also matches "${prefix}-dev/".`,
    'End it with / or : or _ or - or a dot.',
  )
}

type Result = Readonly<Record<'added' | 'changed' | 'deleted' | 'kept', readonly string[]>> & {
  readonly unchanged: number
  readonly dryRun: boolean
  readonly members: readonly string[] | undefined
  readonly down: readonly string[] | undefined
}

function linesOf({
  added,
  changed,
  deleted,
  kept,
  unchanged,
  dryRun,
  members = [],
  down = [],
}: Result): string[] {
  const counts = `${added.length} added, ${changed.length} changed, ${deleted.length} deleted, ${unchanged} unchanged.`
  return [
    ...added.map((key) => `+ ${printable(key)}`),
    ...changed.map((key) => `~ ${printable(key)}`),
    ...deleted.map((key) => `- ${printable(key)}`),
    dryRun ? `Dry run: ${counts} Nothing was written.` : counts,
    ...(kept.length > 0
      ? [`Keys that are not in the file: ${kept.length}. --prune deletes them.`]
      : []),
    ...(members.length > 0 && !dryRun ? [`Confirmed by ${printable(namesText(members))}.`] : []),
    ...(down.length > 0
      ? [
          `Down: ${printable(namesText(down))}. Keys that only a down agent has cannot be pruned until it is back.`,
        ]
      : []),
  ]
}
