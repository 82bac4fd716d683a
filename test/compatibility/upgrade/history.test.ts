import { describe, expect, it } from 'vitest'
import {
  doubledClaims,
  lostJobs,
  overlaps,
  silentHoles,
  staleTokens,
  wrongCalls,
  wrongKeys,
} from './history.ts'
import { buildRelease } from './release.ts'

describe('the checker for rolling deploy tests', () => {
  it('finds a claim that two processes won', () => {
    const claim = (by, key) => ({ type: 'claimed', by, key })
    expect(doubledClaims([claim('a', 'x'), claim('b', 'y'), claim('b', 'x')])).toHaveLength(1)
  })

  it('finds a claim that a new store grants again while a process of the old store runs', () => {
    const claim = (by) => ({ type: 'claimed', by, key: 'x' })
    const stop = (by) => ({ type: 'stopping', by })
    const faultsIn = (...history) => doubledClaims(history, [['a', 'b'], ['c']]).length
    expect(faultsIn(claim('a'), stop('a'), claim('c'), stop('b'))).toBe(1)
    expect(faultsIn(claim('c'), claim('a'), stop('a'), stop('b'))).toBe(1)
    expect(faultsIn(claim('a'), stop('a'), stop('b'), claim('c'))).toBe(0)
    expect(faultsIn(stop('a'), stop('b'), claim('c'), claim('a'))).toBe(0)
    expect(faultsIn(claim('a'), stop('a'), stop('b'), claim('c'), claim('c'))).toBe(1)
  })

  it('finds a job that no process claimed, unless every process that tried was shutting down', () => {
    const event = (type, by) => ({ type, by, key: 'x' })
    expect(lostJobs([event('refused', 'a'), event('claimed', 'b')])).toEqual([])
    expect(lostJobs([event('stopping', 'a'), event('refused', 'a')])).toEqual([])
    expect(lostJobs([event('refused', 'a'), event('stopping', 'a')])).toHaveLength(1)
  })

  it.each(['singleton', 'locked'])('finds lease holders that overlap in time (%s)', (type) => {
    const run = (by, sinceMs, untilMs) => ({ type, by, sinceMs, untilMs })
    expect(overlaps([run('a', 0, 1), run('a', 0, 5), run('b', 6, 7)], type)).toEqual([])
    expect(overlaps([run('a', 0, 1), run('b', 2, 3), run('a', 0, 5)], type)).toHaveLength(1)
  })

  it('finds a fencing token that does not grow', () => {
    const run = (sinceMs, token) => ({ type: 'locked', by: 'a', sinceMs, token })
    expect(staleTokens([run(2, '10'), run(1, '9')], 'locked')).toEqual([])
    expect(staleTokens([run(1, '9'), run(2, '9'), run(3, '8')], 'locked')).toHaveLength(2)
  })

  it('finds a call that ran twice, or was answered without running', () => {
    const events = (...types) => types.map((type) => ({ type, key: 'x' }))
    expect(wrongCalls(events('ran', 'called'))).toEqual([])
    expect(wrongCalls(events('ran', 'ran'))).toEqual(['the call x ran 2 times'])
    expect(wrongCalls(events('called'))).toEqual(['the call x ran 0 times'])
  })

  it('finds keys that were lost, or reappeared after deletion', () => {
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
  ])('when messages 1 to 3 are delivered as %j, finds %i faults', (heard, faults) => {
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

  it('fails if the old release is missing from the git history', () => {
    return expect(buildRelease('0'.repeat(40))).rejects.toThrow('git fetch --unshallow')
  })
})
