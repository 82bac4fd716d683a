import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import type { Said } from '../src/node/view.ts'
import { type Part, Singleton } from '../src/singleton/singleton.ts'

/** Processes that see at once what the others say; those that came first come first. */
class Processes {
  readonly log: string[] = []
  private readonly all: { said: Said; isAble: boolean; isStuck: boolean; singleton?: Singleton }[] =
    []

  /** `run` gets the signal; by default it ends when that aborts. */
  join(name: string, run: (signal: AbortSignal) => unknown = untilAborted): Singleton {
    const process = {
      said: { name, value: undefined as unknown, isStaying: true },
      isAble: true,
      isStuck: false,
    }
    this.all.push(process)
    const singleton = new Singleton(
      {
        self: name,
        said: () => this.all.map(({ said }) => said).filter(({ value }) => value !== undefined),
        say: (value: Part | undefined) => {
          process.said = { ...process.said, value }
          queueMicrotask(() => this.look())
        },
        get isAble() {
          return process.isAble
        },
        mayStart: () => Promise.resolve(true),
        stoodStill: () => process.isStuck,
        failed: (error, againMs) => this.log.push(`${String(error)}, again in ${againMs}`),
      },
      async ({ signal }) => {
        this.log.push(`${name} runs`)
        try {
          await run(signal)
        } finally {
          this.log.push(`${name} ends`)
        }
      },
    )
    Object.assign(process, { singleton })
    return singleton
  }

  /** What becomes of a process. */
  change(
    name: string,
    change: { isAble?: boolean; isStuck?: boolean; isStaying?: boolean; isGone?: true },
  ) {
    const index = this.all.findIndex(({ said }) => said.name === name)
    const process = this.all[index]
    const { isStaying = process.said.isStaying, isGone, ...rest } = change
    Object.assign(process, rest, { said: { ...process.said, isStaying } })
    if (isGone) this.all.splice(index, 1)
    this.look()
  }

  private look(): void {
    for (const { singleton } of this.all) singleton?.look()
  }
}

const untilAborted = (signal: AbortSignal): Promise<void> =>
  new Promise((resolve) => {
    signal.addEventListener('abort', () => resolve())
  })

let processes: Processes

beforeEach(() => {
  vi.useFakeTimers()
  processes = new Processes()
})

afterEach(() => {
  vi.useRealTimers()
})

const later = async (ms: number): Promise<string[]> => {
  await vi.advanceTimersByTimeAsync(ms)
  return processes.log.splice(0)
}

describe('a singleton', () => {
  it('stays where it is, and moves to the process that came last when that one leaves', async () => {
    processes.join('a')
    expect(await later(0)).toEqual(['a runs'])
    processes.join('b')
    processes.join('c')
    expect(await later(60_000)).toEqual([])
    processes.change('a', { isGone: true })
    expect(await later(0)).toEqual(['c runs'])
  })

  it('waits for the end of a run that should end, but not longer than 10 s', async () => {
    let end: () => void = () => undefined
    processes.join('a', () => new Promise<void>((resolve) => (end = resolve)))
    await later(0)
    processes.join('b', () => new Promise(() => undefined))
    processes.change('a', { isAble: false, isStaying: false })
    expect(await later(5_000)).toEqual([])
    end()
    expect(await later(0)).toEqual(['a ends', 'b runs'])
    processes.join('c')
    processes.change('b', { isStaying: false })
    expect(await later(9_999)).toEqual([])
    expect(await later(1)).toEqual(['c runs'])
  })

  it('finds its signal aborted at the first look after its process stood still', async () => {
    const looks: boolean[] = []
    let signal = new AbortController().signal
    processes.join('a', (given) => {
      signal = given
      return untilAborted(given)
    })
    await later(0)
    looks.push(signal.aborted)
    const [process] = processes['all']
    process.isStuck = true
    looks.push(signal.aborted)
    expect(looks).toEqual([false, true])
    expect(() => signal.throwIfAborted()).toThrow('aborted')
    expect(await later(0)).toEqual(['a ends'])
    process.isStuck = false
    expect(await later(2_000)).toEqual(['a runs'])
  })

  it('starts again after a pause that doubles when it throws', async () => {
    processes.join('a', () => {
      throw new Error('no')
    })
    const failed = (ms: number): string[] => ['a runs', 'a ends', `Error: no, again in ${ms}`]
    expect(await later(0)).toEqual(failed(1_000))
    expect(await later(1_000)).toEqual(failed(2_000))
    expect(await later(1_999)).toEqual([])
    expect(await later(1)).toEqual(failed(4_000))
    await later(60_000)
    expect(await later(30_000)).toEqual(failed(30_000))
  })

  it('is done when it returns, until another process takes over', async () => {
    processes.join('a', () => undefined)
    processes.join('b', () => undefined)
    expect(await later(60_000)).toEqual(['b runs', 'b ends'])
    processes.change('b', { isGone: true })
    expect(await later(60_000)).toEqual(['a runs', 'a ends'])
  })

  it('goes on at the process that came last, if it runs at two after a partition', async () => {
    processes.join('a')
    await later(0)
    processes.change('a', { isStaying: false })
    processes.join('b')
    expect(await later(9_999)).toEqual([])
    expect(await later(1)).toEqual(['b runs', 'a ends'])
    processes.change('a', { isStaying: true })
    expect(await later(60_000)).toEqual([])
  })

  it('ends when it is stopped, and is told to the others', async () => {
    const first = processes.join('a')
    processes.join('b')
    expect(await later(0)).toEqual(['b runs'])
    first.stop()
    await first.ended
    processes.change('b', { isGone: true })
    expect(await later(60_000)).toEqual([])
  })
})
