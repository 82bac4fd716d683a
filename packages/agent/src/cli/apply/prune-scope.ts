import type { Coverage } from '../../contract/export-format.ts'
import { CommandFailure, exitCodes, usageFailure } from '../../failure.ts'
import { printable } from '../../output/printable.ts'
import { checkSeparator } from './reconcile.ts'

/**
 * Checks that a backup has every key that existed under the prefix. Only then does a key that it
 * lacks count as added later.
 * @param prefix the value of --prefix. Without it, the backup's own prefix applies
 * @throws CommandFailure
 */
export function checkPrunable(coverage: Coverage | undefined, prefix: string | undefined): void {
  if (coverage === undefined && prefix !== undefined) {
    checkSeparator(prefix)
    return
  }
  if (coverage === undefined) {
    throw usageFailure(
      'The file does not record which keys it covers, because an earlier version of hearsay wrote it.',
      'If you know that it has all keys under some prefix, give that with --prefix.',
    )
  }
  if (!coverage.complete) {
    const text =
      'The file is marked as incomplete, so --prune could delete keys that it has missed.'
    const hint = 'Use another backup, or import this one without --prune.'
    throw new CommandFailure(exitCodes.failed, 'ERR_KV_EXPORT', text, hint)
  }
  if (prefix === undefined || prefix.startsWith(coverage.prefix)) return
  throw usageFailure(
    printable(
      `The file covers only the keys under "${coverage.prefix}", not all under "${prefix}".`,
    ),
    'Leave out --prefix, or give one that begins with the prefix of the file.',
  )
}
