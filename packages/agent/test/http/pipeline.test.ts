import { once } from 'node:events'
import { PassThrough } from 'node:stream'
import { expect, test, vi } from 'vitest'
import { Pipeline } from '../../src/daemon/http/server/pipeline.ts'

test.for([
  [64, 64],
  [65, 0],
])('A closed connection with %i queued requests starts %i of them', async ([queued, started]) => {
  const socket = new PassThrough()
  const pipeline = new Pipeline(socket, { run: (work) => work() })
  const start = vi.fn(() => pipeline.next())
  pipeline.add(() => undefined)
  for (let count = 0; count < queued; count++) pipeline.add(start)
  await once(socket.destroy(), 'close')
  pipeline.next()
  expect(start).toHaveBeenCalledTimes(started)
})
