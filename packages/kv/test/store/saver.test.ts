import type { Clock } from '@hearsay/memberlist/internal'
import { describe, expect, it } from 'vitest'
import { Saver } from '../../src/driver/saver.ts'
import type { Storage } from '../../src/storage/storage.ts'

/** A saver whose disk, turns and timers move only when the test says so. */
function saverOf() {
  const deferred: (() => void)[] = []
  const timers = new Set<() => void>()
  const clock = {
    defer: (task) => void deferred.push(task),
    after: (_, task) => {
      timers.add(task)
      return () => void timers.delete(task)
    },
  } as Clock
  const syncs: ((error?: Error) => void)[] = []
  const write = () =>
    new Promise<void>((resolve, reject) => {
      syncs.push((error) => (error === undefined ? resolve() : reject(error)))
    })
  const storage = { write, close: () => Promise.resolve() } as unknown as Storage
  const unsaved: string[] = []
  const batches: string[] = []
  const outcomes: string[] = []
  const take = () => {
    batches.push(unsaved.splice(0).join(''))
    return { batch: undefined, records: {} }
  }
  const replica = { take, saved: () => {}, refused: () => {}, refusalChanged: () => {} }
  const saver = new Saver(storage, replica, clock)
  const endTurn = async () => {
    await new Promise(setImmediate)
    for (const task of deferred.splice(0)) task()
  }
  return {
    batches,
    outcomes,
    saver,
    timers,
    /** Writes each in a turn of its own. */
    write: async (names: string) => {
      for (const name of names) {
        unsaved.push(name)
        saver.soon()
        saver.stored().then(
          () => outcomes.push(name),
          () => outcomes.push(`not ${name}`),
        )
        await endTurn()
      }
    },
    sync: (error?: Error) => {
      syncs.shift()?.(error)
      return endTurn()
    },
  }
}

describe('writes that arrive while the disk is busy', () => {
  it('form one batch, and are acknowledged only after that batch is synced', async () => {
    const { batches, outcomes, sync, timers, write } = saverOf()
    await write('abc')
    expect([batches, outcomes]).toEqual([['a'], []])
    await sync()
    expect([batches, outcomes, timers.size]).toEqual([['a', 'bc'], ['a'], 0])
    await sync()
    expect(outcomes).toEqual(['a', 'b', 'c'])
  })

  it('are split into separate batches if the disk stays busy beyond a time limit', async () => {
    const { batches, outcomes, sync, timers, write } = saverOf()
    await write('abc')
    for (const fire of timers) fire()
    await write('de')
    await sync()
    expect([batches, outcomes]).toEqual([['a', 'bc'], ['a']])
    await sync()
    expect(batches).toEqual(['a', 'bc', 'de'])
  })

  it('fail if the batch before them fails', async () => {
    const { batches, outcomes, sync, write } = saverOf()
    await write('ab')
    await sync(new Error('No space left on device.'))
    expect([batches, outcomes]).toEqual([['a'], ['not a', 'not b']])
  })

  it('are stored when the store closes', async () => {
    const { outcomes, saver, sync, write } = saverOf()
    await write('ab')
    const closing = saver.close()
    await sync()
    await sync()
    await closing
    expect(outcomes).toEqual(['a', 'b'])
  })
})
