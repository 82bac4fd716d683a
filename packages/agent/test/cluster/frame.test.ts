import { describe, expect, test } from 'vitest'
import type { ChildAgent, Exit, Ready } from '../../src/cli/demo/child-agent.ts'
import { type FrameInput, frameLines } from '../../src/cli/demo/frame.ts'
import type { MemberJson } from '../../src/contract/schemas.ts'
import { memberJson } from '../../src/daemon/events/member-json.ts'
import { plain } from '../../src/output/color.ts'
import { textWidth } from '../../src/output/printable.ts'
import { Screen } from '../../src/output/screen.ts'
import { memberOf } from '../fakes/fake-memberlist.ts'
import { FakeSink } from '../fakes/fake-process-io.ts'

const since = Date.UTC(2026, 0, 2, 3, 4, 5)

function member(number: number, state: MemberJson['state'] = 'alive'): MemberJson {
  return memberJson(memberOf(`node-${number}`, { port: 7_945 + number, state, since }))
}

function child(number: number, view: readonly MemberJson[], exit?: Exit): ChildAgent {
  const own = member(number)
  const gossip = `127.0.0.1:${own.port}`
  const http = `127.0.0.1:${4_000 + number}`
  const ready: Ready = { time: '', event: 'ready', name: own.name, gossip, http, member: own }
  return {
    name: own.name,
    pid: 1_000 + number,
    view: new Map(view.map((each) => [each.name, each])),
    ready,
    exit,
    exitedAt: exit === undefined ? Number.POSITIVE_INFINITY : since + 1_000,
    isRunning: exit === undefined,
  } as ChildAgent
}

function input(children: readonly ChildAgent[], more: Partial<FrameInput> = {}): FrameInput {
  return {
    children,
    reporter: children.find(({ isRunning }) => isRunning),
    latest: [],
    shared: [],
    now: since + 12_000,
    program: 'npx hearsay',
    flags: ['--profile', 'local'],
    isStopping: false,
    platform: 'linux',
    ...more,
  }
}

const all = [member(1), member(2), member(3)]
const size = { columns: 80, rows: 24 }

describe('The live view of hearsay cluster', () => {
  test('shows the members and the suggested commands', () => {
    const children = [child(1, all), child(2, all), child(3, all)]
    expect(frameLines(input(children), size, plain)).toEqual([
      ' NAME    STATE    FOR   GOSSIP          HTTP   PROCESS  HEARD BY',
      ' node-1  ● alive  12 s  127.0.0.1:7946  :4001  1001     2 of 2',
      ' node-2  ● alive  12 s  127.0.0.1:7947  :4002  1002     2 of 2',
      ' node-3  ● alive  12 s  127.0.0.1:7948  :4003  1003     2 of 2',
      ' ',
      ' Kill one   kill -9 1003',
      ' Add one    npx hearsay agent --profile local --join 127.0.0.1:7946',
      ' Dashboard  http://127.0.0.1:4001/',
      ` Publish    curl http://127.0.0.1:4003/v1/topics/demo -d '"hi"'`,
      " Write      curl 'http://127.0.0.1:4001/add?key=foo&val=bar'",
      " Read       curl 'http://127.0.0.1:4003/get?key=foo'",
      ' Stop all   Ctrl-C',
    ])
  })

  test('suggests Windows commands on Windows', () => {
    const text = frameLines(input([child(1, all)], { platform: 'win32' }), size, plain).join('\n')
    expect(text).toContain('taskkill /F /PID 1001')
    expect(text).toContain('curl.exe "http://127.0.0.1:4001/add?key=foo&val=bar"')
    expect(text).not.toContain("'")
  })

  test('shows a killed agent, and how many agents still hear it', () => {
    const failed = [member(1), member(2, 'failed'), member(3)]
    const suspected = [member(1), member(2, 'suspect'), member(3)]
    const killed = child(2, all, { code: null, signal: 'SIGKILL' })
    const lines = frameLines(input([child(1, failed), killed, child(3, suspected)]), size, plain)
    expect(lines[2]).toBe(' node-2  ✗ failed  12 s  127.0.0.1:7947  :4002  killed SIGKILL  0 of 2')
  })

  test.each([
    ['linux', '\\'],
    ['win32', '`'],
  ] as const)('shows the whole command that restarts a killed agent on %s', (platform, end) => {
    const killed = child(2, all, { code: null, signal: 'SIGKILL' })
    const lines = frameLines(input([child(1, all), killed], { platform }), size, plain)
    expect(lines.slice(5, 7)).toEqual([
      ` Restart    npx hearsay agent --profile local --name node-2 ${end}`,
      '            --bind 127.0.0.1:7947 --http 127.0.0.1:4002 --join 127.0.0.1:7946',
    ])
  })

  test('no longer shows an agent as killed once the user has restarted it', () => {
    const back = { ...member(2), since: new Date(since + 5_000).toISOString() }
    const killed = child(2, all, { code: null, signal: 'SIGKILL' })
    const lines = frameLines(input([child(1, [member(1), back]), killed]), size, plain)
    expect(lines[2]).toContain('not ours')
    expect(lines.join()).not.toContain('Restart')
  })

  test('shows the cluster as the second agent sees it once the first agent has exited', () => {
    const dead = [member(1, 'failed'), member(2)]
    const gone = child(1, [member(1), member(2)], { code: 1, signal: null })
    const lines = frameLines(input([gone, child(2, dead)]), size, plain)
    expect(lines[1]).toContain('✗ failed')
    expect(lines[1]).toContain('ended, code 1')
    expect(lines.join('\n')).toContain('--join 127.0.0.1:7947')
  })

  test('shows members that were started outside the demo', () => {
    const lines = frameLines(input([child(1, [member(1), member(9)])]), size, plain)
    expect(lines[2]).toBe(' node-9  ● alive  12 s  127.0.0.1:7954         not ours  1 of 1')
  })

  test('says that the agents are starting until the first one is ready', () => {
    const starting = { ...child(1, []), ready: undefined } as ChildAgent
    const lines = frameLines(input([starting]), size, plain)
    expect(lines.at(-1)).toBe(' Starting the agents …')
  })

  test('says that no agent is running once all agents have exited', () => {
    const lines = frameLines(input([child(1, all, { code: 1, signal: null })]), size, plain)
    expect(lines.at(-1)).toBe(' No agent runs.')
  })

  test.each([
    [80, 24],
    [40, 24],
    [120, 12],
    [60, 10],
  ])('fits into %d columns and %d rows, even with 64 agents', (columns, rows) => {
    const many = Array.from({ length: 64 }, (_, index) => member(index + 1))
    const children = many.map((_, index) => child(index + 1, many))
    const latest = Array.from({ length: 20 }, () => 'x'.repeat(200))
    const lines = frameLines(input(children, { latest }), { columns, rows }, plain)
    expect(lines.length).toBeLessThan(rows)
    for (const line of lines) expect(textWidth(line)).toBeLessThan(columns)
    expect(lines.join('\n')).toMatch(/… and \d+ more/)
  })

  test('shows which agent wrote each demo key, and how soon the other agents could read it', () => {
    const shared = {
      key: 'fruit/apple',
      value: 'red',
      writtenOn: 'node-1',
      readOn: [
        { name: 'node-2', afterMs: 2.2 },
        { name: 'node-3', afterMs: 11 },
      ],
    }
    const latest = Array.from({ length: 20 }, (_, index) => `event ${index}`)
    const wide = { columns: 100, rows: 24 }
    const lines = frameLines(input([child(1, all)], { shared: [shared], latest }), wide, plain)
    expect(lines).toContain(
      ' fruit/apple = red by node-1, read by node-2 after 3 ms, node-3 after 11 ms',
    )
    expect(lines.at(-1)).toBe(' event 19')
    expect(lines.length).toBeLessThan(size.rows)
  })

  test('fills the remaining rows of the terminal with the latest events', () => {
    const latest = Array.from({ length: 20 }, (_, index) => `event ${index}`)
    const lines = frameLines(input([child(1, all)], { latest }), size, plain)
    expect(lines.slice(-6)).toEqual([14, 15, 16, 17, 18, 19].map((index) => ` event ${index}`))
  })
})

