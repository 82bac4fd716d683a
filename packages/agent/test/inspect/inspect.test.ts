import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { run } from '../commands/run.ts'
import { fakeProcessIo } from '../fakes/fake-process-io.ts'

const capture = join(import.meta.dirname, '../../../memberlist/test/fixtures/capture.pcap')
const ping = '0082a44e6f6465a16ba55365714e6f01'
const inspectedPing = {
  channel: 'packet',
  layers: [],
  messages: [{ type: 'ping', SeqNo: 1, Node: 'k', SourceAddr: '', SourcePort: 0, SourceNode: '' }],
}

const lines = (text: string) =>
  text
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as object)

describe('hearsay inspect', () => {
  let directory = ''
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'hearsay-'))
  })
  afterEach(() => rmSync(directory, { recursive: true }))

  const fileOf = (content: string) => {
    const path = join(directory, 'input')
    writeFileSync(path, content)
    return path
  }

  test('decodes each hexadecimal argument, and prints one object per argument', async () => {
    const spaced = ping.replace(/(..)/g, '$1 ')
    const { exitCode, stdout } = await run(['inspect', ping, spaced, `0x${ping.toUpperCase()}`])
    expect(exitCode).toBe(0)
    expect(lines(stdout)).toEqual([inspectedPing, inspectedPing, inspectedPing])
  })

  test('reads hexadecimal or JSON lines from a file or stdin', async () => {
    const text = `${ping}\n\n{"hex": "${ping}", "more": "is ignored"}\n`
    const fromFile = await run(['inspect', fileOf(text)])
    const fromStdin = await run(['inspect'], fakeProcessIo({ stdin: text }))
    const asked = await run(['inspect', '-'], fakeProcessIo({ stdin: text }))
    for (const { exitCode, stdout } of [fromFile, fromStdin, asked]) {
      expect(exitCode).toBe(0)
      expect(lines(stdout)).toEqual([inspectedPing, inspectedPing])
    }
  })

  test('takes the channel from a JSON line if it has one, and otherwise from the flags', async () => {
    const stream = '0683a44a6f696ec2a54e6f64657300ac5573657253746174654c656e00'
    const text = `{"hex": "${stream}", "channel": "stream-request"}\n${ping}\n`
    const { stdout } = await run(['inspect', fileOf(text)])
    expect(lines(stdout)).toMatchObject([
      { channel: 'stream-request', messages: [{ type: 'pushPull', Join: false, Nodes: [] }] },
      { channel: 'packet' },
    ])
    const flagged = await run(['inspect', '--channel', 'stream-reply', stream])
    expect(lines(flagged.stdout)).toMatchObject([{ channel: 'stream-reply' }])
  })

  test('treats null and empty fields in a JSON line as absent', async () => {
    const texts = [
      { hex: ping, channel: null, key: null, label: null },
      { hex: ping, key: '', label: '' },
      { hex: ping, key: [] },
    ].map((line) => JSON.stringify(line))
    const { exitCode, stdout } = await run(['inspect', fileOf(texts.join('\n'))])
    expect(exitCode).toBe(0)
    expect(lines(stdout)).toEqual([inspectedPing, inspectedPing, inspectedPing])
  })

  test('reads a pcap file, and shows the time and addresses of each input', async () => {
    const { exitCode, stdout } = await run(['inspect', capture])
    expect(exitCode).toBe(0)
    const inputs = lines(stdout)
    expect(inputs.length).toBeGreaterThan(20)
    expect(inputs[0]).toMatchObject({
      channel: 'stream-request',
      messages: [{ type: 'pushPull', Join: true }],
      source: expect.stringMatching(/^127\.0\.0\.1:\d+$/) as string,
      time: expect.stringMatching(/^2026-/) as string,
    })
    const port = await run(['inspect', '--only-port', '9', capture])
    expect(port.stdout).toBe('')
  })

  test('prints all inputs and then exits with 1 if one could not be decoded', async () => {
    const { exitCode, stdout } = await run(['inspect', ping.slice(0, 12), ping])
    expect(exitCode).toBe(1)
    expect(lines(stdout)).toEqual([
      {
        channel: 'packet',
        layers: [],
        messages: [{ type: 'error', reason: 'truncated', offset: 3 }],
      },
      inspectedPing,
    ])
  })

  test('prints readable lines on a terminal', async () => {
    const io = fakeProcessIo({
      terminal: { columns: 80, rows: 24 },
      environment: { NO_COLOR: '1' },
    })
    const { stdout } = await run(['inspect', ping, 'ff'], io)
    expect(stdout).toBe(
      [
        '1  packet, 16 bytes',
        '   ping  SeqNo=1 Node="k" SourceAddr="" SourcePort=0 SourceNode=""',
        '2  packet, 1 bytes',
        '   error  unknown-type at byte 0',
        '',
      ].join('\n'),
    )
  })

  test('prints one JSON array with -o json', async () => {
    const { stdout } = await run(['inspect', ping, '-o', 'json'])
    expect(JSON.parse(stdout)).toEqual([inspectedPing])
  })

  test.each<[string[], string | undefined, string]>([
    [['no such thing'], undefined, '"no such thing" is neither hexadecimal digits'],
    [['abc'], undefined, '"abc" is neither hexadecimal digits'],
    [[], undefined, 'There is no input'],
    [['-'], 'zz', 'stdin, line 1 is not hexadecimal'],
    [['-'], '\n{"hex": 5}', 'stdin, line 2 is not valid: hex:'],
    [['-'], '{"hex": "00", "channel": "x"}', 'channel:'],
    [['-'], '{"hex": "00", "key": "AAAA"}', 'key is a key of 3 bytes; expected 16, 24 or 32'],
    [['-'], '{', 'stdin, line 1 is not JSON'],
    [['--channel', 'udp', ping], undefined, '--channel is "udp"; expected one of packet'],
  ])(
    'fails when it is given the arguments %j and the input %j on stdin',
    async (words, stdin, message) => {
      const io = fakeProcessIo(stdin === undefined ? {} : { stdin })
      const { exitCode, failure } = await run(['inspect', ...words], io)
      expect(exitCode).toBe(2)
      expect(failure?.message).toContain(message)
    },
  )
})
