import { mkdirSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { clusterSettings } from 'hearsay/internal'
import { afterAll, describe, expect, it, vi } from 'vitest'
import { present } from '../../src/cli/sim/present.ts'
import { Output } from '../../src/output/output.ts'
import { fakeProcessIo } from '../fakes/fake-process-io.ts'
import { listening } from './listening.ts'
import { run } from './run.ts'

const KEY = Buffer.alloc(32, 7).toString('base64')
const DEEP = '['.repeat(50_000) + ']'.repeat(50_000)
const folder = mkdtempSync(join(tmpdir(), 'hearsay-inputs-'))
afterAll(() => rmSync(folder, { recursive: true }))

function write(name: string, content: string | Buffer) {
  const path = join(folder, name)
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, content)
  return path
}

write('package.json', '{"name":"parent"}')
const appWith = (content: string | Buffer, options = {}) =>
  clusterSettings(options, {}, dirname(write('web/package.json', content))).app
const check = (environment: Record<string, string>) =>
  run(['agent', '--check'], fakeProcessIo({ environment }))

describe.each(['utf8', 'utf16le'] as const)(
  'Input that is encoded as %s and starts with a byte order mark',
  (encoding) => {
    const saved = (text: string) => Buffer.from(`\uFEFF${text}\r\n`, encoding)

    it.each([
      ['agent --check --config', '{"name":"café"}'],
      ['agent --check --keyring-file', `["${KEY}"]`],
      ['sim replay 1 --scenario', '{"name":"café","nodes":2,"safetyMs":1000}'],
      ['inspect', '0082a44e6f6465a16ba55365714e6f01'],
    ])(
      'is read by `%s` in the same way as input without the mark',
      { tags: 'slow' },
      async (command, text) => {
        const plain = await run([...command.split(' '), write('file', text)])
        expect(plain.exitCode).toBe(0)
        expect(await run([...command.split(' '), write('file', saved(text))])).toEqual(plain)
      },
    )

    it('is published line by line by hearsay pub', { tags: 'slow' }, async () => {
      const { ask, cluster } = await listening()
      await ask(['pub', 'a'], saved('{"id":1}\r\ncafé'))
      expect(cluster.published.map(([, data]) => data)).toEqual([{ id: 1 }, 'café'])
    })

    it('is accepted in the package.json that provides the cluster name', () => {
      expect(appWith(saved('{"name":"web"}'))).toBe('web')
    })
  },
)

it('An invalid package.json causes an error instead of a fallback to the application name in the parent folder', () => {
  expect(() => appWith('{"name":"web",}')).toThrow('trailing comma')
  expect(appWith('{"name":"web",}', { app: 'given' })).toBe('given')
  expect(() => appWith(Buffer.from('{"name":"café"}', 'latin1'))).toThrow('UTF-8')
  expect(appWith(Buffer.from('{"name":"web","description":"café"}', 'latin1'))).toBe('web')
})

it.each(['agent --check --config', 'agent --check --keyring-file', 'sim --scenario'])(
  '`%s` rejects a file that is in Latin-1, too deeply nested, too large or missing',
  { tags: 'slow' },
  async (command) => {
    const refusal = async (path: string) =>
      (await run([...command.split(' '), path])).failure?.message
    expect(await refusal(write('file', Buffer.from('["café"]', 'latin1')))).toContain('UTF-8')
    expect(await refusal(write('file', `{"name":${DEEP}}`))).toContain('1000 levels')
    truncateSync(write('large', ''), 9 * 1_048_576)
    expect(await refusal(join(folder, 'large'))).toMatch(/limit of \d MiB/)
    expect(await refusal(join(folder, 'mistyped'))).toContain('mistyped')
  },
)

it('hearsay pub rejects input that is too deeply nested, too large or in Latin-1', {
  tags: 'slow',
}, async () => {
  const { ask, cluster } = await listening()
  const refusal = async (stdin: string | Buffer, ...flags: string[]) =>
    (await ask(['pub', 'a', ...flags], stdin)).failure?.message
  expect(await refusal(DEEP)).toContain('1000 levels')
  expect(await refusal(Buffer.alloc(2 ** 24 + 1), '--bytes')).toContain('16777216 bytes')
  expect(await refusal(Buffer.from('café\n', 'latin1'))).toContain('UTF-8')
  expect(cluster.published).toEqual([])
})

