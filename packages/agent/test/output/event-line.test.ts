import { describe, expect, test } from 'vitest'
import { eventLine } from '../../src/contract/event-line.ts'
import type { AgentEvent } from '../../src/contract/schemas.ts'
import { memberJson } from '../../src/daemon/events/member-json.ts'
import { plain } from '../../src/output/color.ts'
import { memberOf } from '../fakes/fake-memberlist.ts'

const time = '2026-01-02T03:04:05.678Z'
const member = memberJson(memberOf('b'))
const spread = { version: 'v1', key: 'k', startedAt: time, expected: 2 }

describe('eventLine', () => {
  test.each<[AgentEvent, string]>([
    [
      { time, event: 'fail', member, from: 'c' },
      '03:04:05.678  fail      b (127.0.0.1:7946), says c',
    ],
    [
      { time, event: 'joined', addresses: ['agents'], reached: 2, errors: [] },
      '03:04:05.678  joined    2 of 2 addresses could be joined',
    ],
    [
      {
        time,
        event: 'joined',
        addresses: ['agents'],
        reached: 2,
        errors: [{ address: 'agents', code: 'ERR_UNREACHABLE', detail: 'Nobody listens.' }],
      },
      '03:04:05.678  joined    2 of 3 addresses could be joined',
    ],
    [
      { time, event: 'joined', addresses: ['agents'], reached: 0, errors: [] },
      '03:04:05.678  joined    no other member was found at agents yet',
    ],
    [
      { time, event: 'spread', ...spread, members: [{ name: 'b', afterMs: 1 }], missing: ['c'] },
      '03:04:05.678  spread    k: confirmed by 1 of 2 other members (version v1)',
    ],
    [
      { time, event: 'kv-full', bytes: 100, maxBytes: 100 },
      '03:04:05.678  kv-full   the key/value store holds 100 bytes of at most 100; writes are refused',
    ],
  ])('formats the event %j as a readable line', (event, line) => {
    expect(eventLine(event, plain)).toBe(line)
  })
})
