import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { Process } from '../../support/index.ts'
import { blockOf, projectOf } from './pages.ts'

const program = join(import.meta.dirname, 'fixtures/worker.mjs')

/** Sends SIGTERM once the worker is at work. `count` says how often it has reported a step. */
async function stopWorker(setup: object, args = [program]) {
  const child = new Process([process.execPath, ...args], { env: { SETUP: JSON.stringify(setup) } })
  await child.event({ step: 'ended' })
  const code = await child.stop()
  return { code, count: (name: string) => child.events.filter(({ step }) => step === name).length }
}

describe('a busy worker with retry loops, and timers that catch no errors', () => {
  it('finishes its jobs without shutdown code, and is refused no lock', async () => {
    const { code, count } = await stopWorker({ hasTimers: true })
    expect(code).toBe(143)
    expect(count('ended')).toBe(count('began'))
    expect(count('refused')).toBe(0)
  })

  it('finishes its jobs and an asynchronous afterLeave', async () => {
    const { code, count } = await stopWorker({ hasTimers: true, isPlanned: true })
    expect(code).toBe(0)
    expect(count('ended')).toBe(count('began'))
    expect(count('afterLeave')).toBe(1)
  })
})

it.each([
  ['ends the process', {}, [], 1],
  ["follows Node's flag", {}, ['--unhandled-rejections=warn'], 0],
  ['goes to a listener that was added after the signal', { listensLate: true }, [], 0],
])(
  "during a shutdown, the application's own unhandled rejection %s",
  async (_, setup, flags, expected) => {
    const { code } = await stopWorker({ ...setup, isPlanned: true, rejects: true }, [
      ...flags,
      program,
    ])
    expect(code).toBe(expected)
  },
)

it('under --unhandled-rejections=strict, a late call that nobody catches ends the process', async () => {
  const flag = '--unhandled-rejections=strict'
  const { code } = await stopWorker({ hasTimers: true, isPlanned: true }, [flag, program])
  expect(code).toBe(1)
})

it("the guide's queue worker finishes every job that it has taken", async () => {
  const queue = `import { setTimeout as sleep } from 'node:timers/promises'
    const step = (name) => console.log(JSON.stringify({ step: name }))
    let taken = 0
    export const queue = {
      async take() {
        step('taken')
        return { account: taken++ % 4, run: () => sleep(50).then(() => step('ended')) }
      },
      close: () => step('closed'),
    }`
  const folder = projectOf({
    'main.mjs': blockOf('guides/shutdown.md', 'queue.take'),
    'queue.js': queue,
  })
  const { code, count } = await stopWorker({}, [join(folder, 'main.mjs')])
  expect(code).toBe(0)
  expect(count('ended')).toBe(count('taken'))
  expect(count('closed')).toBe(1)
})
