import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { globalClock } from '../../src/clock.ts'
import type { Timer } from '../../src/core/index.ts'
import { Timers } from '../../src/shell/timers.ts'

const PROBE = { kind: 'probe' } as const
const GOSSIP = { kind: 'gossip' } as const
const SYNC = { kind: 'sync', dueAt: 0 } as const

/** Timers whose clock is the test's, and whose sockets are drained when the test says so. */
class Bench {
  clock = 0
  /** What the timers brought about, in order. */
  readonly log: string[] = []
  drained: () => void = () => undefined
  onFire: (timer: Timer) => void = () => undefined
  readonly timers = new Timers({
    clock: { ...globalClock, now: () => this.clock },
    latenessThresholdMs: 500,
    drain: () => {
      this.log.push('drain')
      return new Promise((resolve) => {
        this.drained = resolve
      })
    },
    fire: (timer) => {
      this.log.push(timer.kind)
      this.onFire(timer)
    },
    stalled: (pausedMs) => this.log.push(`stalled ${pausedMs}`),
  })

  /** Lets time pass as it should. */
  pass(durationMs: number): void {
    for (let passed = 0; passed < durationMs; passed++) {
      this.clock++
      vi.advanceTimersByTime(1)
    }
  }

  /** The process stands still for so long, and wakes to all timers that came due. */
  stall(durationMs: number): void {
    this.clock += durationMs
    vi.advanceTimersByTime(durationMs)
  }

  async finishDraining(): Promise<void> {
    this.drained()
    await new Promise((resolve) => setImmediate(resolve))
  }
}

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
})

afterEach(() => {
  vi.useRealTimers()
})

describe("a member's timers", () => {
  it('fire in order when they are due', () => {
    const bench = new Bench()
    bench.timers.set(PROBE, 200)
    bench.timers.set(GOSSIP, 100)
    bench.pass(150)
    expect(bench.log).toEqual(['gossip'])
    bench.pass(50)
    expect(bench.log).toEqual(['gossip', 'probe'])
  })

  it('fire only after the sockets have been read if they are overdue', async () => {
    const bench = new Bench()
    bench.timers.set(PROBE, 100)
    bench.stall(300)
    expect(bench.log).toEqual(['drain'])
    await bench.finishDraining()
    expect(bench.log).toEqual(['drain', 'probe'])
  })

  it('report a process pause before firing if they are overdue by more than the threshold', async () => {
    const bench = new Bench()
    bench.timers.set(PROBE, 100)
    bench.stall(3_100)
    await bench.finishDraining()
    expect(bench.log).toEqual(['drain', 'stalled 3000', 'probe'])
  })

  it('judge only the first late timer, so that a constantly busy process can finish its probes', async () => {
    const bench = new Bench()
    bench.timers.set(GOSSIP, 800)
    bench.timers.set(PROBE, 1_000)
    bench.stall(900)
    bench.stall(900)
    await bench.finishDraining()
    expect(bench.log).toEqual(['drain', 'gossip', 'probe'])
  })

  it('share a single read of the sockets when several are late, and then fire in order', async () => {
    const bench = new Bench()
    bench.timers.set(SYNC, 300)
    bench.timers.set(PROBE, 100)
    bench.timers.set(GOSSIP, 200)
    bench.stall(3_000)
    bench.timers.set(GOSSIP, 1)
    bench.pass(1)
    expect(bench.log).toEqual(['drain'])
    await bench.finishDraining()
    expect(bench.log).toEqual(['drain', 'stalled 2900', 'probe', 'gossip', 'sync', 'gossip'])
  })

  it('wait for their full delay if they are set in the callback of a timer that fired late', async () => {
    const bench = new Bench()
    bench.timers.set(PROBE, 100)
    bench.onFire = ({ kind }) => {
      if (kind === 'probe') bench.timers.set(GOSSIP, 50)
    }
    bench.stall(1_000)
    await bench.finishDraining()
    expect(bench.log).toEqual(['drain', 'stalled 900', 'probe'])
    bench.pass(50)
    expect(bench.log.at(-1)).toBe('gossip')
  })

  it('fire even if draining the sockets fails', async () => {
    const bench = new Bench()
    const fired: string[] = []
    const timers = new Timers({
      clock: { ...globalClock, now: () => bench.clock },
      latenessThresholdMs: 500,
      drain: () => Promise.reject(new Error('closed')),
      fire: ({ kind }) => fired.push(kind),
      stalled: () => undefined,
    })
    timers.set(PROBE, 100)
    bench.stall(300)
    await new Promise((resolve) => setImmediate(resolve))
    expect(fired).toEqual(['probe'])
  })

  it('do not fire after close(), even if they were already late', async () => {
    const bench = new Bench()
    bench.timers.set(PROBE, 100)
    bench.timers.set(GOSSIP, 10_000)
    bench.stall(300)
    bench.timers.close()
    bench.timers.set(SYNC, 1)
    await bench.finishDraining()
    bench.pass(20_000)
    expect(bench.log).toEqual(['drain'])
    expect(vi.getTimerCount()).toBe(0)
  })

  it("stop firing when one timer's callback calls close()", async () => {
    const bench = new Bench()
    bench.timers.set(PROBE, 100)
    bench.timers.set(GOSSIP, 200)
    bench.onFire = () => bench.timers.close()
    bench.stall(1_000)
    await bench.finishDraining()
    expect(bench.log).toEqual(['drain', 'stalled 900', 'probe'])
  })

  it("support delays beyond the maximum of Node's timers", () => {
    const bench = new Bench()
    const months = 2 ** 31 + 5_000
    bench.timers.set(PROBE, months)
    bench.pass(10)
    expect(bench.log).toEqual([])
    bench.stall(2 ** 31 - 1 - 10)
    bench.pass(4_900)
    expect(bench.log).toEqual([])
    bench.pass(200)
    expect(bench.log).toEqual(['probe'])
  })
})
