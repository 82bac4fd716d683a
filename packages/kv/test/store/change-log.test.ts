import { describe, expect, it } from 'vitest'
import { kvLimits } from '../../src/limits.ts'
import { ChangeLog } from '../../src/watching/change-log.ts'

const put = (bytes: number) =>
  ({ type: 'put', key: 'k', version: 'v', origin: 'o', value: new Uint8Array(bytes) }) as const

describe('ChangeLog', () => {
  it('drops the oldest changes when a few large values exceed its byte limit', {
    tags: 'slow',
  }, () => {
    const log = new ChangeLog('a')
    const size = kvLimits.changeBytes / 4
    for (let turn = 0; turn < 20; turn++) log.append(put(size))
    expect([log.begin, log.end]).toEqual([16, 20])
    expect(log.at(15)).toBeUndefined()
    expect(log.at(16)).toMatchObject({ cursor: 'a-17' })
  })

  it('keeps the newest change even if it exceeds the byte limit', () => {
    const log = new ChangeLog('a')
    log.append(put(1))
    log.append(put(kvLimits.changeBytes + 1))
    expect([log.begin, log.end]).toEqual([1, 2])
  })

  it('drops the oldest changes when it holds the maximum number', () => {
    const log = new ChangeLog('a')
    for (let turn = 0; turn <= kvLimits.changes; turn++) log.append(put(0))
    expect([log.begin, log.end]).toEqual([1, kvLimits.changes + 1])
    expect(log.place('a-0')).toBeUndefined()
    expect(log.place('a-1')).toBe(1)
  })

  it('holds exactly the newest changes after wrapping around twice', { tags: 'slow' }, () => {
    const log = new ChangeLog('a')
    const keys = Array.from({ length: 2.5 * kvLimits.changes }, (_, number) => `${number}`)
    for (const key of keys) log.append({ ...put(0), key })
    const read = Array.from({ length: 2 * keys.length }, (_, number) => log.at(number)?.key ?? [])
    expect(read.flat()).toEqual(keys.slice(-kvLimits.changes))
  })

  it('wakes only the watchers of the changed key, and no watcher that was removed', () => {
    const log = new ChangeLog('a')
    const woken: string[] = []
    const watch = (selection) => {
      const wake = () => woken.push(JSON.stringify(selection))
      const subscriber = { place: log.end, isWaiting: true, wake }
      log.subscriptions.add(selection, subscriber)
      return () => log.subscriptions.remove(selection, subscriber)
    }
    for (const key of ['k', 'kk', 'x']) watch({ key })
    for (const prefix of ['', 'k', 'kk', 'x']) watch({ prefix })
    watch({ key: 'k' })()
    watch({ prefix: 'k' })()
    log.append(put(0))
    expect(woken).toEqual(['{"key":"k"}', '{"prefix":""}', '{"prefix":"k"}'])
  })
})
