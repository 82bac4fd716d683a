import { createHook } from 'node:async_hooks'
import { expect, it, onTestFinished } from 'vitest'
import { KeepAlive } from '../../src/node/lifecycle/keep-alive.ts'
import { onWorker } from '../../src/runtime/member/member-thread.ts'
import { nodeRuntime } from '../../src/runtime/node-runtime.ts'

/** Watches only the runtime's own timers, since those of the test runner come and go. */
function open(isAlone = false) {
  const timers: NodeJS.Timeout[] = []
  const hook = createHook({
    init: (_id, type, _trigger, resource) => {
      if (type === 'Timeout') timers.push(resource as NodeJS.Timeout)
    },
  }).enable()
  const keepAlive = new KeepAlive(nodeRuntime(onWorker).setActivity, isAlone)
  hook.disable()
  onTestFinished(() => keepAlive.end())
  return { keepAlive, isKept: () => timers.some((timer) => timer.hasRef()) }
}

it('running work keeps a process alive after it is asked to stop, but subscriptions do not', async () => {
  const { keepAlive, isKept } = open()
  keepAlive.hold()
  expect(isKept()).toBe(true)
  const { promise, resolve: finish } = Promise.withResolvers<void>()
  const work = keepAlive.during(promise)
  keepAlive.ending()
  expect(isKept()).toBe(true)
  finish()
  await work
  expect(isKept()).toBe(false)
  keepAlive.hold()
  expect(isKept()).toBe(false)
})

it('in a process without peer discovery, subscriptions keep the event loop alive only after a peer has appeared', () => {
  const { keepAlive, isKept } = open(true)
  keepAlive.hold()
  expect(isKept()).toBe(false)
  keepAlive.met()
  expect(isKept()).toBe(true)
})

it('a process is kept alive until its last subscription is released', () => {
  const { keepAlive, isKept } = open()
  keepAlive.hold()
  keepAlive.hold()
  keepAlive.release()
  expect(isKept()).toBe(true)
  keepAlive.release()
  expect(isKept()).toBe(false)
})
