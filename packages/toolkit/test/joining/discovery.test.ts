import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { Memberlist, MemoryNetwork } from '@hearsay/memberlist'
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { globalClock } from '../../../memberlist/src/clock.ts'
import { slowResolver } from '../../../memberlist/test/shell/slow-resolver.ts'
import { VirtualCluster } from '../../../memberlist/test/shell/virtual-cluster.ts'
import { clusterSettings } from '../../src/config/settings.ts'
import { reasonsOf } from '../../src/discovery/evidence.ts'
import { Neighbours } from '../../src/discovery/neighbours.ts'
import { Search } from '../../src/discovery/search.ts'
import { sourcesOf } from '../../src/discovery/sources.ts'
import { AddressJoiner } from '../../src/runtime/member/address-joiner.ts'

const key = Buffer.alloc(32, 1).toString('base64')
const settings = (options, environment = {}) =>
  clusterSettings({ app: 'shop', ...options }, environment)

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] }))
afterEach(() => vi.useRealTimers())

/**
 * Starts a search with fake joins. Each address names its own outcome, as in `10.0.0.2 refused`.
 * A third word sets that flag of the outcome. The address `slow` fails after 10 s.
 */
function searching(options, environment = {}) {
  const self = { name: 'a', host: '10.0.0.1', port: 7946 }
  const host = {
    clock: globalClock,
    logger: { info: vi.fn(), warn: vi.fn() },
    keyIds: [],
    self: () => self,
    members: () => [self, { name: 'b' }],
    isJoining: () => true,
    isLeaving: () => false,
    keyRefuser: () => undefined,
    completeSource: () => undefined,
    changed: vi.fn(),
    join: async (addresses) => {
      if (addresses.includes('slow')) await new Promise((resolve) => setTimeout(resolve, 10_000))
      return {
        outcomes: addresses.map((address) => ({
          address: address.split(' ')[0],
          result: address.split(' ')[1] ?? 'failed',
          ...(address.split(' ')[2] && { [address.split(' ')[2]]: true }),
        })),
      }
    },
  }
  const search = new Search(host, sourcesOf(settings({ key, ...options }, environment)))
  onTestFinished(() => search.stop())
  return { search, host, started: search.start() }
}

