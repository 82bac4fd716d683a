import assert from 'node:assert/strict'
import { setTimeout as wait } from 'node:timers/promises'
import type { Replica } from './replica.ts'
import type { Scenario, World } from './world.ts'

const atLeastTwo = { HEARSAY_MINIMUM: '2' }
const DNS_LAG_MS = 10_000

function singletonMoves(world: World, limitMs: number, to: readonly Replica[]): Promise<void> {
  return world.within(limitMs, 'the singleton moves', () =>
    to.some(({ name }) => name === world.history.leader),
  )
}

function coldStart(minimum?: string): Scenario {
  return async (world) => {
    const hosts = world.hosts(3)
    const all = await Promise.all(
      hosts.map((host) => world.start(host, { HEARSAY_MINIMUM: minimum })),
    )
    const claims = Promise.all(all.map((replica) => replica.call('claim', 'report')))
    await wait(DNS_LAG_MS)
    assert.equal((await all[0].call('health')).status, 'joining')
    world.publish(hosts)
    assert.deepEqual((await claims).sort(), [false, false, true])
    await world.checkNoJobLost()
  }
}

/** Every host still reaches the file, so only `minimum` takes the singleton from its holder. */
function split(hasMinimum: boolean): Scenario {
  return async (world) => {
    await world.deploy(world.hosts(3), hasMinimum ? atLeastTwo : {})
    const [holder, ...others] = await world.leader()
    const heal = world.cut(
      holder.host,
      others.map(({ host }) => host),
    )
    await world.until('the holder is alone', () =>
      others.every(({ name }) => holder.saw('fail', name)),
    )
    if (hasMinimum) await singletonMoves(world, 10_000, others)
    await world.checkNoJobLost()
    if (!hasMinimum) assert.deepEqual(world.history.of('resigns'), [])
    heal()
    await world.settle()
  }
}

/** Faults and deploys. After each, the suite checks that no job or singleton ran twice. */
export const once: Record<string, Scenario> = {
  'a key is added to a running cluster': async (world) => {
    await world.deploy(world.hosts(3), { HEARSAY_KEY: undefined, HEARSAY_INSECURE: 'true' })
    const steps = [
      'gossipVerifyIncoming=false,gossipVerifyOutgoing=false',
      'gossipVerifyIncoming=false',
      '',
    ]
    for (const step of steps) {
      for (const old of world.running) {
        await old.stop()
        await world.start(old.host, { HEARSAY_SET: step })
        await world.settle()
        await world.jobs(1)
      }
    }
  },

  'a rolling deploy keeps claims and the map': async (world) => {
    const [first] = await world.deploy(world.hosts(3))
    assert.equal(await first.call('claim', 'report'), true)
    await first.call('fillMap', 500)
    for (const old of world.running) {
      await world.deploy(world.hosts(1))
      await old.stop()
      old.host.drop()
    }
    for (const replica of world.running) {
      assert.equal(await replica.call('claim', 'report'), false)
      await world.until('the map is whole', async () => (await replica.call('mapSize')) === 500)
    }
    assert.deepEqual(world.history.of('fail'), [])
    await world.checkNoJobLost()
  },

  'a newcomer cannot reach the holder': async (world) => {
    await world.deploy(world.hosts(2), atLeastTwo)
    const [holder] = await world.leader()
    const [host] = world.hosts(1)
    world.cut(host, [holder.host])
    world.publish([host])
    await world.start(host, atLeastTwo)
    await world.jobs(40)
  },

  'a split cuts the holder off': split(false),
  'a split cuts the holder off, with a minimum': split(true),

  'three start while DNS lags': coldStart(),
  'three start while DNS lags, with a minimum': coldStart('2'),

  'the holder loses power': async (world) => {
    await world.deploy(world.hosts(3))
    const [holder, ...others] = await world.leader()
    holder.losePower()
    await singletonMoves(world, 10_000, others)
  },

  'a firewall forgets the connections of one host': async (world) => {
    const [{ host }] = await world.deploy(world.hosts(3))
    const links = host.shell("ss -Htn state established '( sport = :8946 or dport = :8946 )'")
    const ports = [...links.matchAll(/:(\d+)\s/g)].flatMap(([, port]) =>
      port === '8946' ? [] : port,
    )
    for (const replica of world.running) {
      for (const side of ['sport', 'dport']) replica.host.drop(`tcp ${side} { ${ports.join()} }`)
    }
    await world.within(3_000, 'requests work again', () => world.isConnected())
    await world.checkNoJobLost()
  },

  'the link port is closed': async (world) => {
    const hosts = world.hosts(3)
    for (const host of hosts) host.drop('tcp dport 8946')
    world.publish(hosts)
    const all = await Promise.all(hosts.map((host) => world.start(host)))
    for (const replica of all) await world.until('the port is named', () => replica.reports('8946'))
    for (const host of hosts) host.heal()
    await world.settle()
  },

  'the advertised address is wrong': async (world) => {
    await world.deploy(world.hosts(2))
    const [host] = world.hosts(1)
    world.publish([host])
    const lost = await world.start(host, { HEARSAY_ADVERTISE: `${world.network.subnet}.9.9` })
    await world.within(10_000, 'it warns', () => lost.saw('warning', 'HEARSAY_ADVERTISE'))
    await world.until('health() names the setting', () => lost.reports('HEARSAY_ADVERTISE'))
    await world.jobs(30)
  },

  'every advertised address is wrong': async (world) => {
    const hosts = world.hosts(2)
    world.publish(hosts)
    await world.start(hosts[0], { HEARSAY_ADVERTISE: `${world.network.subnet}.9.1` })
    await world.settle()
    const second = await world.start(hosts[1], { HEARSAY_ADVERTISE: `${world.network.subnet}.9.2` })
    await world.until('the setting is named', () => second.reports('HEARSAY_ADVERTISE'))
    await world.until('gossip loses the first', () => second.saw('fail', 'app1'))
    const tries = () => world.history.of('tried').filter(({ who }) => who === second.name).length
    const goal = tries() + 20
    await world.until('the second tries more jobs', () => tries() >= goal)
    await second.stop()
    await world.checkNoJobLost()
  },

  'many live claims do not hold up a singleton': async (world) => {
    await world.deploy(world.hosts(3))
    assert.equal(await world.running[0].call('claimMany', 110_000), 110_000)
    const [holder, ...others] = await world.leader()
    await holder.stop()
    await singletonMoves(world, 3_000, others)
  },
}
