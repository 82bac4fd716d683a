import { ByteReader } from '@hearsay/memberlist/internal'
import fc from 'fast-check'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { Counts, type Take, type Taken } from '../src/limiter/counts.ts'
import { Limiter, type LimiterOptions } from '../src/limiter/limiter.ts'
import { Limiters } from '../src/limiter/limiters.ts'
import { countListed, listTakes, readTaken } from '../src/limiter/lists.ts'
import { Refusals } from '../src/limiter/refusals.ts'
import { KeepAlive } from '../src/node/keep-alive.ts'
import { ownerOf } from '../src/node/rendezvous.ts'
import { Requests } from '../src/node/requests.ts'

const PROCESSES = 4

/** Processes with one limiter, in virtual time. The first one counts for all keys. */
class Processes {
  now = 0
  /** The owner answers in time. */
  answers = true
  /** How often it was asked. */
  asked = 0
  readonly limiters: readonly Limiter[]

  constructor(options: LimiterOptions) {
    const all = Array.from({ length: PROCESSES }, () => new Counts())
    const count = (counts: Counts | undefined, take: Take): Taken => {
      if (counts === undefined) throw new Error('no such process')
      return counts.take(this.now, take)
    }
    this.limiters = all.map((counts, index) => {
      return new Limiter('logins', options, {
        count: (take) => count(counts, take),
        ask: (take, answered) => {
          this.asked++
          const isAnswered = this.answers || index === 0
          answered(isAnswered ? count(all[0], take) : undefined)
        },
        processes: () => PROCESSES,
        now: () => this.now,
      })
    })
  }

  take(process: number, key: string, cost?: number): Promise<Taken> {
    const limiter = this.limiters[process]
    if (limiter === undefined) throw new Error('no such process')
    return limiter.take(key, cost)
  }
}

const step = fc.record({
  waitMs: fc.nat(400),
  process: fc.nat(PROCESSES - 1),
  key: fc.constantFrom('ann', 'bob'),
  cost: fc.integer({ min: 1, max: 3 }),
})

describe('a limiter', () => {
  it('lets exactly the limit through in each window, over all processes', async () => {
    await fc.assert(
      fc.asyncProperty(fc.array(step, { maxLength: 200 }), async (steps) => {
        const processes = new Processes({ limit: 5, windowMs: 1_000 })
        const windows = new Map<string, { endsAt: number; taken: number }>()
        for (const { waitMs, process, key, cost } of steps) {
          processes.now += waitMs
          const known = windows.get(key)
          const isOver = known === undefined || known.endsAt <= processes.now
          const window = isOver ? { endsAt: processes.now + 1_000, taken: 0 } : known
          const { allowed, remaining, retryAfterMs } = await processes.take(process, key, cost)
          expect(allowed).toBe(window.taken + cost <= 5)
          if (allowed) {
            window.taken += cost
            windows.set(key, window)
          }
          expect(remaining).toBe(5 - window.taken)
          expect(retryAfterMs).toBe(allowed ? 0 : window.endsAt - processes.now)
        }
      }),
    )
  })

  it('lets each process take its share while the one that counts does not answer', async () => {
    const processes = new Processes({ limit: 9, windowMs: 1_000 })
    processes.answers = false
    const allowed = [0, 0, 0, 0]
    for (let index = 0; index < 40; index++) {
      const process = index % PROCESSES
      if ((await processes.take(process, 'ann')).allowed) allowed[process]++
    }
    expect(allowed).toEqual([9, 2, 2, 2])
  })

  it('asks nobody about a key that was refused until its window ends', async () => {
    const processes = new Processes({ limit: 5, windowMs: 1_000 })
    const take = async (cost: number): Promise<readonly [boolean | undefined, number]> => {
      const before = processes.asked
      const { allowed } = await processes.take(1, 'ann', cost)
      return [allowed, processes.asked - before]
    }
    const taken = [await take(3), await take(3), await take(4), await take(2), await take(1)]
    processes.now = 999
    taken.push(await take(1))
    processes.now = 1_000
    taken.push(await take(1))
    expect(taken).toEqual([
      [true, 1],
      [false, 1],
      [false, 0],
      [true, 1],
      [false, 1],
      [false, 0],
      [true, 1],
    ])
  })

  it('counts keys apart, and long ones too', async () => {
    const { limiters } = new Processes({ limit: 1, windowMs: 1_000 })
    const long = 'x'.repeat(100_000)
    const allowed = []
    for (const key of ['', 'ann', 'ann', long, `${long}y`, long]) {
      allowed.push((await limiters[1]?.take(key))?.allowed)
    }
    expect(allowed).toEqual([true, true, false, true, true, false])
  })

  it.each([
    ['a key that is no text', undefined, 1],
    ['a cost above the limit', 'ann', 6],
    ['a cost of nothing', 'ann', 0],
    ['a cost that is no number', 'ann', Number.NaN],
  ])('refuses %s', async (_what, key, cost) => {
    const processes = new Processes({ limit: 5, windowMs: 1_000 })
    await expect(processes.take(1, key as string, cost)).rejects.toThrow(/"logins"/)
  })

  it('refuses rules that are none', () => {
    for (const rules of [{}, { limit: 0, windowMs: 1 }, { limit: 5, windowMs: Number.NaN }]) {
      expect(() => new Processes(rules as LimiterOptions)).toThrow('windowMs: 60_000')
    }
  })
})