describe('the search for peers', () => {
  it.each([
    [['a self', 'b refused'], []],
    [['b joined', 'c refused'], []],
    [['127.0.0.1 refused'], []],
    [['a self', 'b failed'], ['seeds-unreachable']],
    [['a self', 'b unresolved'], ['seeds-unreachable']],
    [['b unresolved'], ['discovery-failed']],
    [['b refused'], ['not-listed']],
    [[], ['not-listed']],
    ['no list', ['discovery-failed']],
  ])(
    'turns the lookup result %j into the health reasons %j, and warns once about each reason',
    async (answer, codes) => {
      const { search, host } = searching({ join: () => answer })
      expect(search.isExhaustive).toBe(false)
      await vi.advanceTimersByTimeAsync(3_000)
      expect(search.reasons().map(({ code }) => code)).toEqual(codes)
      expect(search.isExhaustive).toBe(codes.length === 0)
      expect(host.logger.warn).toHaveBeenCalledTimes(codes.length)
    },
  )

  it.each([
    ['b failed', true],
    ['b failed isRunning', false],
    ['b failed refusesKey', false],
    ['b joined', false],
    ['c failed', false],
  ])('with the result "%s", lets an operator forget b: %s', async (answer, isForgotten) => {
    const { search, started } = searching({ join: () => [answer] })
    await started
    expect(search.forget('b')).toBe(isForgotten)
  })

  it('counts a forgotten address again from its first answer', async () => {
    let answer = 'b failed'
    const { search, started } = searching({ join: () => [answer] })
    await started
    search.forget('b')
    expect(search.reasons()).toMatchObject([{ code: 'not-listed' }])
    await vi.advanceTimersByTimeAsync(2_000)
    expect(search.reasons()).toMatchObject([{ code: 'not-listed' }])
    answer = 'b failed refusesKey'
    await vi.advanceTimersByTimeAsync(1_000)
    expect(search.refuser).toBe('b')
    answer = 'b failed'
    await vi.advanceTimersByTimeAsync(1_000)
    expect(search.reasons()).toMatchObject([{ code: 'seeds-unreachable' }])
  })

  it('reports a refusal of its key after the join only if the process is alone', async () => {
    const { search, host, started } = searching({ join: () => ['a self', 'c failed refusesKey'] })
    const codes = () => search.reasons().map(({ code }) => code)
    await started
    host.isJoining = () => false
    expect(codes()).not.toContain('key-refused')
    host.members = () => [host.self()]
    expect(codes()).toEqual(['key-refused'])
  })

  it('tells a source that has answered from one that is still looking up', async () => {
    const [quick, slow] = [[], new Promise(() => undefined)].map((addresses) => ({
      description: 'a source',
      lookup: async () => await addresses,
    }))
    const search = new Search(searching({ join: () => [] }).host, [quick, slow])
    onTestFinished(() => search.stop())
    void search.start()
    await vi.advanceTimersByTimeAsync(100)
    expect(search.hasLookedUp(quick)).toBe(true)
    expect(search.hasLookedUp(slow)).toBe(false)
  })

  it('delays its warning about an unresponsive address when another address has answered', async () => {
    const { search, host } = searching({ join: () => ['a self', 'b joined', 'c failed'] })
    await vi.advanceTimersByTimeAsync(3_000)
    expect(search.reasons()).toMatchObject([{ code: 'seeds-unreachable' }])
    expect(host.logger.warn).not.toHaveBeenCalled()
    vi.spyOn(globalClock, 'now').mockReturnValue(globalClock.now() + 15_000)
    onTestFinished(() => void vi.restoreAllMocks())
    await vi.advanceTimersByTimeAsync(3_000)
    expect(host.logger.warn).toHaveBeenCalledTimes(1)
  })

  it('waits one second for an address that the `join` function has suggested with suggest(), and does not warn if it gets no answer', async () => {
    const { search, host } = searching({
      join: ({ suggest }) => {
        suggest(['slow'])
        return ['a self']
      },
    })
    const join = vi.spyOn(host, 'join')
    await vi.advanceTimersByTimeAsync(999)
    expect([search.isExhaustive, join.mock.calls]).toEqual([false, [[['a self']], [['slow']]]])
    await vi.advanceTimersByTimeAsync(1)
    expect(search.isExhaustive).toBe(true)
    await vi.advanceTimersByTimeAsync(15_000)
    expect([search.isExhaustive, host.logger.warn.mock.calls]).toEqual([true, []])
  })

  it('is not considered complete while a member answers join requests but is missing from the member list', async () => {
    const { search, host, started } = searching({ join: () => ['a self', 'b joined'] })
    await started
    host.members = () => [host.self()]
    expect(search).toMatchObject({ isExhaustive: false, hasFoundOthers: true })
  })

  it.each([
    [['a self', 'b joined'], false],
    [['a self', 'b refused'], false],
    [['b joined'], true],
  ])('with the result %j, is complete before 0.7 s: %s', async (answer, isComplete) => {
    const { search } = searching({ join: () => answer })
    await vi.advanceTimersByTimeAsync(699)
    expect(search.isExhaustive).toBe(isComplete)
    await vi.advanceTimersByTimeAsync(1)
    expect(search.isExhaustive).toBe(true)
  })

  it('ignores a dead address as soon as the discovery source stops listing it', async () => {
    const join = vi.fn(() => ['a self']).mockReturnValueOnce(['a self', 'slow'])
    const { search, host } = searching({ join })
    await vi.advanceTimersByTimeAsync(1_000)
    expect(search.isExhaustive).toBe(true)
    await vi.advanceTimersByTimeAsync(15_000)
    expect(host.changed).toHaveBeenCalledTimes(1)
  })

  it('aborts a hanging lookup, retries it, and leaves no timer when it stops', async () => {
    const join = vi.fn(() => new Promise(() => undefined))
    const { search } = searching({ join })
    await vi.advanceTimersByTimeAsync(11_000)
    expect(join.mock.calls.map(([{ signal }]) => signal.aborted)).toEqual([true, false])
    await search.stop()
    await vi.advanceTimersByTimeAsync(0)
    expect(vi.getTimerCount()).toBe(0)
  })

  it.each([
    ['a registry', { withdraw: () => undefined }, true],
    ['a list', {}, false],
  ])(
    'suggests setting HEARSAY_ADVERTISE only if an unresponsive address came from a registry (source: %s)',
    (_, more, isNamed) => {
      const source = { description: 'it', lookup: async () => [], ...more }
      const outcomes = [{ address: '10.0.0.2:7946', result: 'failed', problem: 'No answer.' }]
      const [{ code, message }] = reasonsOf(source, { outcomes }, true)
      expect([code, message.includes('HEARSAY_ADVERTISE')]).toEqual(['seeds-unreachable', isNamed])
    },
  )

  it('rejects non-loopback addresses from a `join` function if there is no key', async () => {
    const { search, started } = searching({ key: undefined, join: () => ['10.0.0.2 joined'] })
    await started
    expect(search.reasons()[0].message).toContain('there is no gossip key')
  })
})

