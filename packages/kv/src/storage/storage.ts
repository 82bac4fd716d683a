/**
 * Stores the data that must survive a restart: the entries of a replica, including tombstones, and
 * a few small meta records about the replica itself.
 *
 * The replica keeps everything in memory. It reads the storage once, at the start, and only writes
 * afterwards. The storage does not interpret the bytes.
 *
 *     const storage = await openStorage('/var/lib/hearsay/kv')
 *     if (storage.damage !== undefined) …                         // something may be missing
 *     for await (const entries of storage.load()) …               // then, whenever something changes:
 *     await storage.write({ entries: […], meta: [['time', bytes]] })
 */
export interface Storage extends AsyncDisposable {
  /**
   * Describes the damage that was found when this storage was opened. Undefined if there was none.
   * The damaged files are not deleted, but moved to `movedTo`. The storage then contains only the
   * records that could still be read, so any entry or meta record may be missing. The replica
   * ignores the meta records in that case, and gets the missing entries from the other members.
   */
  readonly damage: StorageDamage | undefined

  /**
   * Returns a meta record, which is a small record about the replica itself. All meta records stay
   * in memory, and there are at most `maxMetaRecords`.
   */
  readMeta(name: string): Uint8Array | undefined

  /**
   * Yields every entry once, in the byte order of the keys. The entries come in parts of about a
   * megabyte, so that a large store does not block the event loop. A large entry makes its part
   * larger. Read all parts before the first write.
   */
  load(): AsyncIterable<readonly StoredEntry[]>

  /**
   * Stores a batch atomically. Batches are stored in the order of the calls. Resolves when the
   * batch would survive a crash of the process, and also a power failure if the disk honours syncs.
   * Calls made while the disk is busy share its next sync, so start several writes before you await
   * them. The batch's bytes must not change until the promise settles.
   *
   * Rejects with `ERR_KV_STORAGE` if the disk is full, read-only or broken. All writes that wait
   * behind the failed one are rejected as well, since they must not be stored without it. A
   * rejected batch may or may not be on the disk, so write the current values of its keys again. An
   * empty batch is written like any other, and can be used to test whether the disk works. If the
   * error has `data.isFull`, a batch that shrinks the content may still succeed.
   */
  write(batch: StorageBatch): Promise<void>

  /** Writes the waiting batches, and releases the lock on the directory. May be called twice. */
  close(): Promise<void>
}

/** Lets the agent find out that the files of its storage are gone, even while nobody writes. */
export interface WatchedFiles {
  /**
   * Resolves to true if the files have lost stored records since they were opened. Writes are then
   * refused until the files are back. It never rejects.
   */
  hasLostFiles(): Promise<boolean>
}

export interface StoredEntry {
  /** The key in UTF-8, at most 512 bytes. Only the Go example's store has an empty key. */
  readonly key: Uint8Array
  /** The entry as the replica encodes it. At most 17 MiB. */
  readonly record: Uint8Array
}

export interface StorageBatch {
  /**
   * The entries to write. If a key occurs twice, its later entry wins. An undefined record removes
   * the key.
   */
  readonly entries?: readonly {
    readonly key: Uint8Array
    readonly record: Uint8Array | undefined
  }[]
  /** The meta records to write, by name. An undefined record removes the meta record. */
  readonly meta?: readonly (readonly [name: string, record: Uint8Array | undefined])[]
}

export interface StorageDamage {
  /** A message for the operator that says which files are damaged, and where they were moved. */
  readonly text: string
  /** The directory that now holds the damaged files. */
  readonly movedTo: string
  /** The number of entries that could be read and were kept. */
  readonly kept: number
}

export const maxMetaRecords = 64
