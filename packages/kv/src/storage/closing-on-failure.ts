import type { Storage } from './storage.ts'

/**
 * Calls `open`, and closes the storage if that fails. The storage's lock would otherwise block the
 * next attempt to open it.
 */
export async function closingOnFailure<Opened>(
  storage: Pick<Storage, 'close'> | undefined,
  open: () => Promise<Opened>,
): Promise<Opened> {
  try {
    return await open()
  } catch (error) {
    await storage?.close().catch(() => undefined)
    throw error
  }
}