describe('refusals', () => {
  it('are forgotten when their window is over, and have a bound before', () => {
    const refusals = new Refusals(2)
    const take = { cost: 1, limit: 1, windowMs: 1_000, anew: false }
    const refused = { allowed: false, remaining: 0, retryAfterMs: 1_000, resetAfterMs: 1_000 }
    for (const key of ['ann', 'bob', 'cat']) refusals.add(0, { ...take, key }, refused)
    const known = (now: number): string[] =>
      ['ann', 'bob', 'cat'].filter((key) => refusals.find(now, { ...take, key }) !== undefined)
    expect([known(999), known(1_000)]).toEqual([['bob', 'cat'], []])
  })
})

describe('what is counted', () => {
  it('is forgotten when its window is over, and has a bound before', () => {
    const counts = new Counts(2)
    const take = (now: number, key: string): Taken =>
      counts.take(now, { key, cost: 1, limit: 1, windowMs: 1_000, anew: false })
    for (const key of ['ann', 'bob', 'cat']) take(0, key)
    expect(
      [take(1, 'cat'), take(1, 'ann'), take(1_000, 'cat')].map((each) => each.allowed),
    ).toEqual([false, true, true])
  })
})

describe('takes that travel together', () => {
  const take = fc.record({
    key: fc.string({ unit: 'binary' }),
    cost: fc.double(),
    limit: fc.double(),
    windowMs: fc.double({ min: 0.1, noNaN: true }),
    anew: fc.boolean(),
  })

  it('are counted only as far as they are whole', () => {
    fc.assert(
      fc.property(take, fc.nat(), (one, cut) => {
        const list = listTakes([{ take: one }])
        const told = countListed(list.subarray(0, cut % list.length), () => expect.unreachable())
        expect(readTaken(new ByteReader(told))).toBeUndefined()
      }),
    )
  })

  it('arrive as they are, in their order, and so do the results', () => {
    fc.assert(
      fc.property(fc.array(take), (takes) => {
        const arrived: Take[] = []
        const results: Taken[] = []
        const list = listTakes(takes.map((one) => ({ take: one })))
        const told = countListed(list, (one) => {
          const allowed = arrived.push(one) % 2 === 0
          const resetAfterMs = arrived.length
          const retryAfterMs = allowed ? 0 : resetAfterMs
          results.push({ allowed, remaining: one.cost, retryAfterMs, resetAfterMs })
          return results[results.length - 1]
        })
        expect(arrived).toEqual(takes)
        const reader = new ByteReader(told)
        expect(takes.map(() => readTaken(reader))).toEqual(results)
      }),
    )
  })
})

describe('a window', () => {
  it('lasts as long as its first take said, until one begins anew', () => {
    const counts = new Counts()
    const take = (now: number, windowMs: number, anew = false): Taken =>
      counts.take(now, { key: 'ann', cost: 1, limit: 9, windowMs, anew })
    expect([
      take(0, 1_000),
      take(100, 5_000),
      take(200, 5_000, true),
      take(300, 1_000),
    ]).toMatchObject([
      { remaining: 8, resetAfterMs: 1_000 },
      { remaining: 7, resetAfterMs: 900 },
      { remaining: 8, resetAfterMs: 5_000 },
      { remaining: 7, resetAfterMs: 4_900 },
    ])
  })
})

