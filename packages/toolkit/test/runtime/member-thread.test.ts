import { EventEmitter } from 'node:events'
import { syncBuiltinESMExports } from 'node:module'
import threads from 'node:worker_threads'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { onWorker } from '../../src/runtime/member/member-thread.ts'

const workers = []
class SilentWorker extends EventEmitter {
  threadId = -1
  terminate = () => new Promise(() => undefined)
  unref() {
    workers.push(this)
  }
}

function useWorker(Worker) {
  threads.Worker = Worker
  syncBuiltinESMExports()
}

beforeEach(() => {
  const { Worker } = threads
  useWorker(SilentWorker)
  return () => useWorker(Worker)
})
afterEach(() => vi.useRealTimers())

function start() {
  vi.useFakeTimers()
  const heard = []
  onWorker(({ type }) => heard.push(type))
  return heard
}

it('the gossip worker thread is not reported as failed just because the main thread was blocked', () => {
  const heard = start()
  // After a block of any length, an overdue timer fires once, before messages are read.
  vi.runOnlyPendingTimers()
  workers.at(-1).emit('message', { type: 'opened' })
  vi.runAllTimers()
  expect(heard).toEqual(['opened'])
})

it('a gossip worker thread that sends nothing for 30 s is reported as failed, and only once', () => {
  const heard = start()
  vi.advanceTimersByTime(60_000)
  expect(heard).toEqual(['not-opened'])
})

it('a gossip worker thread that ends without an error is reported as failed', () => {
  const heard = start()
  workers.at(-1).emit('message', { type: 'opened' })
  workers.at(-1).emit('exit', 0)
  expect(heard).toEqual(['opened', 'not-opened'])
})

it('stopping the gossip worker thread resolves although the thread hangs, and reports no failure', {
  tags: 'slow',
}, async () => {
  const heard = []
  await onWorker(({ type }) => heard.push(type)).stop()
  workers.at(-1).emit('exit', 1)
  expect(heard).toEqual([])
})
