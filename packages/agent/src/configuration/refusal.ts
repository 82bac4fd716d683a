import { usageFailure } from '../failure.ts'

export type RefusalCode = 'ERR_CONFIG' | 'ERR_ADDRESS' | 'ERR_KEY'

/** A value that is refused. Readers of flags throw it, and `resolve` adds the flag's name. */
export class Refusal extends Error {
  override readonly name = 'Refusal'
  readonly takes: string
  /** Describes the value if it should not simply be quoted: a secret, or one of several. */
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

/** Reports a refusal as bad usage. `label` says where the value came from, and `quoted` shows it. */
export function readGiven<Value>(label: string, read: () => Value, quoted = 'not valid'): Value {
  return readOr(read, ({ code, got = quoted, takes }) =>
    usageFailure(`${label} is ${got}; expected ${takes}.`, undefined, code),
  )
}
