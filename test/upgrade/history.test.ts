import { describe, expect, it } from 'vitest'
import { doubledClaims, doubledSingletons, silentHoles, wrongKeys } from './history.ts'
import { buildRelease } from './release.ts'

describe('the rolling deploy check', () => {
  it('finds a claim that two processes won', () => {
    const claim = (by, key) => ({ type: 'claimed', by, key })
    expect(doubledClaims([claim('a', 'x'), claim('b', 'y'), claim('b', 'x')])).toHaveLength(1)
  })

  it('finds runs of a singleton that overlap', () => {
    const run = (by, sinceMs, untilMs) => ({ type: 'singleton', by, sinceMs, untilMs })
    expect(doubledSingletons([run('a', 0, 1), run('a', 0, 5), run('b', 6, 7)])).toEqual([])
    expect(doubledSingletons([run('a', 0, 1), run('b', 2, 3), run('a', 0, 5)])).toHaveLength(1)
  })

  it('finds keys that are lost or came back', () => {
    const history = [
      { type: 'stored', key: 'x' },
      ...['stored', 'deleting', 'deleted'].map((type) => ({ type, key: 'y' })),
    ]
    expect(wrongKeys(history, { x: 'x' })).toEqual([])
    expect(wrongKeys(history, { y: 'y' })).toEqual(['x is lost', 'y is back'])
  })

  it.each([
    [[1, 2, 3], 0],
    [[1, 'gap', 3], 0],
    [[1, 'gap'], 0],
    [[2, 3], 1],
    [[1, 3], 1],
    [[1, 2], 1],
    [['gap', 1, 3], 1],
    [[1, 2, 'gap', 2, 3], 1],
  ])('finds in %j of three messages %i faults', (heard, faults) => {
    const history = [
      { by: 'a', type: 'started' },
      { by: 'a', type: 'subscribed' },
      { by: 'b', type: 'started' },
      ...heard.map((number) => ({
        by: 'a',
        from: 'b',
        number,
        type: number === 'gap' ? 'gap' : 'heard',
      })),
      { by: 'b', type: 'published', number: 3 },
      { by: 'b', type: 'stopped' },
    ]
    expect(silentHoles(history)).toHaveLength(faults)
  })

  it('fails when the release is not in the history', () => {
    return expect(buildRelease('0'.repeat(40))).rejects.toThrow('git fetch --unshallow')
  })
})
