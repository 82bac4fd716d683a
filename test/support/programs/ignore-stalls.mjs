// Stops `setTimeout` and `performance.now` in this process while any process of its test stalls.
// `StallGroup` in ../stalls.ts preloads this module, and names a folder with a file for each process.
import { readdirSync, statSync, utimesSync, writeFileSync } from 'node:fs'
import { Socket } from 'node:net'
import { join } from 'node:path'
import timers from 'node:timers'

const TICK_MS = 20
/** A process has stalled if it has not touched its file for this long. */
const STALLED_MS = 2 * TICK_MS

const folder = new URL(import.meta.url).searchParams.get('folder')
const ownFile = join(folder, String(process.pid))
const real = { ...timers, now: performance.now.bind(performance) }

let tickedAt = real.now()
let countedMs = tickedAt
/** The most that the clock may advance before the next tick. */
let allowedMs = STALLED_MS

function readingAt(realMs) {
  const passedMs = realMs - tickedAt
  // As on the real clock, no two readings are equal.
  return countedMs + Math.min(passedMs, allowedMs + passedMs / 1_000)
}

function hasStalled(pid) {
  try {
    process.kill(Number(pid), 0)
    return Date.now() - statSync(join(folder, pid)).mtimeMs > STALLED_MS
  } catch {
    // The process has ended, or the test has paused it on purpose.
    return false
  }
}

function tick() {
  const realMs = real.now()
  countedMs = readingAt(realMs)
  tickedAt = realMs
  allowedMs = STALLED_MS
  try {
    utimesSync(ownFile, new Date(), new Date())
    if (readdirSync(folder).some(hasStalled)) allowedMs = 0
  } catch {
    // The test has removed this process from the group, or has ended.
  }
}

/** A real timer that waits again if the clock has stood still meanwhile. */
class Timeout {
  #task
  #delayMs
  #timer
  #isClosed = false

  constructor(task, delayMs) {
    this.#task = task
    this.#delayMs = delayMs
    this.refresh()
  }

  refresh() {
    if (!this.#isClosed) this.#wait(performance.now() + this.#delayMs, this.#delayMs)
    return this
  }

  ref() {
    this.#timer.ref()
    return this
  }

  unref() {
    this.#timer.unref()
    return this
  }

  close() {
    this.#isClosed = true
    real.clearTimeout(this.#timer)
  }

  #wait(dueAt, waitMs) {
    const keepsAlive = this.#timer?.hasRef() ?? true
    real.clearTimeout(this.#timer)
    this.#timer = real.setTimeout(() => {
      const leftMs = dueAt - performance.now()
      if (leftMs < 1) this.#task()
      else this.#wait(dueAt, leftMs)
    }, waitMs)
    if (!keepsAlive) this.unref()
  }
}

writeFileSync(ownFile, '')
setInterval(tick, TICK_MS).unref()
// A program emits this event before a stall that its own clock should show.
process.on('deliberateStall', () => {
  allowedMs = Number.POSITIVE_INFINITY
})

performance.now = () => readingAt(real.now())
for (const owner of [globalThis, timers]) {
  owner.setTimeout = (task, delayMs, ...args) => new Timeout(() => task(...args), delayMs ?? 0)
  owner.clearTimeout = (timer) =>
    timer instanceof Timeout ? timer.close() : real.clearTimeout(timer)
}
// Node's own timers measure how long a socket is idle, and they cannot be stopped.
const setIdleTimeout = Socket.prototype.setTimeout
Socket.prototype.setTimeout = function (ms, listener) {
  return setIdleTimeout.call(this, ms < 1_000 ? ms : Math.max(ms, 60_000), listener)
}
