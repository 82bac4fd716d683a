import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const folders: string[] = []
process.once('exit', () => {
  for (const folder of folders) rmSync(folder, { recursive: true, force: true, maxRetries: 5 })
})

/** Returns the variables for a new temporary folder, whose default file has no earlier run's claims. */
export function newTemporaryFolder(): Record<'TMPDIR' | 'TEMP', string> {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-bench-'))
  folders.push(folder)
  return { TMPDIR: folder, TEMP: folder }
}
