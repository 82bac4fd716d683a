import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { findApp } from '../../src/config/app.ts'
import { clusterSettings, type JoinClusterOptions } from '../../src/config/settings.ts'

const root = mkdtempSync(join(tmpdir(), 'hearsay-settings-'))
afterAll(() => {
  rmSync(root, { recursive: true })
})

/** Creates a folder below the root, with the given files. */
function folder(path: string, files: Record<string, string> = {}): string {
  const made = join(root, path)
  mkdirSync(made, { recursive: true })
  for (const [name, content] of Object.entries(files)) writeFileSync(join(made, name), content)
  return made
}

const shop = folder('shop', { 'package.json': '{ "name": "shop" }' })
const key = Buffer.alloc(32, 1).toString('base64')

function settings(options: JoinClusterOptions = {}, environment: Record<string, string> = {}) {
  return clusterSettings({ logger: false, ...options }, environment, shop)
}

describe('app detection', () => {
  it('takes the app name from the nearest package.json that has one, and treats the folder that contains .git as the checkout', () => {
    folder('repository/.git')
    const server = folder('repository/server', { 'package.json': '{ "name": "server" }' })
    const dist = folder('repository/server/dist', { 'package.json': '{ "type": "module" }' })
    const repository = join(root, 'repository')
    expect(findApp(dist)).toEqual({ name: 'server', checkout: repository })
    expect(findApp(server)).toEqual({ name: 'server', checkout: repository })
    expect(findApp(shop)).toEqual({ name: 'shop', checkout: shop })
  })

  it.each([
    ['a package', '', ''],
    ['a clone', '.git', ''],
    ['a package in a workspace', '', 'apps/web'],
  ])('treats the release folders beside `current` as one checkout, for %s', (name, git, path) => {
    const checkoutOf = (release: string) => {
      folder(join(name, release, git))
      return findApp(folder(join(name, release, path), { 'package.json': '{ "name": "a" }' }))
        .checkout
    }
    expect(checkoutOf('releases/1')).not.toBe(checkoutOf('releases/2'))
    folder(join(name, 'current'))
    expect(checkoutOf('releases/1')).toBe(checkoutOf('releases/2'))
    expect(checkoutOf('branches/1')).not.toBe(checkoutOf('branches/2'))
  })

  it('requires the app name as an option if there is no package.json', () => {
    expect(() => clusterSettings({}, {}, folder('bare'))).toThrow("joinCluster({ app: 'shop' })")
    expect(clusterSettings({ app: 'a' }, {}, folder('bare')).app).toBe('a')
  })
})

describe('automatic discovery', () => {
  it.each<[string, Record<string, string>, unknown]>([
    [
      'the addresses in HEARSAY_JOIN',
      { HEARSAY_JOIN: '127.0.0.1, localhost:1' },
      ['127.0.0.1', 'localhost:1'],
    ],
    ["the app's internal DNS name on Fly.io", { FLY_APP_NAME: 'shop' }, ['shop.internal']],
  ])('joins %s', (_what, environment, addresses) => {
    const { discovery } = settings({ key }, environment)
    expect(discovery).toMatchObject({ by: 'addresses', addresses })
  })

  it('searches this machine by default, and is turned off during a test or a build', () => {
    expect(settings().discovery.by).toBe('machine')
    for (const environment of [
      { VITEST: 'true' },
      { JEST_WORKER_ID: '1' },
      { NODE_TEST_CONTEXT: 'child' },
      { NODE_TEST_WORKER_ID: '1' },
      { NEXT_PHASE: 'phase-production-build' },
    ]) {
      expect(settings({}, environment).discovery.by).toBe('nobody')
    }
    expect(settings({ join: [] }).discovery.by).toBe('nobody')
  })

  it.each([
    ['KUBERNETES_SERVICE_HOST', 'headless Service'],
    ['ECS_CONTAINER_METADATA_URI_V4', 'service discovery'],
    ['DYNO', 'Private Space'],
    ['FUNCTIONS_WORKER_RUNTIME', 'HEARSAY_COORDINATOR'],
    ['AWS_LAMBDA_FUNCTION_NAME', 'HEARSAY_COORDINATOR'],
  ])(
    'throws an error with advice if the hosting platform offers no list of replicas (platform detected by %s)',
    (variable, advice) => {
      expect(() => settings({}, { [variable]: '1' })).toThrow(advice)
      expect(settings({ join: ['10.0.0.1'], key }, { [variable]: '1' }).discovery.by).toBe(
        'addresses',
      )
    },
  )

  it('is not used when `join` lists objects with a host and a port', () => {
    const join = [
      { host: '127.0.0.1', port: 7946 },
      { host: '::1', port: 1 },
    ]
    expect(settings({ join }).discovery).toMatchObject({ addresses: ['127.0.0.1:7946', '[::1]:1'] })
  })
})