describe('a process that listens on a fallback port instead of the default port', () => {
  /**
   * Joins the address while advancing the timers, because an address that refuses is pinged for a
   * while.
   */
  async function joinAt(joiner, address) {
    const reports = []
    void joiner.join([address]).then((report) => reports.push(report))
    while (reports.length === 0) await vi.advanceTimersByTimeAsync(10)
    return reports[0]
  }

  it.each([
    ['10.0.0.2', 'joined'],
    ['10.0.0.2:7946', 'refused'],
  ])(
    'is found only if the join address has no explicit port (joining %s gives "%s")',
    async (address, result) => {
      const network = new MemoryNetwork()
      const start = async (host, port) =>
        Memberlist.create({ name: host, transport: await network.transport({ host, port }) })
      await using a = await start('10.0.0.1', 7946)
      await using b = await start('10.0.0.2', 7948)
      const { outcomes } = await joinAt(new AddressJoiner(a, globalClock, false), address)
      await Promise.all([a.shutdown(), b.shutdown()])
      expect(outcomes).toMatchObject([{ result }])
    },
  )

  it('is found within 30 s by a process that already has a peer', {
    tags: 'slow',
  }, async () => {
    const network = new MemoryNetwork()
    const start = async (host, port) =>
      Memberlist.create({ name: host + port, transport: await network.transport({ host, port }) })
    await using a = await start('10.0.0.1', 7946)
    await using neighbour = await start('10.0.0.1', 7947)
    await a.join(['10.0.0.1:7947'])
    const joiner = new AddressJoiner(a, globalClock, false)
    const round = async () => (await joinAt(joiner, '10.0.0.2')).outcomes[0].result
    await round()
    vi.spyOn(globalClock, 'now').mockReturnValue(globalClock.now() + 10_000)
    onTestFinished(() => void vi.restoreAllMocks())
    const results = [await round()]
    await using b = await start('10.0.0.2', 7948)
    results.push(await round())
    await vi.advanceTimersByTimeAsync(30_000)
    results.push(await round())
    await Promise.all([a, neighbour, b].map((each) => each.shutdown()))
    expect(results).toEqual(['refused', 'refused', 'joined'])
  })
})

describe('a seed that restarts without any join address', () => {
  it('is contacted by its former peers within a second, before their next discovery round', async () => {
    await using cluster = new VirtualCluster()
    const [seed, a, b] = await Promise.all(['seed', 'a', 'b'].map((name) => cluster.start(name)))
    const { host, port } = seed.local
    const stopped = { ...globalClock, after: () => () => undefined }
    for (const list of [a, b]) {
      await cluster.finish(new AddressJoiner(list, stopped, true).join([host]))
    }
    await cluster.finish(seed[Symbol.asyncDispose]())
    await cluster.elapse(1_000)
    const again = await cluster.start('again', { at: { host, port } })
    await cluster.until(() => again.members.length > 1, 1_000)
    expect(again.members.map(({ name }) => name)).toEqual(['a', 'again', 'b'])
  })
})

