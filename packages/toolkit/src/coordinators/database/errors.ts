import { HearsayError } from '../../common/errors.ts'
import { failureOf, isCertificateError, SetupError } from '../engine.ts'

/**
 * Node's error codes for an invalid port or argument, and for a key or certificate that cannot be
 * read.
 */
const BAD_ARGUMENT = /^ERR_(?:SOCKET_BAD_PORT|OSSL_|INVALID_ARG)/

export interface Explainer {
  /** The database's name in messages, such as PostgreSQL. */
  readonly name: string
  /**
   * Whether the error comes from wrong settings, such as a bad password, so that retrying cannot
   * help.
   */
  isWrongSetup(code: string, text: string): boolean
}

/**
 * Converts a driver's error to a HearsayError. The original is not kept as the cause, because it
 * can contain the URL with its password.
 */
export function explained(engine: Explainer, error: unknown): HearsayError {
  if (error instanceof HearsayError) return error
  const { code, text } = failureOf(error)
  return engine.isWrongSetup(code, text) || BAD_ARGUMENT.test(code) || isCertificateError(code)
    ? wrongSettings(engine.name, error)
    : new HearsayError('ERR_COORDINATOR', `${engine.name} is unavailable: ${text}.`)
}

export function wrongSettings(engine: string, error: unknown): SetupError {
  return new SetupError(`${engine} cannot be used with these settings: ${failureOf(error).text}.`)
}

export function otherStoreWarning(kind: 'schema' | 'database', own: string, other: string): string {
  return `This process uses hearsay's tables in the ${kind} ${own}, but the ${kind} ${other} has live processes of the same \`app\`. Both groups run every job and can hold the same lock. If they are separate deployments, give each its own \`app\`. Otherwise go back to one ${kind}, and see "Move the tables" on the page "Operate a coordinator".`
}
