// The operands and error messages that the commands for files of keys have in common.
import { fstatSync, statSync } from 'node:fs'
import { single } from '../../configuration/flag.ts'
import { pathOperand } from '../../configuration/path.ts'
import { CommandFailure, exitCodes, reasonOf } from '../../failure.ts'
import { printable } from '../../output/printable.ts'

export const prefixFlag = single('TEXT', 'only keys with this prefix', (text) => text)

/** Returns the operand's path, or `-` if it is another name of the stream, such as /dev/stdout. */
export function fileOperand(operand: string | undefined, stream: object): string {
  if (operand === undefined || operand === '-') return '-'
  const path = pathOperand(operand)
  try {
    const named = statSync(path, { bigint: true })
    const own = fstatSync((stream as { fd: number }).fd, { bigint: true })
    return named.dev === own.dev && named.ino === own.ino ? '-' : path
  } catch {
    // The file does not exist yet, or the command reports what is wrong when it opens the file.
    return path
  }
}

/** Names the file in an error of the operating system. Returns any other error unchanged. */
export function fileFailure(error: unknown, file: string): unknown {
  if (!(error instanceof Error && 'syscall' in error)) return error
  const text = `${file === '-' ? 'The pipe' : file} cannot be used: ${reasonOf(error)}.`
  return new CommandFailure(exitCodes.failed, 'ERR_KV_EXPORT', printable(text))
}

/**
 * Appends `outcome`, which says how far the command got, to the error's message. The agent says
 * "Nothing was changed" about one request, which need not be true of the run.
 */
export function withOutcome(error: unknown, outcome: string): unknown {
  if (!(error instanceof CommandFailure)) return error
  const { exitCode, code, message, hint } = error
  const text = message.replace(/[.;] nothing (was )?changed\./i, '.')
  return new CommandFailure(exitCode, code, text, hint).withOutcome(outcome)
}
