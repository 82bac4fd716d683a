import { IncomingMessage, ServerResponse } from 'node:http'
import { Socket } from 'node:net'
import { expect, it, onTestFinished, vi } from 'vitest'
import { Abandoned } from '../src/runtime/servers/abandoned.ts'

it.each([
  ['has not answered', 20_000, () => undefined],
  ['begins a response', 20_000, (response) => response.writeHead(200)],
  ['sets its answer as Koa 2 does', 4_000, (response) => (response.statusMessage = 'OK')],
  ['ends the response', 3_000, (response) => response.end()],
])('a handler that %s 3 s after its client has gone counts for %i ms', async (_, ms, act) => {
  const now = vi.spyOn(performance, 'now').mockReturnValue(0)
  onTestFinished(() => now.mockRestore())
  const abandoned = Object.assign(new Abandoned(), { limitMs: 20_000 })
  const response = new ServerResponse(new IncomingMessage(new Socket()))
  abandoned.add('GET /', response, true)
  now.mockReturnValue(3_000)
  expect(abandoned.names).toEqual(['GET /'])
  await act(response)
  now.mockReturnValue(Math.max(3_000, ms - 1))
  expect(abandoned.names).toHaveLength(ms > 3_000 ? 1 : 0)
  now.mockReturnValue(ms)
  expect(abandoned.names).toEqual([])
})
