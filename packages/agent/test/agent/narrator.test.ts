import { describe, expect, test } from 'vitest'
import { Narrator } from '../../src/daemon/events/narrator.ts'
import { createLog } from '../../src/daemon/logging/log.ts'
import { plain } from '../../src/output/color.ts'
import { FakeSink } from '../fakes/fake-process-io.ts'

function narrated(logsEvents: boolean, reached: number): string {
  const sink = new FakeSink()
  const log = createLog(sink, { logLevel: 'info', logFormat: 'text' }, plain)
  const errors = reached > 0 ? [] : [{ address: 'a', code: 'ERR_X', detail: 'Nobody is there.' }]
  new Narrator(log, logsEvents).joined({ addresses: ['a'], reached, errors }, true)
  return sink.text
}

describe('The log message about a join', () => {
  test('is omitted for a successful join if events are already printed on the same terminal', () => {
    expect(narrated(true, 1)).toContain('1 of 1 addresses could be joined.')
    expect(narrated(false, 1)).toBe('')
  })

  test('gives the reason for a failed join, whether or not events are logged', () => {
    for (const logsEvents of [true, false]) {
      expect(narrated(logsEvents, 0)).toContain('Joining a failed: Nobody is there.')
      expect(narrated(logsEvents, 0)).toContain('The agent keeps trying in the background.')
    }
  })
})
