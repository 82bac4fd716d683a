import { Readable } from 'node:stream'
import { decodeText, readInputFile } from '@hearsay/input'
import { single, toggle } from '../../configuration/flag.ts'
import { pathOperand } from '../../configuration/path.ts'
import { entryLine } from '../../contract/export-format.ts'
import { CommandFailure, exitCodes, usageFailure } from '../../failure.ts'
import { printable } from '../../output/printable.ts'
import { type Differences, isQuoted } from '../apply/changes.ts'
import {
  checkSeparator,
  dryRunFlag,
  type Goal,
  reconcile,
  resultLines,
} from '../apply/reconcile.ts'
import { settingsOf } from '../apply/settings-file.ts'
import { clientCommand } from './command.ts'
import { readText } from './input.ts'

type Settings = ReadonlyMap<string, Buffer>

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
    dryRun: dryRunFlag,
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
    const result = await reconcile({ client, io, output }, { prefix, prune, dryRun }, (synced) => {
      if (synced === undefined) output.narrate(textWarning)
      if (synced?.isMap === null) checkNoStrings(read(true))
      if (synced?.isMap === true) return goalOf(read(true))
      const check = ({ added, quoted }: Differences): void => {
        const unquoted = quoted.filter((key) => !isQuoted(plain.get(key) ?? Buffer.alloc(0)))
        if (synced?.isMap === false && prefix.includes('/') && unquoted.length > 0)
          checkNoMap(read(true), added, unquoted)
      }
      return { ...goalOf(plain), check }
    })
    output.answer(result, resultLines(result))
  },
})

const textWarning =
  "Warning: with --kv go-example, strings are stored as text even in an application's map."

function goalOf(settings: Settings): Goal {
  const lineOf = ([key, value]: [string, Buffer]): string =>
    entryLine({ key, value, expiresAt: undefined }).trimEnd()
  return {
    wanted: settings,
    lines: (isDue) => Readable.from([[...settings].filter(([key]) => isDue(key)).map(lineOf)]),
  }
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
function checkNoMap(quoted: Settings, added: string[], unquoted: string[]): void {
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
  checkSeparator(prefix)
  return prefix
}
