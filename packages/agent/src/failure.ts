import type { KvError } from '@hearsay/kv'
import { MemberlistError, reasonOf, withoutSecrets } from '@hearsay/memberlist'

export { reasonOf }

/** The exit codes of all commands. Scripts rely on them, and `--help` documents them. */
export const exitCodes = {
  done: 0,
  failed: 1,
  usage: 2,
  unreachable: 3,
  interrupted: 130,
  terminated: 143,
} as const

export type ExitCode = (typeof exitCodes)[keyof typeof exitCodes]

/** A failure that the user can act on: shown as a sentence, without a stack. */
export class CommandFailure extends Error {
  override readonly name = 'CommandFailure'
  readonly exitCode: ExitCode
  readonly code: string
  readonly hint: string | undefined

  constructor(exitCode: ExitCode, code: string, message: string, hint?: string) {
    super(message)
    this.exitCode = exitCode
    this.code = code
    this.hint = hint
  }
}

/** The message usually quotes what the user gave, which may be a secret in the wrong flag. */
export function usageFailure(message: string, hint?: string, code = 'ERR_CONFIG'): CommandFailure {
  return new CommandFailure(exitCodes.usage, code, withoutSecrets(message), hint)
}

/** Reads a user's input. Whatever is wrong with it is bad usage. */
export function asUsage<Value>(read: () => Value): Value {
  try {
    return read()
  } catch (error) {
    throw usageFailure(reasonOf(error))
  }
}

/** Turns any error into such a failure. An unexpected error keeps its stack, for a bug report. */
export function failureOf(error: unknown): CommandFailure {
  if (error instanceof CommandFailure) return error
  if (error instanceof MemberlistError) {
    return new CommandFailure(
      exitCodesOf[error.code] ?? exitCodes.failed,
      error.code,
      error.message,
    )
  }
  if (isKvError(error)) {
    const isTaken = error.data['reason'] === 'in-use'
    const exitCode = isTaken ? exitCodes.usage : exitCodes.failed
    return new CommandFailure(exitCode, error.code, error.message)
  }
  const text = error instanceof Error ? (error.stack ?? error.message) : String(error)
  return new CommandFailure(
    exitCodes.failed,
    'ERR_INTERNAL',
    text,
    'This is a fault of hearsay itself; please report it with the text above.',
  )
}

/** Compares the name, not the class: only agents load the store, so other commands start faster. */
function isKvError(error: unknown): error is KvError {
  return error instanceof Error && error.name === 'KvError'
}

const exitCodesOf: Partial<Record<MemberlistError['code'], ExitCode>> = {
  ERR_CONFIG: exitCodes.usage,
  ERR_KEY: exitCodes.usage,
  ERR_ADDRESS: exitCodes.usage,
  ERR_JOIN: exitCodes.unreachable,
  ERR_UNREACHABLE: exitCodes.unreachable,
}

export function systemCode(error: unknown): string | undefined {
  const code = error instanceof Error && 'code' in error ? error.code : undefined
  return typeof code === 'string' ? code : undefined
}