describe('The terminal screen of hearsay cluster', () => {
  test('redraws each frame in place with a single write, without clearing first', () => {
    const sink = new FakeSink({ columns: 80, rows: 24 })
    const screen = new Screen(sink)
    const writes: string[] = []
    sink.write = (text) => writes.push(String(text)) > 0
    screen.draw(['a', 'b'])
    screen.draw(['a', 'c', 'd'])
    screen.draw(['e'])
    expect(writes).toHaveLength(3)
    expect(writes[0]).toBe('\u001b[?2026h\ra\u001b[K\nb\u001b[K\n\u001b[J\u001b[?2026l')
    expect(writes[1]).toContain('\u001b[2Aa\u001b[K\nc')
    expect(writes[2]).toContain('\u001b[3Ae\u001b[K\n\u001b[J')
  })

  test('moves up by all rows of a line that the terminal has wrapped', () => {
    const sink = new FakeSink({ columns: 10, rows: 24 })
    const screen = new Screen(sink)
    screen.draw(['x'.repeat(21), `\u001b[31m${'x'.repeat(10)}\u001b[39m`, ''])
    screen.draw(['next'])
    expect(sink.text).toContain('\u001b[5Anext')
  })

  test('omits the lines that would make the terminal scroll', () => {
    const sink = new FakeSink({ columns: 10, rows: 3 })
    new Screen(sink).draw(['first', 'second', 'third'])
    expect(sink.text).toContain('second')
    expect(sink.text).not.toContain('third')
  })

  test('is cleared after a resize, because lines may have wrapped', () => {
    const sink = new FakeSink({ columns: 80, rows: 24 })
    const screen = new Screen(sink)
    screen.draw(['a'])
    sink.happen('resize')
    screen.draw(['a'])
    expect(sink.text).toContain('\u001b[2J\u001b[H')
  })

  test('assumes 80 columns and 24 rows if the terminal reports no size', () => {
    const sink = new FakeSink({ columns: 0, rows: 0 })
    expect(new Screen(sink).size).toEqual({ columns: 80, rows: 24 })
  })

  test('shows the cursor again when it is closed', () => {
    const sink = new FakeSink({ columns: 80, rows: 24 })
    new Screen(sink).close()
    expect(sink.text).toBe('\u001b[?25l\u001b[?25h')
  })
})