describe('without a gossip key', () => {
  it.each<[string, JoinClusterOptions]>([
    ['an address to join', { join: ['127.0.0.1', '10.0.0.5'] }],
    ['a name to join', { join: ['shop.internal'] }],
    ['the address to bind to', { bind: { host: '0.0.0.0' } }],
  ])('%s must be on loopback, unless `insecure` or a key is set', (_what, options) => {
    expect(() => settings(options)).toThrow('there is no gossip key')
    expect(settings({ ...options, insecure: true }).keys).toEqual([])
    expect(settings({ ...options, key }).keys).toHaveLength(1)
  })

  it('the member binds to loopback, whereas with a key it binds to all addresses', () => {
    expect(settings().hosts).toEqual(['127.0.0.1'])
    expect(settings({ key }).hosts).toEqual(['::', '0.0.0.0'])
  })
})

describe('environment variables', () => {
  it('are parsed in the same way as by the agent', () => {
    const hex = '01'.repeat(16)
    const given = settings(
      {},
      {
        HEARSAY_NAME: 'a',
        HEARSAY_KEY: `${key},${hex}`,
        HEARSAY_META: 'zone=b',
        HEARSAY_BIND: '[::1]:9000',
        HEARSAY_LINK_PORT: '9001',
        HEARSAY_MINIMUM: '2',
        HEARSAY_THREAD: 'no',
        HEARSAY_ADVERTISE: '10.0.0.5',
        HEARSAY_SET: 'probeIntervalMs=500,gossipVerifyIncoming=false',
      },
    )
    expect(given).toMatchObject({
      thread: false,
      advertise: { host: '10.0.0.5' },
      settings: { probeIntervalMs: 500, gossipVerifyIncoming: false },
    })
    expect(given).toMatchObject({ name: 'a', meta: { zone: 'b' }, hosts: ['::1'], port: 9000 })
    expect([given.linkPort, given.minimum]).toEqual([9001, 2])
    expect(given.keys.map(({ length }) => length)).toEqual([32, 16])
    expect(settings({}, { HEARSAY_META: '{"zone":"c"}' }).meta).toEqual({ zone: 'c' })
    expect(settings({}, { HEARSAY_META: 'a=b,c.io/d=e' }).meta).toEqual({ a: 'b', 'c.io/d': 'e' })
  })

  it.each([
    ['HEARSAY_META', 'zone', 'K=V or a JSON object'],
    ['HEARSAY_META', '["a=b", 1]', 'K=V or a JSON object'],
    ['HEARSAY_META', '[1]', 'K=V or a JSON object'],
    ['HEARSAY_BIND', '127.0.0.1:99999', '0 to 65535'],
    ['HEARSAY_LINK_PORT', 'x', '0 to 65535'],
    ['HEARSAY_MINIMUM', '0', 'at least 1'],
    ['HEARSAY_INSECURE', 'maybe', 'true or false'],
    ['HEARSAY_SET', 'probeMs=1', 'such as probeIntervalMs=2000'],
  ])(
    'are rejected if their value is invalid, and the error names the valid values: %s=%s',
    (variable, value, text) => {
      expect(() => settings({}, { [variable]: value })).toThrow(
        expect.objectContaining({
          code: 'ERR_CONFIG',
          message: expect.stringContaining(text) as string,
        }),
      )
    },
  )

  it.each([{ key: 'YWJj' }, { key: '' }, { key: [] }, { key: ['no base64!'] }])(
    'cause ERR_KEY if they contain an invalid gossip key, and the options %j cause the same error',
    (options) => {
      const code = expect.objectContaining({ code: 'ERR_KEY' }) as Error
      expect(() => settings(options)).toThrow(code)
      expect(() => settings({}, { HEARSAY_KEY: 'YWJj' })).toThrow(code)
    },
  )
})
