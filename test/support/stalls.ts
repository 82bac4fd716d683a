import { mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeEach, onTestFinished, vi } from 'vitest'
import { globalClock, realTimers, systemClock } from '../../packages/memberlist/src/clock.ts'

/** The most that the clocks advance by themselves in one turn of the event loop. */
const TICK_MS = 5
/** A test sets a shorter idle timeout than this only if it wants the timeout to fire. */
const MIN_DEFAULT_IDLE_MS = 1_000
/** How often a process of a `StallGroup` shows that it runs, as in programs/ignore-stalls.mjs. */
const HEARTBEAT_MS = 20

/**
 * Hides stalls of this process from the tests of a file or a `describe`. It is for tests on real
 * sockets, which cannot run in virtual time. Time passes at about its real speed while the process
 * waits, but a stall counts as one tick. So a busy machine causes no timeout, failed probe or warning
 * about a blocked event loop. Worker threads and child processes keep the real clock.
 */
export function ignoreStalls(): void {
  beforeEach(() => {
    vi.useFakeTimers({
      toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'performance', 'Date'],
      shouldAdvanceTime: true,
      advanceTimeDelta: TICK_MS,
    })
    // As on the real clock, no two readings are equal. A round trip within one tick would take 0 ms.
    const ticked = performance.now.bind(performance)
    let readings = 0
    performance.now = () => ticked() + ++readings / 1_000_000
    // Members on real sockets use `systemClock`, which bypasses fake timers.
    const realClock = { ...systemClock }
    Object.assign(systemClock, globalClock)
    // Node's own timers measure how long a socket is idle, and they cannot be faked.
    const { setTimeout } = Socket.prototype
    Socket.prototype.setTimeout = function (this: Socket, ms: number, listener?: () => void) {
      return setTimeout.call(this, ms < MIN_DEFAULT_IDLE_MS ? ms : 60 * ms, listener)
    }
    // This runs after the test's own cleanup, which may still need timers.
    onTestFinished(() => {
      Socket.prototype.setTimeout = setTimeout
      Object.assign(systemClock, realClock)
      vi.useRealTimers()
    })
  })
}

/**
 * Hides stalls from the child processes of one test. Their clocks stand still while one of them or
 * the test's own process stalls. So no child takes a slow peer for a failed one.
 */
export class StallGroup {
  /** The flags with which Node.js joins the group. */
  readonly flags: readonly string[]
  private readonly folder = mkdtempSync(join(tmpdir(), 'hearsay-stalls-'))

  constructor() {
    const preload = new URL('programs/ignore-stalls.mjs', import.meta.url)
    preload.searchParams.set('folder', this.folder)
    this.flags = ['--import', preload.href]
    this.add(process.pid)
    const touch = (): void => {
      // `ignoreStalls` may have replaced `Date`.
      const seconds = vi.getRealSystemTime() / 1_000
      utimesSync(this.fileOf(process.pid), seconds, seconds)
    }
    const heartbeat = realTimers.setInterval(touch, HEARTBEAT_MS)
    onTestFinished(() => {
      realTimers.clearInterval(heartbeat)
      rmSync(this.folder, { recursive: true, maxRetries: 3 })
    })
  }

  add(pid: number): void {
    writeFileSync(this.fileOf(pid), '')
  }

  /** Lets the other clocks run while the test pauses this process on purpose. */
  remove(pid: number): void {
    rmSync(this.fileOf(pid))
  }

  private fileOf(pid: number): string {
    return join(this.folder, String(pid))
  }
}
