import { afterEach, describe, expect, it, vi } from 'vitest'
import { globalClock } from '../../src/clock.ts'
import { UserStreams } from '../../src/shell/streams/user-streams.ts'

const TIMEOUT_MS = 10_000
const STEP_MS = 50

afterEach(() => vi.useRealTimers())

/**
 * A line that its streams share equally. It saves up to 4 kB while idle, as a traffic shaper does.
 * As in Go, the receiver closes a stream that it has not read within the timeout.
 */
function line(kbit, delayMs = 100) {
  vi.useFakeTimers()
  const prepared = { nameBytes: Uint8Array.of(97), settings: { tcpTimeoutMs: TIMEOUT_MS } }
  const streams = new UserStreams({ clock: globalClock, prepared })
  const open = new Set()
  let credit = 4_000
  setInterval(() => {
    credit = Math.min(credit, 4_000) + (state.kbit / 8) * STEP_MS
    const share = credit / open.size
    for (const each of open) {
      credit -= Math.min(share, each.left)
      each.left -= share
      if (each.left <= 0) setTimeout(() => each.resolve(), state.delayMs)
      else if (Date.now() >= each.closesAt) each.reject(new Error('Too slow'))
      else continue
      open.delete(each)
    }
  }, STEP_MS)
  const attempt = ({ length }, timer, connected) =>
    new Promise((resolve, reject) => {
      connected({ deadline: () => undefined })
      timer.writing()
      open.add({ left: length + 300, closesAt: Date.now() + TIMEOUT_MS, resolve, reject })
    }).then(timer.confirmed)
  /** Sends all messages at once, and returns how long each took. */
  const burst = async (sizes) => {
    const startedAt = Date.now()
    const send = (bytes) =>
      streams.send({ host: '10.0.0.2', port: 1 }, new Uint8Array(bytes), attempt)
    let outcomes: PromiseSettledResult<number>[] | undefined
    void Promise.allSettled(
      sizes.map((bytes) => send(bytes).then(() => Date.now() - startedAt)),
    ).then((all) => (outcomes = all))
    while (outcomes === undefined) {
      await new Promise((resolve) => process.nextTick(resolve))
      vi.advanceTimersToNextTimer()
    }
    return outcomes.map(({ value }) => value ?? Number.POSITIVE_INFINITY)
  }
  const state = {
    kbit,
    delayMs,
    burst,
    durationOf: async (sizes) => Math.max(...(await burst(sizes))),
  }
  return state
}

const times = (count, bytes) => new Array(count).fill(bytes)

describe('a burst of sendReliable messages on a line with a limited rate', () => {
  it.each([
    ['large messages', 2_000, times(12, 400_000)],
    ['messages that each need most of the timeout', 64, times(4, 70_000)],
    ['medium messages', 64, times(20, 10_000)],
    ['small messages between large ones', 256, times(8, [100, 100_000, 100, 2_000]).flat()],
  ])('delivers %s at nearly the full %i kbit/s', async (_what, kbit, sizes) => {
    const idealMs = (8 * sizes.reduce((sum, each) => sum + each)) / kbit
    expect(await line(kbit).durationOf(sizes)).toBeLessThan(1.15 * idealMs)
  })

  it('does not take many quick small messages for a fast line', async () => {
    const { durationOf } = line(64, 0)
    for (let count = 0; count < 50; count++) await durationOf([100])
    expect(await durationOf(times(12, 20_000))).toBeLessThan(35_000)
  })

  it('lets a small message pass a large one', async () => {
    const [, smallMs] = await line(64).burst([60_000, 100])
    expect(smallMs).toBeLessThan(500)
  })

  it('sends a first burst to a distant peer in two rounds', async () => {
    expect(new Set(await line(100_000, 250).burst(times(12, 30_000))).size).toBe(2)
  })

  it('sends a later burst to a distant peer all at once', async () => {
    const { durationOf } = line(100_000, 300)
    await durationOf(times(12, 30_000))
    expect(await durationOf(times(12, 30_000))).toBeLessThan(500)
  })

  it('delivers the next burst after the line has become slow', async () => {
    const changing = line(100_000)
    await changing.burst(times(30, 30_000))
    changing.kbit = 64
    await changing.burst(times(12, 30_000))
    expect(await changing.durationOf(times(12, 30_000))).toBeLessThan(55_000)
  })

  it('delivers a large message while many small ones compete for the line', async () => {
    const sizes = times(100, 10_000).with(20, 300_000)
    expect(await line(500).burst(sizes)).not.toContain(Number.POSITIVE_INFINITY)
  })

  it('loses no message if a congested line slows down to a fifth', async () => {
    const changing = line(800)
    setTimeout(() => (changing.kbit = 160), 15_000)
    expect(await changing.burst(times(70, 30_000))).not.toContain(Number.POSITIVE_INFINITY)
  })

  it('returns to full speed after a busy peer has once been late', async () => {
    const changing = line(100_000, 4_000)
    await changing.burst([30_000])
    changing.delayMs = 1_500
    vi.advanceTimersByTime(30_000)
    expect(await changing.durationOf(times(48, 30_000))).toBeLessThan(12_000)
  })

  it('sends a large burst all at once after a small message has been confirmed', async () => {
    const { durationOf } = line(100_000, 300)
    await durationOf(times(24, 30_000))
    await durationOf([100])
    expect(await durationOf(times(12, 30_000))).toBeLessThan(500)
  })

  it('loses no message if the line has become slow during light traffic', async () => {
    const changing = line(100_000)
    await changing.burst(times(30, 30_000))
    changing.kbit = 64
    for (let count = 0; count < 10; count++) await changing.burst([100])
    expect(await changing.burst(times(6, 30_000))).not.toContain(Number.POSITIVE_INFINITY)
  })

  it('reaches twelve streams although the peer is busy in steps of 2.5 s', async () => {
    const tookMs = await line(100_000, 2_500).burst(times(120, 30_000))
    expect(tookMs.filter((each) => each === tookMs[100])).toHaveLength(12)
  })
})
