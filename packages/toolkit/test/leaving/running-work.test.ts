import { describe, expect, it, vi } from 'vitest'
import { RunningWork } from '../../src/node/lifecycle/running-work.ts'
import type { Clock } from '../../src/runtime/runtime.ts'

const handler = { isRunning: true, isForHandler: true }
const refusal = () => new Error('Refused.')

function start() {
  let now = 0
  const work = new RunningWork({ now: () => now } as Clock, { notify: () => undefined })
  const begin = (name = 'job') => work.begin(name, undefined)
  const admitsNewWork = () => work.admits('new', undefined)
  const advance = (ms: number) => {
    now += ms
  }
  const runJob = (name: string, ms: number) => {
    const job = begin(name)
    advance(ms)
    work.end(job)
  }
  /** Leaves one job running in a process that takes no new work. */
  const beginLastJob = (earlierMs = 0) => {
    const earlier = begin('earlier')
    work.restrict('finishing')
    advance(earlierMs)
    const last = begin('last')
    work.end(earlier)
    return last
  }
  const holdBack = (...names: string[]) => {
    for (const name of names) void work.holdBack(name, refusal)
  }
  const heldBackAfter = (ms: number) => {
    advance(ms)
    work.relieveStall()
    return Array.from(work.heldBack, ({ name }) => name)
  }
  return { work, begin, admitsNewWork, runJob, beginLastJob, holdBack, heldBackAfter }
}

describe('a process that is serving', () => {
  it('admits new work', () => {
    expect(start().admitsNewWork()).toBe(true)
  })

  it('does not pay for an async context', () => {
    const { work, begin } = start()
    expect(work.run(begin(), () => work.caller)).toBeUndefined()
  })

  it('does not scan its waiting calls when a job ends', () => {
    const { work, runJob } = start()
    work.onRestricted = vi.fn()
    runJob('job', 10)
    expect(work.onRestricted).not.toHaveBeenCalled()
  })
})

describe('a stopping process', () => {
  it('admits the call of a request or hook although no job is running', () => {
    const { work, admitsNewWork } = start()
    work.mark()
    expect(admitsNewWork()).toBe(true)
  })

  it('takes no new work once the last of the earlier jobs has ended', () => {
    const { work, begin, admitsNewWork } = start()
    const [first, second] = [begin(), begin()]
    work.restrict('finishing')
    work.onRestricted = vi.fn()
    work.end(first)
    expect(admitsNewWork()).toBe(true)
    expect(work.onRestricted).not.toHaveBeenCalled()
    begin()
    work.end(second)
    expect(admitsNewWork()).toBe(false)
    expect(work.onRestricted).toHaveBeenCalledOnce()
  })

  it('admits the nested call of its last job only while that job runs', () => {
    const { work, beginLastJob } = start()
    const job = beginLastJob()
    const caller = work.run(job, () => work.caller)
    expect(work.admits('nested', caller)).toBe(true)
    work.end(job)
    expect(work.admits('nested', caller)).toBe(false)
  })

  it("keeps its handlers while a handler's earlier job runs, but not for a later one", () => {
    const { work } = start()
    const earlier = work.begin('job', handler)
    work.restrict('finishing')
    work.begin('job', handler)
    expect(work.onlyServesHandlers).toBe(false)
    work.end(earlier)
    expect(work.onlyServesHandlers).toBe(true)
  })

  it("keeps its handlers while a worker's last job may ask one", () => {
    const { work, beginLastJob } = start()
    beginLastJob()
    expect(work.onlyServesHandlers).toBe(false)
  })

  it('starts no job for a handler that has outlasted the shutdown', () => {
    const { work } = start()
    work.restrict('finished')
    expect(work.admits('nested', handler)).toBe(false)
  })

  it('refuses the waiting calls and all later calls when it leaves', async () => {
    const { work } = start()
    const waiting = work.holdBack('waiting', refusal)
    work.close()
    const results = Promise.allSettled([waiting, work.holdBack('later', refusal)])
    expect(work.heldBack.size).toBe(0)
    expect(await results).toMatchObject([{ status: 'rejected' }, { status: 'rejected' }])
  })
})

describe('a last job that may be waiting for a shared batcher', () => {
  it('lets only the quickest lock through, once it has outlasted the longest job', () => {
    const { work, runJob, beginLastJob, holdBack, heldBackAfter } = start()
    work.mark()
    runJob('flush', 20)
    runJob('loop', 1_000)
    beginLastJob()
    holdBack('loop', 'flush')
    expect(heldBackAfter(1_249)).toEqual(['loop', 'flush'])
    expect(heldBackAfter(1)).toEqual(['loop'])
  })

  it('does not count as stalled for the time that the earlier jobs took', () => {
    const { beginLastJob, holdBack, heldBackAfter } = start()
    beginLastJob(5_000)
    holdBack('flush')
    expect(heldBackAfter(249)).toEqual(['flush'])
    expect(heldBackAfter(1)).toEqual([])
  })

  it('does not reopen the process for new work if no call is waiting', () => {
    const { admitsNewWork, beginLastJob, heldBackAfter } = start()
    beginLastJob()
    heldBackAfter(5_000)
    expect(admitsNewWork()).toBe(false)
  })
})

it('a process that serves on after its signal remembers the durations of only 10,000 locks', () => {
  const { work, runJob, beginLastJob, holdBack, heldBackAfter } = start()
  work.mark()
  for (let id = 0; id <= 10_000; id++) runJob(`user ${id}`, 10)
  beginLastJob()
  holdBack('user 9999', 'user 10000')
  expect(heldBackAfter(1_000)).toEqual(['user 10000'])
})
