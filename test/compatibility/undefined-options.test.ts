// An option that is `undefined` counts as absent. `npm run surface` checks that the types allow it.
// The names come from the product, so a new option is covered without a change here.
import { openGoExampleStore, openNativeStore } from '@hearsay/kv'
import { lan, Memberlist, MemoryNetwork } from '@hearsay/memberlist'
import { Serf } from '@hearsay/serf'
import { scenarioFrom } from '@hearsay/simulator'
import { createTestNetwork } from 'hearsay/testing'
import { expect, it, onTestFinished } from 'vitest'
import { defaultKvSettings } from '../../packages/kv/src/settings.ts'
import { ignoreStalls } from '../support/stalls.ts'

ignoreStalls()

const allUndefined = (names) => Object.fromEntries(names.map((name) => [name, undefined]))

/** The toolkit lists the options of a call when it gets an unknown one. */
async function namesOf(call) {
  const refusal = await (async () => await call({ unknown: 1 }))().catch((error) => error)
  return /The options are (.+)\.$/.exec(refusal.message)[1].split(', ')
}

const open = () => ({ where: () => 'here' })

it.each(
  Object.entries({
    join: async (_, options, network) => (await network.join(options)).health(),
    coordinator: (_, options, network) => network.coordinator(options).name,
    ready: (cluster, options) => cluster.ready({ ...options, members: 1 }),
    on: (cluster, options) => typeof cluster.on('join', open, options),
    overview: (cluster, options) => cluster.overview(options),
    publish: (cluster, options) => cluster.topic('a').publish(1, options),
    subscribe: (cluster, options) => typeof cluster.topic('a').subscribe(open, options),
    ask: (cluster, options) => {
      cluster.handle('echo', (data) => data)
      return cluster.ask(cluster.self, 'echo', 7, options)
    },
    claim: (cluster, options) => cluster.claim('a', { ...options, ttlMs: 1_000 }),
    lock: (cluster, options) => cluster.lock('a', () => 'done', options),
    objects: (cluster, options) =>
      cluster
        .objects('a', { ...options, open })
        .get('b')
        .where(),
    'objects of others': (cluster, options) => typeof cluster.objects('a', options).get,
    streams: (cluster, options) => typeof cluster.streams('a', options).read,
    presence: (cluster, options) => cluster.presence('a', options).list(),
    set: (cluster, options) => cluster.map('a').set('b', 1, options),
    delete: (cluster, options) => cluster.map('a').delete('b', options),
  }),
)(
  '%s treats options set to undefined like missing options',
  { tags: 'slow' },
  async (_name, call) => {
    const outcomeWith = async (options) => {
      await using network = createTestNetwork()
      const calling = Promise.resolve(call(await network.join(), options, network))
      calling.catch(() => undefined)
      await network.advance(100)
      return await calling
    }
    const options = allUndefined(await namesOf(outcomeWith))
    expect(await outcomeWith(options)).toEqual(await outcomeWith({}))
  },
)

it.each([Memberlist, Serf])(
  '$name uses the defaults for settings that are undefined',
  async (kind) => {
    const settingsWith = async (options) => {
      const transport = await new MemoryNetwork().transport({ host: '10.0.0.1', port: 7_946 })
      const member = await kind.create({ ...options, transport })
      await member.shutdown()
      return (member.memberlist ?? member).settings
    }
    const others = ['name', 'bind', 'advertise', 'meta', 'label', 'secretKey', 'delegate', 'tags']
    const options = allUndefined([...Object.keys(lan()), ...others])
    expect(await settingsWith(options)).toEqual(await settingsWith({}))
  },
)

it.each([openNativeStore, openGoExampleStore])(
  '$name uses its defaults for options that are undefined',
  async (openStore) => {
    await using store = await openStore(
      allUndefined([...Object.keys(defaultKvSettings), 'storage']),
    )
    expect(store.stats().maxBytes).toBe(defaultKvSettings.maxBytes)
  },
)

it("undefined overrides do not replace the values in a scenario's file", () => {
  const file = { scenario: 'crash', nodes: 7, profile: 'wan' }
  const over = allUndefined(['nodes', 'profile', 'settings', 'rules', 'network', 'forMs'])
  expect(scenarioFrom(file, 'file', over)).toEqual(scenarioFrom(file, 'file'))
})

it('a member treats a signal or delegate of null as missing', async () => {
  const network = new MemoryNetwork()
  const start = async (host) => {
    const transport = await network.transport({ host, port: 7_946 })
    return await Memberlist.create({ name: host, transport, delegate: null })
  }
  const [one, two] = [await start('10.0.0.1'), await start('10.0.0.2')]
  onTestFinished(() => Promise.all([one.shutdown(), two.shutdown()]))
  expect(await one.join(['10.0.0.2'], { signal: null })).toMatchObject({ joined: 1 })
  await one.sendReliable('10.0.0.2', 'hi', { signal: null })
})