describe('the limiters of several processes', () => {
  afterEach(() => {
    vi.useRealTimers()
  })

  /** @param delayMs how long a question takes to get there */
  function start(
    names: readonly string[],
    owner: (key: string) => string | undefined,
    delayMs: () => number,
  ): Limiters[] {
    const byName = new Map<string, Requests>()
    return names.map((name) => {
      const requests: Requests = new Requests(
        {
          ask: (to, question) => {
            const afterMs = delayMs()
            const arrive = (): unknown => byName.get(to)?.askOurselves(name, question)
            const late = (): void => question.answered({ outcome: 'late', isUnsent: false })
            if (afterMs === 0) arrive()
            else if (afterMs < question.timeoutMs) setTimeout(arrive, afterMs)
            else setTimeout(late, question.timeoutMs)
            return () => undefined
          },
          answer: () => undefined,
          owns: () => true,
        },
        new KeepAlive(),
      )
      byName.set(name, requests)
      return new Limiters({ requests, self: () => name, owner, processes: () => names.length })
    })
  }

  /** b owns every key. */
  function pair(): { readonly limiters: readonly Limiters[]; cut: () => void } {
    let delayMs = 0
    const limiters = start(
      ['a', 'b'],
      () => 'b',
      () => delayMs,
    )
    return { limiters, cut: () => (delayMs = Number.POSITIVE_INFINITY) }
  }

  it('give each of 10,000 clients its limit, within 50 ms, while the owners answer in that time', async () => {
    vi.useFakeTimers()
    const names = ['a', 'b', 'c', 'd']
    let asked = 0
    const all = start(
      names,
      (key) => ownerOf(key, names),
      () => 49 - (asked++ % 49),
    )
    const limiters = all.map((each) => each.get('l', { limit: 3, windowMs: 60_000 }))
    const allowed = new Uint8Array(10_000)
    for (let take = 0; take < 5 * allowed.length; take++) {
      const client = Math.floor(take / 5)
      void limiters[take % 4]
        .take(`${client}`)
        .then((taken) => (allowed[client] += Number(taken.allowed)))
      if (take % 2_001 === 0) await vi.advanceTimersByTimeAsync(3)
    }
    await vi.advanceTimersByTimeAsync(50)
    expect(new Set(allowed)).toEqual(new Set([3]))
  })

  it('count a key with half a character together', async () => {
    const [a, b] = pair().limiters.map((each) => each.get('l', { limit: 1, windowMs: 60_000 }))
    expect([await a.take('\ud83d'), await b.take('\ud83d')]).toMatchObject([
      { allowed: true },
      { allowed: false },
    ])
  })

  it('count at the owner, and for themselves after 50 ms without its answer', async () => {
    vi.useFakeTimers()
    const { limiters, cut } = pair()
    const [a, b] = limiters.map((each) => each.get('l', { limit: 4, windowMs: 60_000 }))
    expect([await a?.take('x', 3), await b?.take('x')]).toMatchObject([
      { allowed: true, remaining: 1 },
      { allowed: true, remaining: 0 },
    ])
    cut()
    const taken = Array.from({ length: 3 }, () => a?.take('x'))
    await vi.advanceTimersByTimeAsync(51)
    expect((await Promise.all(taken)).map((each) => each?.allowed)).toEqual([true, true, false])
  })

  it('answer each of the takes that come together', async () => {
    const a = pair().limiters[0]?.get('l', { limit: 2, windowMs: 60_000 })
    const taken = await Promise.all(['x', 'y', 'x', 'x', 'y'].map((key) => a?.take(key)))
    expect(taken.map((each) => each?.allowed)).toEqual([true, true, true, false, true])
  })

  it('keep one limiter for each name, with the latest rules', async () => {
    const [, b] = pair().limiters
    const limiter = b?.get('l', { limit: 1, windowMs: 1_000 })
    expect(b?.get('l', { limit: 2, windowMs: 1_000 })).toBe(limiter)
    expect(await limiter?.take('x')).toMatchObject({ remaining: 1 })
  })
})
