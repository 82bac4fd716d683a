import { describe, expect, test } from 'vitest'
import { agentFlags } from '../../src/configuration/agent-flags.ts'
import { type Layers, resolveFlags } from '../../src/configuration/resolve.ts'
import { failureOf } from '../fakes/failure-of.ts'

function resolve(layers: Partial<Layers>) {
  return resolveFlags(agentFlags, { commandLine: {}, environment: {}, ...layers })
}

const file = (given: Record<string, string[]>) => [{ path: 'hearsay.json', given }]

describe('Flag resolution', () => {
  test('prefers the command line to the environment, and the environment to the configuration file', () => {
    const layers = {
      commandLine: { label: ['from the line'] },
      environment: { HEARSAY_LABEL: 'from outside', HEARSAY_NAME: 'from outside' },
      files: file({ label: ['from the file'], name: ['from the file'], profile: ['wan'] }),
    }
    const { values, origins } = resolve(layers)
    expect(values).toMatchObject({ label: 'from the line', name: 'from outside', profile: 'wan' })
    expect(origins.label).toEqual({ source: 'flag', label: '--label' })
    expect(origins.name).toEqual({ source: 'environment', label: 'HEARSAY_NAME' })
    expect(origins.profile).toEqual({ source: 'file', label: 'hearsay.json: profile' })
    expect(origins.bind).toEqual({ source: 'default', label: 'default' })
  })

  test.each(['join', 'set', 'meta', 'corsOrigin', 'advertise'])(
    'treats an empty %s in the file as not set',
    (key) => {
      expect(resolve({ files: file({ [key]: [] }) })).toEqual(resolve({}))
    },
  )

  test.each(['key', 'keyringFile', 'token', 'label', 'tlsCa', 'dataDir'])(
    'refuses an empty %s in the file, which would lift a protection',
    (key) => {
      expect(() => resolve({ files: file({ [key]: [] }) })).toThrow(
        'is empty; expected at least one',
      )
    },
  )

  test('joins nobody with HEARSAY_JOIN=[], even if the file has addresses', () => {
    const layers = { environment: { HEARSAY_JOIN: '[]' }, files: file({ join: ['a'] }) }
    expect(resolve(layers).values.join).toEqual([])
  })

  test('replaces a list from the environment with the list from the command line, instead of merging the two', () => {
    const environment = { HEARSAY_JOIN: '10.0.0.1,10.0.0.2' }
    expect(resolve({ environment }).values.join).toEqual(['10.0.0.1', '10.0.0.2'])
    expect(resolve({ environment, commandLine: { join: ['a,b', 'c'] } }).values.join).toEqual([
      'a',
      'b',
      'c',
    ])
  })

  test('also reads a flag from the environment variable that is named after its alias', () => {
    expect(resolve({ environment: { HEARSAY_MEMBERS: 'db-1' } }).values.join).toEqual(['db-1'])
  })

  test('treats an empty environment variable as unset', () => {
    const { values, origins } = resolve({ environment: { HEARSAY_TOKEN: '', HEARSAY_SET: '' } })
    expect(values.token).toBeUndefined()
    expect(origins.set.source).toBe('default')
  })

  test('accepts true and false for a boolean flag in the environment and in the configuration file', () => {
    expect(resolve({ environment: { HEARSAY_INSECURE: 'true' } }).values.insecure).toBe(true)
    expect(resolve({ files: file({ insecure: ['false'] }) }).values.insecure).toBe(false)
    expect(resolve({ commandLine: { insecure: ['true'] } }).values.insecure).toBe(true)
  })

  test('splits metadata only at commas that separate KEY=VALUE pairs', () => {
    const meta = (HEARSAY_META: string) =>
      new TextDecoder().decode(resolve({ environment: { HEARSAY_META } }).values.meta)
    expect(meta('{"a":1,"b":2}')).toBe('{"a":1,"b":2}')
    expect(meta('role=api,zone=a')).toBe('{"role":"api","zone":"a"}')
  })

  test('ignores the HEARSAY_PORT variable that Kubernetes sets for a service named hearsay', () => {
    const { values, notes } = resolve({ environment: { HEARSAY_PORT: 'tcp://10.0.0.1:4001' } })
    expect(values.port).toBeUndefined()
    expect(notes).toEqual([expect.stringContaining('HEARSAY_PORT')])
  })
})

