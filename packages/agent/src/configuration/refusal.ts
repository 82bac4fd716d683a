import { usageFailure } from '../failure.ts'

export type RefusalCode = 'ERR_CONFIG' | 'ERR_ADDRESS' | 'ERR_KEY'

/**
 * The error that a flag's parser throws for an invalid value. `resolveFlags` turns it into a
 * message that names the flag.
 */
export class Refusal extends Error {
  override readonly name = 'Refusal'
  readonly takes: string
  /**
   * A description to show instead of the quoted value, for example if the value is a secret or only
   * one of several values is invalid.
   */
  readonly got: string | undefined
  readonly code: RefusalCode

  constructor(takes: string, got?: string, code: RefusalCode = 'ERR_CONFIG') {
    super(takes)
    this.takes = takes
    this.got = got
    this.code = code
  }
}

export function readOr<Value>(read: () => Value, problem: (refusal: Refusal) => Error): Value {
  try {
    return read()
  } catch (error) {
    throw error instanceof Refusal ? problem(error) : error
  }
}

/**
 * Runs a parser, and turns its `Refusal` into a usage error. `label` names the value's source, and
 * `quoted` is the value as the message shows it.
 */
export function readGiven<Value>(label: string, read: () => Value, quoted = 'not valid'): Value {
  return readOr(read, ({ code, got = quoted, takes }) =>
    usageFailure(`${label} is ${got}; expected ${takes}.`, undefined, code),
  )
}
