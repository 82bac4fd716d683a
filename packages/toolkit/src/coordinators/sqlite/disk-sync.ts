import { fdatasync } from 'node:fs'
import { dirname } from 'node:path'
import { promisify } from 'node:util'
import { Batcher } from '../../leases/store/batcher.ts'

/**
 * Syncs a database and its journal on the thread pool. SQLite's own sync would block the event loop,
 * and keep the file locked for all other processes meanwhile.
 */
export class DiskSync {
  private readonly path: string
  private readonly descriptor: number
  /** Callers that arrive during a sync share the next one. */
  private readonly batches = new Batcher<undefined, unknown>(
    { size: Number.POSITIVE_INFINITY, concurrency: 1 },
    async (callers) => {
      const failure = await this.syncAll().catch((error: unknown) => error)
      return callers.map(() => failure)
    },
  )
  /** Windows cannot sync a folder. */
  private isFolderSynced = process.platform === 'win32'

  /** @param descriptor stays open, because closing one drops all of a process's locks on the file */
  constructor(path: string, descriptor: number) {
    this.path = path
    this.descriptor = descriptor
  }

  /** Resolves when all writes before this call are on the disk, or else with the error. */
  sync(): Promise<unknown> {
    return this.batches.add(undefined)
  }

  private async syncAll(): Promise<void> {
    await Promise.all([
      promisify(fdatasync)(this.descriptor),
      // A transaction commits by clearing the journal. An older journal would undo it after a power loss.
      syncPath(`${this.path}-journal`),
      this.isFolderSynced || syncPath(dirname(this.path), 'r'),
    ])
    this.isFolderSynced = true
  }
}

async function syncPath(path: string, flags = 'r+'): Promise<void> {
  // Loading this module takes milliseconds, which a process that never syncs need not spend.
  const handle = await process.getBuiltinModule('node:fs/promises').open(path, flags)
  await handle.sync().finally(() => handle.close())
}
