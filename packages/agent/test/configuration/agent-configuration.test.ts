import { describe, expect, test } from 'vitest'
import { agentConfiguration } from '../../src/configuration/agent-configuration.ts'
import { agentFlags } from '../../src/configuration/agent-flags.ts'
import { overridesOf } from '../../src/configuration/gossip.ts'
import { resolveFlags } from '../../src/configuration/resolve.ts'
import { effectiveSettings } from '../../src/configuration/settings.ts'
import { reportSettings, reportValues } from '../../src/contract/configuration-report.ts'
import { failureOf } from '../fakes/failure-of.ts'

const key = 'AAAAAAAAAAAAAAAAAAAAAA=='

function resolve(commandLine: Record<string, string[]>) {
  return resolveFlags(agentFlags, { commandLine, environment: {} })
}

const configure = (commandLine: Record<string, string[]>) =>
  agentConfiguration(resolve(commandLine))

describe('An agent', () => {
  test('listens on loopback by default', async () => {
    const configuration = await configure({})
    expect(configuration.bind).toEqual({ host: '127.0.0.1' })
    expect(configuration.http).toEqual({ host: '127.0.0.1' })
    expect(configuration).toMatchObject({
      advertise: undefined,
      key: [],
      token: undefined,
      join: [],
      settings: { probeIntervalMs: 1_000 },
    })
  })

  test.each([
    ['fd00::5', '::'],
    ['10.0.0.5', '0.0.0.0'],
  ])(
    'whose pod IP is %s binds to %s if it uses the defaults of the Docker image',
    async (pod, host) => {
      const image = { bind: ['0.0.0.0:7946'], http: ['0.0.0.0:4001'], key: [key], token: [key] }
      expect(await configure({ ...image, advertise: [pod] })).toMatchObject({
        bind: { host, port: 7946 },
        http: { host, port: 4001 },
      })
    },
  )

  test('takes the HTTP port from --http or --port', async () => {
    expect((await configure({ port: ['5000'] })).http).toEqual({ host: '127.0.0.1', port: 5_000 })
    expect((await configure({ http: ['[::1]'], port: ['0'] })).http).toEqual({
      host: '::1',
      port: 0,
    })
  })

  test('accepts the setting that the help gives as an example of --set', async () => {
    const set = /\w+=\d+/.exec(agentFlags.set.meaning) ?? ['no example']
    await expect(configure({ set: [...set] })).resolves.toBeDefined()
  })

  test('applies --set values on top of the profile', async () => {
    const given = { profile: ['wan'], set: ['probeIntervalMs=6000', 'enableCompression=false'] }
    expect((await configure(given)).settings).toMatchObject({
      probeIntervalMs: 6_000,
      enableCompression: false,
      probeTimeoutMs: 3_000,
      gossipNodes: 4,
    })
  })

  test.each([['127.0.0.1'], ['127.3.2.1:0'], ['[::1]:7946'], ['localhost']])(
    'needs neither a gossip key nor an API token to listen on %s',
    async (address) => {
      await expect(configure({ bind: [address], http: [address] })).resolves.toBeDefined()
    },
  )

  test.each([
    [{ bind: ['0.0.0.0'] }, '--bind got 0.0.0.0', '--key'],
    [{ bind: ['10.0.0.1'], token: ['t'] }, '--bind got 10.0.0.1', '--key'],
    [{ http: ['0.0.0.0'] }, '--http got 0.0.0.0', 'HEARSAY_TOKEN'],
    [{ http: ['[::]:80'], key: [key] }, '--http got ::', 'HEARSAY_TOKEN'],
  ])(
    'refuses to listen on a non-loopback address without a gossip key or an API token: %j',
    async (given, message, hint) => {
      const failure = await failureOf(() => configure(given))
      expect(failure).toMatchObject({ exitCode: 2, code: 'ERR_CONFIG' })
      expect(failure.message).toContain(message)
      expect(failure.hint).toContain(hint)
      expect(failure.hint).toContain('--insecure')
    },
  )

  test.each([
    { bind: ['0.0.0.0'], key: [key] },
    { bind: ['0.0.0.0'], keyringFile: ['keys.json'] },
    { http: ['0.0.0.0'], token: ['t'] },
    { bind: ['0.0.0.0'], http: ['0.0.0.0'], insecure: ['true'] },
  ])(
    'listens on a non-loopback address if it has a gossip key, an API token or --insecure: %j',
    async (given) => {
      await expect(configure(given)).resolves.toBeDefined()
    },
  )

  test.each([
    [{ key: [key], keyringFile: ['k'] }, '--key and --keyring-file are both given'],
    [{ http: ['127.0.0.1:1'], port: ['2'] }, '--http says port 1 and --port says 2'],
    [{ advertise: ['0.0.0.0'] }, '--advertise is 0.0.0.0'],
    [{ advertise: ['10.0.0.1:0'] }, '--advertise is 10.0.0.1:0'],
    [{ advertise: ['::1'] }, 'the same IP version'],
    [
      { set: ['probeTimeoutMs=1000'] },
      'probeTimeoutMs is 1000; it must be less than probeIntervalMs',
    ],
  ])('rejects conflicting flags: %j', async (given, message) => {
    const failure = await failureOf(() => configure(given))
    expect(failure.message).toContain(message)
    expect(failure.exitCode).toBe(2)
  })
})

describe('The effective configuration', () => {
  const given = {
    name: ['api-1'],
    bind: ['10.0.0.5'],
    key: [key],
    token: ['open sesame'.replace(' ', '-')],
    meta: ['role=api'],
    set: ['gossipNodes=5'],
  }
  const resolved = resolve(given)
  const values = reportValues(agentFlags, resolved)

  test('lists each value with its source', () => {
    expect(values).toContainEqual({ name: 'name', value: 'api-1', source: 'flag', label: '--name' })
    expect(values).toContainEqual({
      name: 'bind',
      value: '10.0.0.5',
      source: 'flag',
      label: '--bind',
    })
    expect(values.find(({ name }) => name === 'meta')?.value).toBe('{"role":"api"}')
    expect(values.find(({ name }) => name === 'join-timeout')).toMatchObject({
      value: '10s',
      source: 'default',
    })
  })

  test('hides keys and tokens', () => {
    const text = JSON.stringify(values)
    expect(text).not.toContain(key)
    expect(text).not.toContain('open-sesame')
    expect(values.find(({ name }) => name === 'key')?.value).toEqual([
      '(hidden, id 374708fff7719dd5)',
    ])
    expect(values.find(({ name }) => name === 'token')?.value).toBe('(hidden)')
  })

  test('lists every gossip setting, and says whether it comes from --set or from the profile', () => {
    const { profile, set } = resolved.values
    const settings = reportSettings(profile, effectiveSettings(profile, set), overridesOf(resolved))
    expect(settings).toContainEqual({
      name: 'gossipNodes',
      value: 5,
      source: 'flag',
      label: '--set',
    })
    expect(settings).toContainEqual({
      name: 'indirectChecks',
      value: 3,
      source: 'profile',
      label: 'profile lan',
    })
    expect(settings.length).toBeGreaterThan(30)
  })
})
