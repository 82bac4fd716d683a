import { randomUUID } from 'node:crypto'
import { createWriteStream, readFileSync, statSync } from 'node:fs'
import { open, realpath, rename, rm } from 'node:fs/promises'
import { pipeline } from 'node:stream/promises'
import { toggle } from '../../configuration/flag.ts'
import { copyRemedy } from '../../contract/copy-remedy.ts'
import { headerLine, isEmptyExport, lastLine } from '../../contract/export-format.ts'
import { CommandFailure, exitCodes } from '../../failure.ts'
import { printable } from '../../output/printable.ts'
import { type Progress, withProgress } from '../../output/progress.ts'
import type { Sink } from '../../output/streams.ts'
import { fileFailure, fileOperand, prefixFlag, withOutcome } from '../backup/common.ts'
import { type Caveats, readEntries, totalsText } from '../backup/transfer.ts'
import { clientCommand, introduceAgent } from './command.ts'

type Lines = AsyncIterable<string | Buffer>

/** An export without keys is smaller than this, even if its prefix is as long as a key can be. */
const emptyExportBytes = 4_096
const compressedName = /\.(t?gz|gzip|bz2|xz|zstd?|lz4|br|zip|7z)$/i

export const kvExport = clientCommand({
  description:
    'Saves every key with its value and expiry time. Writes that happen during the export may be missing from it. A file is replaced only when the export is complete.',
  operands: [{ form: '[file]', meaning: 'the file to write; omit it or use - for stdout' }],
  flags: {
    prefix: prefixFlag,
    allowIncomplete: toggle('export even if the agent knows that it may lack keys'),
  },
  introducesAgent: true,
  examples: [
    ['hearsay kv export "keys-$(date +%F).ndjson"', 'all keys of the agent at 127.0.0.1:4001'],
    [
      'hearsay kv export "config-$(date +%F).ndjson" --prefix config/',
      'export only the keys under config/',
    ],
  ],
  run: async (invocation) => {
    const { client, operands, output, io, values } = invocation
    const file = fileOperand(operands[0], io.stdout)
    // If the export goes to a terminal, print no messages. The terminal would mix stderr into the
    // data, as in `docker exec -it … > file`.
    const isQuiet = file === '-' && output.isTerminal
    if (!isQuiet) await introduceAgent(invocation)
    let lack: string | undefined
    let complete = true
    const refuse = (hint: string): void => {
      if (values.allowIncomplete) return
      throw new CommandFailure(exitCodes.failed, 'ERR_KV_EXPORT', `This agent ${lack}`, hint)
    }
    const check = ({
      incomplete,
      remedy = 'Export from another agent.',
      copyOf,
    }: Caveats): void => {
      complete &&= incomplete === false && copyOf === undefined
      if (incomplete) {
        lack = `may lack keys, because ${printable(incomplete)}.`
        refuse(`${printable(remedy)} To save what this one has, add --allow-incomplete.`)
      } else if (copyOf !== undefined) {
        lack = `may lack keys, because it runs alone on a copy of the data directory of ${printable(copyOf)}.`
        if (!hasKeys(file)) return
        refuse(
          `${copyRemedy.join} ${copyRemedy.stayAlone} To save what it has, name a new file or add --allow-incomplete.`,
        )
      }
    }
    const totals = { keys: 0, bytes: 0 }
    const write = (progress?: Progress): Promise<void> => {
      async function* lines(): Lines {
        // The header line is written only after the agent's first reply, so that an export that
        // fails immediately prints nothing.
        let header = headerLine()
        for await (const part of readEntries(client, values.prefix, check)) {
          totals.keys += part.keys
          totals.bytes += part.bytes
          progress?.update(`Exported ${totalsText(totals)}`)
          yield* [header, part.lines].filter(({ length }) => length > 0)
          header = ''
        }
        if (totals.keys === 0 && hasKeys(file) && !values.allowIncomplete)
          throw emptyExport(file, values.prefix)
        yield header + lastLine(totals.keys, { prefix: values.prefix ?? '', complete })
      }
      return file === '-' ? writeTo(io.stdout, lines()) : replaceFile(file, lines())
    }
    const written = isQuiet ? write() : withProgress(io, 'Exporting', write)
    await written.catch((error: unknown) => {
      throw withOutcome(fileFailure(error, file), 'The export is not complete.')
    })
    if (isQuiet) return
    if (lack !== undefined) output.narrate(`Warning: this agent ${lack}`)
    if (!complete)
      output.narrate(
        'Warning: this agent cannot vouch for all keys, so the export is marked as incomplete, and `kv import --prune` refuses it.',
      )
    if (values.prefix && totals.keys === 0)
      output.narrate(`Warning: no key begins with "${values.prefix}", so the export is empty.`)
    if (compressedName.test(file)) {
      output.narrate(
        `Warning: ${file} is plain text, despite its name. To compress a backup, export it under a plain name, and then run gzip on that file.`,
      )
    }
    const summary = `Exported ${totalsText(totals)}.`
    if (file === '-') output.narrate(summary)
    else output.answer(totals, [summary])
  },
})

async function writeTo(sink: Sink, lines: Lines): Promise<void> {
  for await (const line of lines) {
    await new Promise<void>((resolve, reject) => {
      sink.write(line, (error) => (error ? reject(error) : resolve()))
    })
  }
}

/** An empty file, such as one from `mktemp`, and an export without keys are safe to overwrite. */
function hasKeys(file: string): boolean {
  const existing = file === '-' ? undefined : statSync(file, { throwIfNoEntry: false })
  if (existing?.isFile() !== true || existing.size === 0) return false
  return existing.size > emptyExportBytes || !isEmptyExport(readFileSync(file, 'utf8'))
}

function emptyExport(file: string, prefix: string | undefined): CommandFailure {
  // After a misspelt prefix the keys are still there, and an import would roll them back.
  const [lack, remedy] = prefix
    ? [`No key begins with "${printable(prefix)}"`, 'Check the prefix.']
    : ['The agent has no keys to export', 'To restore the keys, import that file.']
  return new CommandFailure(
    exitCodes.failed,
    'ERR_KV_EXPORT',
    `${lack}, so ${file} was kept.`,
    `${remedy} To replace the file with an empty export, add --allow-incomplete.`,
  )
}

/**
 * Writes to a temporary file and renames it at the end, so that a failed export does not destroy
 * the previous one.
 */
async function replaceFile(file: string, lines: Lines): Promise<void> {
  const existing = statSync(file, { throwIfNoEntry: false })
  // A pipe or a device cannot be replaced, so write to it directly.
  if (existing?.isFile() === false) return pipeline(lines, createWriteStream(file))
  const path = existing === undefined ? file : await realpath(file)
  // A process id would not be unique, because several containers may share the volume.
  const partial = `${path}.${randomUUID().slice(0, 8)}.partial`
  try {
    // Create the file before reading any line. If the export failed at once, the file could otherwise
    // appear after `rm` has run.
    const handle = await open(partial, 'wx', 0o600)
    await pipeline(lines, handle.createWriteStream({ flush: true }))
    await rename(partial, path)
  } finally {
    await rm(partial, { force: true })
  }
}
