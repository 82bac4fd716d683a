import { once } from 'node:events'
import { createServer } from 'node:net'
import { expect, onTestFinished, test, vi } from 'vitest'
import { ignoreStalls } from '../../../../test/support/stalls.ts'
import { PortProbe } from '../../src/daemon/diagnosis/port-probe.ts'

ignoreStalls()

test('A port that refused is not reported as refusing once a misconfigured member runs there, nor as misconfigured once that is repaired', async () => {
  const host = '127.0.0.1'
  const server = createServer()
  await once(server.listen(0, host), 'listening')
  const target = { name: 'b', host, port: server.address().port }
  await once(server.close(), 'close')
  const results = ['other-label', 'other-key', 'lacks-key', 'answers']
  using probe = new PortProbe(async () => results.shift())
  const now = vi.spyOn(performance, 'now')
  onTestFinished(() => now.mockRestore())
  const resultAt = async (ms) => {
    now.mockReturnValue(ms)
    return (await probe.probe([target])).get('b')
  }
  expect(await resultAt(0)).toBe('refused')

  await once(server.listen(target.port, host), 'listening')
  onTestFinished(() => void server.close())
  expect(await resultAt(20_000)).toBe('other-label')

  expect(await resultAt(40_000)).toBe('other-key')
  expect(await resultAt(60_000)).toBe('lacks-key')
  expect(await resultAt(80_000)).toBe('answers')
})