describe('The error for an invalid flag value', () => {
  test.each<[Partial<Layers>, string, string]>([
    [
      { commandLine: { bind: ['x:y'] } },
      '--bind is "x:y"; expected HOST or HOST:PORT',
      'ERR_ADDRESS',
    ],
    [
      { environment: { HEARSAY_PORT: '70000' } },
      'HEARSAY_PORT is "70000"; expected a port from 0 to 65535',
      'ERR_ADDRESS',
    ],
    [
      { files: file({ profile: ['fast'] }) },
      'hearsay.json: profile is "fast"; expected one of lan, wan, local',
      'ERR_CONFIG',
    ],
    [
      { commandLine: { set: ['probeIntervalMs=-1'] } },
      '--set is "probeIntervalMs=-1"; expected a whole number from 0 to 3600000',
      'ERR_CONFIG',
    ],
    [
      { commandLine: { set: ['enableCompression=1'] } },
      'expected true or false for enableCompression',
      'ERR_CONFIG',
    ],
    [
      { commandLine: { set: ['__proto__=1'] } },
      '--set is "__proto__=1"; expected NAME=VALUE',
      'ERR_CONFIG',
    ],
    [
      { commandLine: { joinTimeout: ['never'] } },
      '--join-timeout is "never"; expected a time',
      'ERR_CONFIG',
    ],
    [{ commandLine: { join: ['a,:1'] } }, '--join is ":1"; expected HOST', 'ERR_ADDRESS'],
    [{ commandLine: { join: [','] } }, 'expected at least one value', 'ERR_CONFIG'],
    [
      { commandLine: { label: [''] } },
      '--label is 0 bytes; expected a label of 1 to 255 bytes',
      'ERR_CONFIG',
    ],
    [{ commandLine: { name: ['n'.repeat(256)] } }, '--name is 256 bytes', 'ERR_CONFIG'],
    [
      { environment: { HEARSAY_INSECURE: 'maybe' } },
      'HEARSAY_INSECURE is "maybe"; expected true or false',
      'ERR_CONFIG',
    ],
  ])('names the source, the value and the expected form: %j', async (layers, message, code) => {
    const failure = await failureOf(() => resolve(layers))
    expect(failure.message).toContain(message)
    expect(failure).toMatchObject({ exitCode: 2, code })
  })

  test.each([
    ['key', 'c2VjcmV0'],
    ['token', 'two words'],
  ])('does not show the secret value of --%s', async (name, value) => {
    const failure = await failureOf(() => resolve({ commandLine: { [name]: [value] } }))
    expect(failure.message).toContain(`--${name} is `)
    expect(failure.message).not.toContain(value)
  })
})

test.each([
  [
    ['flag', 'variable', 'file'],
    ['HEARSAY_SET', 'a.json: set'],
  ],
  [['variable', 'file'], ['a.json: set']],
  [['flag'], []],
  [['variable'], []],
  [['file'], []],
])(
  'When the sources %j all provide gossip settings, the agent uses only the first source and warns that it ignores %j',
  (places, ignored) => {
    const at = (place, given) => (places.includes(place) ? given : {})
    const { notes, values } = resolveFlags(agentFlags, {
      commandLine: at('flag', { set: ['suspicionMultiplier=6'] }),
      environment: at('variable', { HEARSAY_SET: 'gossipVerifyIncoming=false' }),
      files: [{ path: 'a.json', given: at('file', { set: ['probeIntervalMs=900'] }) }],
    })
    expect(Object.keys(values.set)).toHaveLength(1)
    expect(notes.map((note) => note.split(' is ignored')[0])).toEqual(ignored)
  },
)