describe('joining a list in which one name gets no answer from DNS', () => {
  it('joins the other name, and repeats only the lookup that has finished', async () => {
    await using cluster = new VirtualCluster()
    const seed = await cluster.start('seed')
    const resolver = slowResolver({ live: [seed.local.host, 10] })
    const addresses = vi.spyOn(resolver, 'addresses')
    const list = await cluster.start('a', { resolver })
    const joiner = new AddressJoiner(list, { ...globalClock, after: () => () => undefined }, true)
    void joiner.join(['silent', 'live'])
    await cluster.elapse(400)
    expect(seed.members).toHaveLength(2)
    void joiner.join(['silent', 'live'])
    await cluster.elapse(400)
    expect(addresses.mock.calls.map(([name]) => name)).toEqual(['silent', 'live', 'live'])
  })
})

describe('joining a long list of unresponsive addresses', () => {
  it('dials every address within a second', async () => {
    const network = new MemoryNetwork()
    const transport = await network.transport({ host: '10.0.0.1', port: 7946 })
    await using list = await Memberlist.create({ transport })
    const silent = Array.from({ length: 100 }, (_, at) => ({ host: `10.9.0.${at}`, port: 7946 }))
    network.partition(silent, [list.local])
    const round = new AddressJoiner(list, globalClock, false).join(silent.map(({ host }) => host))
    await vi.advanceTimersByTimeAsync(1_000)
    expect(list.stats().streams.opened).toBe(100)
    await vi.advanceTimersByTimeAsync(10_000)
    expect((await round).outcomes.map(({ result }) => result)).toEqual(Array(100).fill('failed'))
  })
})

