import { openSync } from 'node:fs'
import type { Readable } from 'node:stream'
import { ReadStream } from 'node:tty'
import { CommandFailure, exitCodes } from '../../failure.ts'
import type { Output } from '../../output/output.ts'
import { isBackgroundJob, isPartOfScript } from '../../output/shell-job.ts'
import type { ProcessIo } from '../../output/streams.ts'
import { readLines } from './input.ts'

/**
 * Asks a person at a terminal whether to go on. A script is not asked, and goes on.
 * @param hasReadStdin whether stdin carried the command's input. The answer then has to come from
 * the terminal itself
 * @throws CommandFailure unless the answer is yes
 */
export async function confirm(io: ProcessIo, output: Output, hasReadStdin: boolean): Promise<void> {
  const { environment, interrupted, stderr, stdin } = io
  const isWatched = output.isTerminal && output.format === 'table' && stderr.isTTY === true
  // Some CI services give their jobs a terminal, at which nobody would ever answer.
  if (!isWatched || environment['CI'] || !(hasReadStdin || stdin.isTTY === true)) return
  const keyboard = hasReadStdin ? openTerminal() : stdin
  if (keyboard === undefined) return
  try {
    if (keyboard instanceof ReadStream && (isBackgroundJob() || isPartOfScript())) return
    stderr.write('Go on anyway? [y/N] ')
    const typed = await readLines(keyboard, interrupted).next()
    if (!typed.done && /^y(es)?$/i.test(typed.value[0].trim())) return
    throw new CommandFailure(exitCodes.failed, 'ERR_ABORTED', 'Nothing was changed.')
  } finally {
    keyboard.destroy()
  }
}

function openTerminal(): Readable | undefined {
  try {
    return new ReadStream(
      openSync(process.platform === 'win32' ? '\\\\.\\CONIN$' : '/dev/tty', 'r+'),
    )
  } catch {
    // The process has no controlling terminal.
    return undefined
  }
}
