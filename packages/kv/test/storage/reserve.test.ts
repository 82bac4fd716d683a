import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { sizeOf } from '../../src/storage/disk.ts'
import { MIB } from '../../src/storage/records.ts'
import { Reserve } from '../../src/storage/thread/reserve.ts'
import { temporaryDirectory } from './contents.ts'

/** A reserve after its first write, to a log of 1 MiB. */
function reserveOf() {
  const directory = temporaryDirectory()
  const reserve = new Reserve(directory)
  const log = { usedBytes: MIB, append() {}, makeRoom() {}, shrinksBy: () => false }
  const append = (bytes) => reserve.append(log, new Uint8Array(bytes))
  append(0)
  return { append, log, reserve, mebibytes: () => sizeOf(join(directory, 'reserve')) / MIB }
}

describe('The reserve', () => {
  test('is made by the first write, however small', () => {
    expect(reserveOf().mebibytes()).toBe(1)
  })

  test('follows the log once the writes add up to 64 KiB', () => {
    const { append, log, mebibytes } = reserveOf()
    log.usedBytes = 1.5 * MIB
    append(65_535)
    expect(mebibytes()).toBe(1)
    append(1)
    expect(mebibytes()).toBe(2)
  })

  test('is restored by the first write after its release', () => {
    const { append, mebibytes, reserve } = reserveOf()
    reserve.release()
    append(0)
    expect(mebibytes()).toBe(1)
  })

  test('gives half of its space to a small deletion on a full disk, and takes it back', () => {
    const { append, log, mebibytes } = reserveOf()
    log.shrinksBy = () => true
    log.append = () => {
      if (mebibytes() > 0.5) throw new Error('the disk is full')
    }
    append(0)
    expect(mebibytes()).toBe(1)
  })
})
