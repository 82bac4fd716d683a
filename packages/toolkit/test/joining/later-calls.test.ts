import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { kubernetes } from '../../src/coordinators/kubernetes.ts'
import { mongodb } from '../../src/coordinators/mongodb.ts'
import { mysql } from '../../src/coordinators/mysql.ts'
import { postgres } from '../../src/coordinators/postgres.ts'
import { joinCluster } from '../../src/index.ts'
import { checkLaterCall } from '../../src/later-call.ts'

const key = (byte) => Buffer.alloc(32, byte).toString('base64')

/** A first call, and a function that makes a later one and returns all warnings so far. */
function joinedWith(options, variables = {}) {
  const warnings = []
  const logger = { info: () => undefined, warn: (text) => warnings.push(text) }
  const first = {
    options: { logger, ...options },
    variables: { HEARSAY_LABEL: 'shop', ...variables },
  }
  return (later) => checkLaterCall(later, first).then(() => warnings)
}

/** The options of a module that is evaluated again, as Next.js and hot reloads do. */
const reloaded = () => ({
  app: 'shop',
  key: [key(1)],
  meta: { zone: 'a' },
  join: () => ['10.0.0.5'],
  coordinator: postgres('postgres://db/shop'),
})

describe('a later call of joinCluster', () => {
  it.each([
    ['repeats the first call', reloaded()],
    ['has no options', {}],
    ['has some of the options', { app: 'shop' }],
    ['has an undefined option', { minimum: undefined }],
    ['names the process', { name: 'a' }],
    ['has a new logger', { logger: { id: 7, info: () => undefined, warn: () => undefined } }],
  ])('is accepted in silence if it %s', async (_, later) => {
    expect(await joinedWith(reloaded())(later)).toEqual([])
  })

  it.each([
    [{ app: 'shop' }, {}],
    [{ key: key(1) }, { HEARSAY_KEY: key(1) }],
    [{ key: ['01'.repeat(32), key(2)] }, { HEARSAY_KEY: `${key(1)},${key(2)}` }],
    [{ join: ['127.0.0.2', '127.0.0.1'] }, { HEARSAY_JOIN: '127.0.0.1,127.0.0.2' }],
    [{ join: 'auto', signals: true, thread: true, insecure: false, meta: {} }, {}],
    [{ leaseMs: 8_000, drainTimeoutMs: 25_000, bind: { host: '127.0.0.1' } }, {}],
    [{ settings: { probeIntervalMs: 1_000, gossipVerifyIncoming: undefined } }, {}],
    [{ bind: { host: '0.0.0.0' } }, { HEARSAY_INSECURE: '1', HEARSAY_JOIN: '10.0.0.5' }],
    [{ insecure: true }, { HEARSAY_KEY: key(1) }],
    [{ minimum: 2 }, { HEARSAY_MINIMUM: '2' }],
  ])('is accepted in silence for values in effect: %j with %j', async (later, variables) => {
    expect(await joinedWith({}, variables)(later)).toEqual([])
  })

  it.each([
    ['postgres://a:old@db/shop', postgres('postgresql://a:new@db:5432/shop')],
    ['postgres://db/shop', postgres({ host: 'db', database: 'shop' })],
    ['postgres://db/shop', postgres(new URL('postgres://db/shop'))],
    ['mysql://db/shop', mysql(new URL('mysql://db/shop'))],
    ['mongodb://db/shop', mongodb(new URL('mongodb://db/shop'))],
    ['mysql://db/shop', mysql('mysql://db:3306/shop')],
    ['mongodb://db/shop', mongodb('mongodb://db/shop')],
    ['kubernetes:web', kubernetes({ service: 'web' })],
  ])('is accepted with an object for the coordinator %s', async (text, coordinator) => {
    expect(await joinedWith({}, { HEARSAY_COORDINATOR: text })({ coordinator })).toEqual([])
  })

  it.each([
    ['postgres://db/shop', postgres('postgres://other/shop')],
    ['postgres://db/shop', postgres('postgres://db:5433/shop')],
    ['postgres://db/shop', postgres('postgres://db/other')],
    ['postgres://db/shop', postgres('postgres://db/shop', { schema: 'other' })],
    ['postgres://a@/shop?host=/one', postgres('postgres://a@/shop?host=/two')],
    ['mysql://db/shop', mysql('mysql://db/other')],
    ['mongodb://db/shop', mongodb('mongodb://db/other')],
    ['kubernetes', kubernetes({ namespace: 'other' })],
  ])('is refused with another store than %s', async (text, coordinator) => {
    const calling = joinedWith({ coordinator: text })({ coordinator })
    await expect(calling).rejects.toThrow('for: coordinator. ')
  })

  it.each([
    ['minimum', { minimum: 2 }],
    ['app', { app: 'other' }],
    ['key', { key: [key(1), key(2)] }],
    ['join', { join: [] }],
    ['coordinator', { coordinator: 'postgres://other' }],
    ['coordinator', { coordinator: postgres('postgres://other') }],
    ['coordinator', { coordinator: { name: 'other', connect: () => undefined } }],
    ['settings', { settings: { gossipVerifyIncoming: false } }],
    ['settings', { settings: { gossipVerifyOutgoing: false } }],
    ['settings', { settings: { skipInboundLabelCheck: true } }],
  ])('is refused if it has another %s', async (option, later) => {
    await expect(joinedWith(reloaded())(later)).rejects.toThrow(`or none, for: ${option}. `)
  })

  it.each([
    ['key', {}, { key: key(1), meta: { zone: 'a' } }],
    ['join', { join: ['127.0.0.1'] }, { join: ['127.0.0.1', '127.0.0.2'] }],
    ['bind', { insecure: true, join: [] }, { bind: { host: '10.0.0.5' } }],
    ['insecure', { join: () => [] }, { join: () => [], insecure: true }],
    ['insecure', { join: [] }, { insecure: true }],
  ])('to a process without a key is refused for %s alone', async (option, first, later) => {
    await expect(joinedWith(first)(later)).rejects.toThrow(`or none, for: ${option}. `)
  })

  it.each([
    ['meta', () => ({ meta: { startedAt: Math.random() } })],
    ['bind', () => ({ bind: { host: '10.0.0.5', port: 9_000 } })],
    ['advertise', () => ({ advertise: { port: 9_000 } })],
    ['logger', () => ({ logger: false })],
    ['signals', () => ({ signals: false })],
    ['leaseMs', () => ({ leaseMs: 6_000 })],
    ['leaseMs', () => ({ coordinator: postgres('postgres://db/shop', { leaseMs: 30_000 }) })],
    ['settings', () => ({ settings: { probeIntervalMs: 2_000 } })],
  ])('warns once of another %s', async (option, later) => {
    const call = joinedWith(reloaded())
    await Promise.all([call(later()), call(later())])
    expect(await call(later())).toEqual([expect.stringContaining(`not change: ${option}. `)])
  })

  it.each([
    [null, {}],
    [{}, null],
    [{}, 1],
  ])('warns if a field of meta changes from %j to %j', async (first, later) => {
    const warnings = await joinedWith({ meta: { zone: first } })({ meta: { zone: later } })
    expect(warnings).toEqual([expect.stringContaining('not change: meta. ')])
  })

  it("warns of another leaseMs in Kubernetes's own options", async () => {
    const call = joinedWith({ coordinator: 'kubernetes' })
    const warnings = await call({ coordinator: kubernetes({ leaseMs: 30_000 }) })
    expect(warnings).toEqual([expect.stringContaining('not change: leaseMs. ')])
  })

  it('is accepted with a custom coordinator that a reload has created anew', async () => {
    const custom = (id) => ({ coordinator: { name: 'etcd', id, connect: () => undefined } })
    expect(await joinedWith(custom(1))(custom(2))).toEqual([])
  })

  it('is refused with a custom coordinator whose getter gives another store', async () => {
    const etcd = (address) =>
      new (class {
        name = 'etcd'
        get storeAddress() {
          return address
        }
        connect() {}
      })()
    const calling = joinedWith({ coordinator: etcd('one') })({ coordinator: etcd('two') })
    await expect(calling).rejects.toThrow('for: coordinator. ')
  })

  it('is refused for an option that it has as a getter', async () => {
    class Options {
      get minimum() {
        return 2
      }
    }
    await expect(joinedWith({})(new Options())).rejects.toThrow('for: minimum. ')
  })

  const here = { app: 'shop', bind: { port: 0 }, thread: false, logger: false }

  it('rejects a coordinator after an imported module has joined without one', async () => {
    const first = joinCluster(here)
    onTestFinished(async () => (await first).leave())
    const later = joinCluster({ coordinator: 'postgres://db' })
    await expect(later).rejects.toMatchObject({ code: 'ERR_CONFIG' })
    expect(await joinCluster({ signals: true })).toBe(await first)
  })

  it('rejects the key of a variable that was loaded after the first call', async () => {
    const first = await joinCluster(here)
    onTestFinished(() => first.leave())
    vi.stubEnv('HEARSAY_KEY', key(1))
    onTestFinished(() => vi.unstubAllEnvs())
    await expect(joinCluster({ key: key(1) })).rejects.toThrow('for: key. ')
  })
})
