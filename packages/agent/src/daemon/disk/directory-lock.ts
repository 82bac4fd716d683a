import { rmSync } from 'node:fs'
import { systemCode } from '../../failure.ts'

/**
 * A lock that the kernel holds for this process, and releases however the process ends. Unlike a
 * process id, it means the same in every container. Node cannot lock a file, so this is the lock of
 * an empty LevelDB.
 */
export interface DirectoryLock {
  close(): Promise<void>
}

/** @returns `taken` if another process has the lock, and undefined if the disk allows none */
export async function lockDirectory(path: string): Promise<DirectoryLock | 'taken' | undefined> {
  const { ClassicLevel } = await import('classic-level')
  for (let attempt = 0; attempt < 2; attempt++) {
    const database = new ClassicLevel(path)
    try {
      await database.open()
      return database
    } catch (error) {
      const { cause } = error as Error
      if (systemCode(cause) === 'LEVEL_LOCKED') return 'taken'
      // LevelDB locks before it reads, so nobody uses files that it finds damaged.
      if (!removed(path)) break
    }
  }
  return undefined
}

function removed(path: string): boolean {
  try {
    rmSync(path, { recursive: true, force: true })
    return true
  } catch {
    return false
  }
}
