// Freeing room needs room, because the cleaning commits like any writer. So a file beside the database
// holds some space back, and is deleted when the disk is full. Writes that add data are refused until
// that file is whole again. Deletions may use half of its space.
import { randomBytes } from 'node:crypto'
import { appendFileSync, rmSync, truncateSync } from 'node:fs'
import { join } from 'node:path'
import { diskIsFull, sizeOf } from '../disk.ts'
import { MIB } from '../records.ts'
import { type Log, WORKING_BYTES } from './log.ts'

/** This is enough to move a full write-ahead log into the database. */
const RESERVE_BYTES = 8 * MIB
/** A store can go on writing with this much free space, plus an eighth of its records. */
export const NEEDED_BYTES = RESERVE_BYTES + WORKING_BYTES
/** Measuring the log and the reserve costs almost half as much as a commit, so writes share it. */
const CHECK_BYTES = MIB / 16

export class Reserve {
  private readonly path: string
  /** The bytes written since the reserve was found whole, or Infinity if it may not be whole. */
  private uncheckedBytes = Infinity

  constructor(directory: string) {
    this.path = join(directory, 'reserve')
  }

  /** Appends to the log, and frees the space of its dead records if the disk is full. */
  append(log: Log, records: Uint8Array): void {
    this.uncheckedBytes += records.length
    const append = (share: number): void => {
      if (this.uncheckedBytes >= CHECK_BYTES) this.hold(log.usedBytes + records.length, share)
      // A large write that fits only into the write-ahead log would stay there, and block all cleaning.
      if (records.length > MIB && log.spareBytes < 2 * records.length) {
        throw new Error('the disk is full')
      }
      log.append(records)
    }
    if (fits(() => append(1))) return
    this.uncheckedBytes = Infinity
    const makeRoom = (): void => log.makeRoom(NEEDED_BYTES + 2 * records.length)
    try {
      if (!fits(makeRoom)) {
        this.release()
        fits(makeRoom)
      }
      append(log.shrinksBy(records) ? 0.5 : 1)
    } finally {
      // Another program may take whatever stays free.
      fits(() => this.hold(log.usedBytes, 1))
    }
  }

  release(): void {
    this.uncheckedBytes = Infinity
    rmSync(this.path, { force: true })
  }

  /** The reserve grows with the log. A log below 1 MiB has too little to free, and gets none. */
  private hold(logBytes: number, share: number): void {
    const mebibytes = logBytes / MIB
    const wanted = share * Math.min(mebibytes < 1 ? 0 : Math.ceil(mebibytes) * MIB, RESERVE_BYTES)
    const held = sizeOf(this.path)
    // Zeros would take no space on a file system that compresses.
    if (held < wanted) appendFileSync(this.path, randomBytes(wanted - held), { mode: 0o600 })
    else if (held > wanted) truncateSync(this.path, wanted)
    if (share === 1) this.uncheckedBytes = 0
  }
}

function fits(write: () => void): boolean {
  try {
    write()
    return true
  } catch (error) {
    if (diskIsFull(error)) return false
    throw error
  }
}
