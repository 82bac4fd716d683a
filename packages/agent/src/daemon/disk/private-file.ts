import { renameSync, rmSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { readInputFile } from '@hearsay/input'
import { makeDirectory } from '@hearsay/kv/internal'
import { CommandFailure, exitCodes, reasonOf, systemCode, usageFailure } from '../../failure.ts'

/** Writes a file atomically, with permissions for its owner only. */
export function writePrivately(path: string, text: string): void {
  const fresh = `${path}.${process.pid}.new`
  try {
    makeDirectory(dirname(path))
    // A file that exists already would keep its owner and its permissions.
    rmSync(fresh, { force: true })
    writeFileSync(fresh, text, { flag: 'wx', mode: 0o600, flush: true })
    renameSync(fresh, path)
  } catch (error) {
    rmSync(fresh, { force: true })
    throw new CommandFailure(
      exitCodes.failed,
      'ERR_FILE',
      `${path} cannot be written: ${reasonOf(error)}.`,
      'Check that the directory exists and belongs to this user.',
    )
  }
}

export function readIfThere(path: string): Buffer | undefined {
  try {
    return readInputFile(path)
  } catch (error) {
    if (systemCode((error as Error).cause) === 'ENOENT') return undefined
    throw usageFailure(reasonOf(error))
  }
}