describe('the discovery settings', () => {
  it.each([
    { RAILWAY_REPLICA_ID: '1', RAILWAY_PRIVATE_DOMAIN: 'peers' },
    { RENDER: 'true', RENDER_DISCOVERY_SERVICE: 'peers' },
  ])(
    "use the hosting platform's DNS name if a gossip key is set, and refuse to start without one: %j",
    (environment) => {
      expect(settings({ key }, environment).discovery.addresses).toEqual(['peers'])
      expect(() => settings({}, environment)).toThrow('may not join them without a key')
    },
  )

  describe.each([
    ['RAILWAY_REPLICA_ID', 'Railway'],
    ['RENDER', 'Render'],
    ['CONTAINER_APP_REPLICA_NAME', 'Azure Container Apps'],
    ['CLOUD_RUN_WORKER_POOL', 'Cloud Run'],
    ['CLOUD_RUN_JOB', 'Cloud Run'],
    ['GAE_INSTANCE', 'App Engine'],
    ['WEBSITE_INSTANCE_ID', 'Azure App Service'],
    ['NOMAD_ALLOC_ID', 'Nomad'],
    ['CF_INSTANCE_GUID', 'Cloud Foundry'],
  ])('on the platform that sets %s', (variable, platform) => {
    const on = (options, more = {}) => settings(options, { [variable]: '1', ...more })
    const coordinator = 'postgres://db'

    it.each([{}, { key }])('refuse to start without a way to find the replicas: %j', (options) => {
      const message = expect.stringContaining(`${platform} does not tell a replica`)
      expect(() => on(options)).toThrow(expect.objectContaining({ code: 'ERR_DISCOVERY', message }))
    })

    it('let a single replica say that it is alone', () => {
      expect(on({}, { HEARSAY_JOIN: '[]' }).discovery.by).toBe('nobody')
    })

    it('find the replicas through a coordinator', () => {
      expect(on({ key, coordinator }).discovery.by).toBe('coordinator')
    })

    it('only warn of a missing key if a coordinator decides the claims', () => {
      expect(sourcesOf(on({ coordinator }))[0].warning).toContain('HEARSAY_KEY')
    })
  })

  const apart = [
    ...['DYNO', 'K_SERVICE', 'CLOUD_RUN_JOB', 'AWS_LAMBDA_FUNCTION_NAME', 'VERCEL', 'NETLIFY'],
    ...['FUNCTIONS_WORKER_RUNTIME', 'RENDER', 'RAILWAY_REPLICA_ID', 'NOMAD_ALLOC_ID'],
  ].map((marker) => ({ [marker]: '1' }))

  it.each(apart)('advise a coordinator first where replicas may not meet: %j', (environment) => {
    expect(() => settings({}, environment)).toThrow(/^(?:(?!HEARSAY_).)+Set HEARSAY_COORDINATOR/)
  })

  it.each(['DYNO', 'K_SERVICE'])('advise against a key where replicas never meet: %s', (marker) => {
    expect(() => settings({ key }, { [marker]: '1' })).toThrow('Leave HEARSAY_KEY unset')
  })

  describe.each([
    ...apart,
    { RENDER: 'true', RENDER_DISCOVERY_SERVICE: 'peers' },
    { KUBERNETES_SERVICE_HOST: '1' },
    { ECS_CONTAINER_METADATA_URI_V4: '1' },
    { FLY_APP_NAME: 'shop' },
  ])('with %j', (environment) => {
    it('tell a script how to run alone, and what that would cost a service', () => {
      expect(() => settings({}, environment)).toThrow(
        /CI job can run alone with HEARSAY_JOIN=127.0.0.1\. .* twice .* deploy\.$/,
      )
    })

    it('let the workers of a machine meet if they follow that advice', () => {
      const { discovery } = settings({}, { ...environment, HEARSAY_JOIN: '127.0.0.1' })
      expect(discovery.addresses).toEqual(['127.0.0.1'])
    })
  })

  it.each([{ RENDER: 'false' }, { RENDER: 'ssr' }, { VERCEL: '0' }, { NETLIFY: '' }])(
    'do not take %j for a platform',
    (environment) => {
      expect(settings({}, environment).discovery.by).toBe('machine')
    },
  )

  it('name Azure Functions, and not the App Service that it is built on', () => {
    const environment = { WEBSITE_INSTANCE_ID: '1', FUNCTIONS_WORKER_RUNTIME: 'node' }
    expect(() => settings({}, environment)).toThrow('Azure Functions')
  })

  it('warn while the temporary folder cannot be written', async () => {
    const home = join(mkdtempSync(join(tmpdir(), 'hearsay-')), 'tmp')
    onTestFinished(() => rmSync(dirname(home), { recursive: true }))
    writeFileSync(home, '')
    const [source] = sourcesOf({ ...settings({}), neighbours: new Neighbours('shop', '/', home) })
    const self = { name: 'a', host: '127.0.0.1', port: 7946, signal: new AbortController().signal }
    expect(await source.lookup(self)).toEqual(['127.0.0.1:7946'])
    expect(source.warning).toMatch(/temporary folder \(ENOTDIR.*TMPDIR/)
    rmSync(home)
    await source.lookup(self)
    await source.withdraw?.()
    expect(source.warning).toBeUndefined()
  })

  it('need no join addresses with a coordinator', () => {
    const environment = { KUBERNETES_SERVICE_HOST: '1', HEARSAY_COORDINATOR: 'kubernetes' }
    expect(sourcesOf(settings({ key }, environment))).toEqual([])
  })

  it('advertise the private IPv6 address on Fly.io when there is a coordinator', () => {
    const environment = {
      FLY_APP_NAME: 'shop',
      FLY_PRIVATE_IP: 'fdaa::2',
      HEARSAY_COORDINATOR: 'postgres://db',
    }
    expect(settings({ key }, environment).advertise).toEqual({ host: 'fdaa::2' })
  })

  it('listen on all addresses when `insecure` is set without a key, unless all peers are on this machine', () => {
    expect(settings({ insecure: true, join: ['10.0.0.5'] }).hosts).toEqual(['::', '0.0.0.0'])
    expect(settings({ insecure: true }).hosts).toEqual(['127.0.0.1'])
  })

  it.each([
    ['HEARSAY_BOOTSTRAP_TIMEOUT_MS', 'bootstrapTimeoutMs'],
    ['HEARSAY_DRAIN_TIMEOUT_MS', 'drainTimeoutMs'],
    ['HEARSAY_ADVERTISE_LINK_PORT', 'advertiseLinkPort'],
  ])('read the environment variable %s, and reject invalid values', (variable, option) => {
    expect(settings({}, { [variable]: '500' })[option]).toBe(500)
    expect(() => settings({}, { [variable]: '5s' })).toThrow(variable)
    expect(() => settings({ [option]: -1 })).toThrow(option)
  })
})
