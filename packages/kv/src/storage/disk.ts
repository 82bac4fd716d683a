import { existsSync, mkdirSync } from 'node:fs'
import { dirname } from 'node:path'

/** The original cause of an error. LevelDB's own error only says that the database did not open. */
export function reasonOf(error: unknown): { code: string | undefined; text: string } {
  if (!(error instanceof Error)) return { code: undefined, text: String(error) }
  if (error.cause instanceof Error) return reasonOf(error.cause)
  return { code: (error as NodeJS.ErrnoException).code, text: error.message }
}

/** Whether the error says that the disk is full, or that the user's quota is used up. */
export function diskIsFull(error: unknown): boolean {
  return /no space left|not enough space|quota exceeded/i.test(reasonOf(error).text)
}

/** Whether the disk is full, read-only or broken, by what Node or LevelDB say: both quote the system. */
export function diskRefuses(error: unknown): boolean {
  const isBroken = /read-only file system|write.protected|i(nput)?\/o(utput)? error/i
  return diskIsFull(error) || isBroken.test(reasonOf(error).text)
}

/**
 * Creates a directory for this user alone, and its missing parents. Node's own recursive `mkdir`
 * does not end if the system reports an existing parent as missing, which happens in /proc.
 */
export function makeDirectory(path: string): void {
  if (existsSync(path)) return
  const parent = dirname(path)
  if (parent !== path) makeDirectory(parent)
  try {
    mkdirSync(path, { mode: 0o700 })
  } catch (error) {
    // Another process may have made it in the meantime.
    if (!existsSync(path)) throw error
  }
}
