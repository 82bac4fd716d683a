import { EventEmitter } from 'node:events'
import { afterAll, afterEach, expect, it, vi } from 'vitest'

const workers = []
vi.doMock('node:worker_threads', () => ({
  Worker: class extends EventEmitter {
    unref() {
      workers.push(this)
    }
  },
}))
// The query loads a copy, because test files share their modules.
const { onWorker } = await import('../src/runtime/member/member-thread.ts?mocked')
afterAll(() => vi.doUnmock('node:worker_threads'))
afterEach(() => vi.useRealTimers())

function start() {
  vi.useFakeTimers()
  const heard = []
  onWorker(({ type }) => heard.push(type))
  return heard
}

it('a worker is not taken for broken because the main thread was blocked', () => {
  const heard = start()
  // After a block of any length, an overdue timer fires once, before messages are read.
  vi.runOnlyPendingTimers()
  workers.at(-1).emit('message', { type: 'opened' })
  vi.runAllTimers()
  expect(heard).toEqual(['opened'])
})

it('a worker that stays silent for 30 s is reported once', () => {
  const heard = start()
  vi.advanceTimersByTime(60_000)
  expect(heard).toEqual(['not-opened'])
})
