import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { afterEach, describe, expect, test, vi } from 'vitest'
import { temporaryDirectory } from '../../../kv/test/storage/contents.ts'
import { DataDirectory } from '../../src/daemon/disk/data-directory.ts'
import { SavedMembers } from '../../src/daemon/lifecycle/saved-members.ts'
import { memberOf } from '../fakes/fake-memberlist.ts'

function fillDisk(): void {
  vi.spyOn(fs, 'writeFileSync').mockImplementation(() => {
    throw new Error('ENOSPC: no space left on device')
  })
  syncBuiltinESMExports()
}

function makeRoom(): void {
  vi.restoreAllMocks()
  syncBuiltinESMExports()
}

afterEach(() => {
  makeRoom()
  vi.useRealTimers()
})

/** An agent that has saved the members a and b, and then sees c join while its disk is full. */
function onFullDisk() {
  vi.useFakeTimers()
  const data = new DataDirectory(temporaryDirectory())
  const list = { members: ['a', 'b', 'c'].map((name) => memberOf(name)), on: () => undefined }
  const warn = vi.fn()
  data.saveMembers(list.members.slice(0, 2))
  const saved = new SavedMembers({ list, data, log: { warn }, hasAllKeys: () => true })
  fillDisk()
  const namesOnceThereIsRoom = () => {
    vi.advanceTimersByTime(60_000)
    makeRoom()
    vi.advanceTimersByTime(5_000)
    return new DataDirectory(data.path).knownMembers().map((entry) => entry.split('/')[0])
  }
  return { saved, warn, namesOnceThereIsRoom }
}

describe('Once a full disk has room, an agent', () => {
  test('saves a member that has joined meanwhile', () => {
    const { saved, namesOnceThereIsRoom } = onFullDisk()
    saved.save()
    expect(namesOnceThereIsRoom()).toEqual(['a', 'b', 'c'])
  })

  test('saves all changes that the disk has refused', () => {
    const { saved, namesOnceThereIsRoom } = onFullDisk()
    saved.save()
    saved.remove('a')
    saved.remove('unknown')
    expect(namesOnceThereIsRoom()).toEqual(['b', 'c'])
  })

  test('has warned once, and warns again when the disk fills up again', () => {
    const { saved, warn, namesOnceThereIsRoom } = onFullDisk()
    saved.save()
    namesOnceThereIsRoom()
    expect(warn).toHaveBeenCalledTimes(1)
    fillDisk()
    saved.remove('a')
    expect(warn).toHaveBeenCalledTimes(2)
  })

  test.each(['before', 'after'])('does not retry a write that failed %s it stopped', (when) => {
    const { saved, namesOnceThereIsRoom } = onFullDisk()
    if (when === 'before') saved.remove('a')
    saved[Symbol.dispose]()
    if (when === 'after') saved.remove('a')
    expect(namesOnceThereIsRoom()).toEqual(['a', 'b'])
  })
})
