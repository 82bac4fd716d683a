import { Socket } from 'node:net'
import { beforeEach, onTestFinished, vi } from 'vitest'
import { globalClock, systemClock } from '../../packages/memberlist/src/clock.ts'

/** The most that the clocks advance by themselves in one turn of the event loop. */
const TICK_MS = 5
/** A test sets a shorter idle timeout than this only if it wants the timeout to fire. */
const MIN_DEFAULT_IDLE_MS = 1_000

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