it('agent --check validates the data directory and the coordinator, and hides the database password', async () => {
  const refusal = async (environment: Record<string, string>) =>
    (await check(environment)).failure?.message
  const keyring = write('data/keyring.json', '[]')
  expect(await refusal({ HEARSAY_DATA_DIR: dirname(keyring) })).toContain('at least one key')
  expect(await refusal({ HEARSAY_DATA_DIR: keyring })).toContain('is not a directory')
  const coordinator = { HEARSAY_COORDINATOR: 'postgres://shop:secret@127.0.0.1/shop' }
  expect(await refusal(coordinator)).toContain('needs --label')
  const { exitCode, stdout } = await check({ ...coordinator, HEARSAY_LABEL: 'shop' })
  expect([exitCode, stdout.includes('secret')]).toEqual([0, false])
})

it.each([
  [{ HEARSAY_META: 'x'.repeat(504) }, undefined],
  [{ HEARSAY_META: 'x'.repeat(505) }, 'HEARSAY_META is 505 bytes; expected at most 504.'],
  [{ HEARSAY_META: 'x'.repeat(512), HEARSAY_NO_LINKS: 'true' }, undefined],
  [{ HEARSAY_META: 'x'.repeat(498), HEARSAY_SERF: 'true' }, '508 bytes as tags'],
  [{ HEARSAY_SET: 'udpBufferSize=860' }, undefined],
  [{ HEARSAY_SET: 'udpBufferSize=860', HEARSAY_KEY: KEY }, 'with this label and encryption'],
])(
  'agent --check validates the size limits of metadata and packets (%#)',
  async (environment, reason) => {
    const { failure } = await check(environment)
    expect(failure?.message).toEqual(reason && expect.stringContaining(reason))
  },
)

describe('The toolkit and the agent', () => {
  const read = async (name: string, text: string | undefined) => {
    const environment = text === undefined ? {} : { [`HEARSAY_${name}`]: text }
    const { exitCode, stdout } = await check(environment)
    expect(exitCode).toBe(0)
    return [stdout, JSON.stringify(clusterSettings({}, environment, folder))]
  }
  const [a, b] = ['127.0.0.1:1', '[::1]:2']

  it.each([
    ['JOIN', `${a},${b}`, [`${a} ${b}`, `${a};${b};`, `"${a}, ${b}"\r`, `["${a}", "${b}"]`]],
    ['JOIN', `${a},${b}`, [`tcp://${a}\ntcp://${b}`, `"${a}","${b}"`]],
    ['KEY', KEY, [`'${KEY}'`, `${KEY}\r\n`]],
    ['LABEL', 'shop', ['"shop"', 'shop\r']],
    ['BIND', a, [`${a} `, `tcp://${a}`]],
    ['META', 'a=1,b=2', ['a=1 b=2', "'a=1;b=2'"]],
    ['LABEL', undefined, ['', '""']],
    ['NAME', undefined, ['', ' ']],
    ['LINK_PORT', undefined, ['tcp://127.0.0.9:8946']],
  ])(
    'both read HEARSAY_%s as %s, regardless of quotes, separators and whitespace',
    async (name, clean, variants) => {
      const expected = await read(name, clean)
      for (const text of variants) expect(await read(name, text)).toEqual(expected)
    },
  )

  it.each(['http://web', '127.0.0.256', '7946', 'web:0', '$(SEEDS)', '"web', 'a..b', ','])(
    'both reject the join address %s',
    async (HEARSAY_JOIN) => {
      expect(() => clusterSettings({}, { HEARSAY_JOIN }, folder)).toThrow('HEARSAY_JOIN must be')
      expect(() => clusterSettings({ join: [HEARSAY_JOIN] }, {}, folder)).toThrow('`join` must be')
      expect((await check({ HEARSAY_JOIN })).failure?.message).toContain('HEARSAY_JOIN is')
    },
  )
})

describe('a name with an escape sequence and a line break', () => {
  const name = 'a\u001b[2J\nb'
  const shown = 'a\\x1b[2J\\x0ab'

  it('is escaped in the log of the toolkit, while a stack trace keeps its line breaks', () => {
    const logger = { info: vi.fn(), warn: vi.fn() }
    clusterSettings({ logger }, {}, folder).logger.warn(`${name}\n    at work`)
    expect(logger.warn).toHaveBeenCalledWith(`${shown}\n    at work`)
  })

  it('is escaped in the output of the simulator and on stderr', () => {
    const io = fakeProcessIo()
    const output = new Output(io, { output: 'table', color: 'never' }, 'answer')
    const plan = { title: name, answers: name, candidates: [], seeds: [] }
    present(output, plan, { outcomes: [], planned: 1, finished: 1 }, String)
    output.narrate(name)
    expect(io.stdout.lines).toEqual([`${shown}, one run`, shown])
    expect(io.stderr.lines).toEqual([shown])
  })
})
