// Node, Bun and Deno in one cluster with a key.
import { expect, it } from 'vitest'
import { createNetwork, type Environment, type Host } from '../../support/index.ts'
import { untilWatched } from '../../support/watches.ts'
import { Fixture, type Runtime } from './runtimes.ts'

const MIXED = ['Node', 'Bun', 'Deno'] as const
const MEGABYTE = 2 ** 20

let started = 0
function start(runtime: Runtime, host: Host, env: Environment) {
  const name = `${runtime.split(' ')[0]}-${++started}`
  return Fixture.start(runtime, 'replica.mjs', name, { host, env })
}

const everywhere = (replicas: Fixture[], name: string, ...args: unknown[]) =>
  Promise.all(replicas.map((each) => each.call(name, ...args)))

async function startAll(hosts: Host[], env: Environment) {
  const replicas = await Promise.all(
    MIXED.map((runtime, index) => start(runtime, hosts[index], env)),
  )
  await everywhere(replicas, 'ready', 3)
  return replicas
}

/** Uses each feature from every replica, and remembers what must still hold in later rounds. */
function exercise() {
  const keys: string[] = []
  let [uses, token] = [0, 0n]
  return async (replicas: Fixture[]) => {
    const names = replicas.map(({ name }) => name).sort()
    const round = `round ${uses}`
    const claims = await everywhere(replicas, 'claim', round)
    expect(claims.filter(Boolean)).toHaveLength(1)
    expect(await everywhere(replicas, 'claim', 'round 0')).not.toContain(true)
    for (const each of replicas) {
      const key = `${round} ${each.name}`
      keys.push(key)
      uses++
      await each.call('set', key)
      await each.call('produce', key)
      await each.call('publish', key)
      for (const other of replicas) {
        await other.event({ type: 'heard', from: each.name, data: key })
        expect(await each.call('ask', other.name, MEGABYTE)).toBe(MEGABYTE)
        expect(await other.call('read', key)).toEqual([each.name, key])
      }
      expect(await each.call('add')).toBe(uses)
      expect(await each.call('take')).toBe(1_000 - uses)
      const next = BigInt(await each.call('lock'))
      expect(next).toBeGreaterThan(token)
      token = next
    }
    const { owner } = await replicas[0].call('view')
    const view = { members: names, online: names, keys: keys.toSorted(), owner, status: 'healthy' }
    await expect.poll(() => everywhere(replicas, 'view')).toEqual(replicas.map(() => view))
    const leaders = async () => (await everywhere(replicas, 'isLeader')).filter(Boolean)
    await expect.poll(leaders).toHaveLength(1)
    expect(replicas.flatMap(({ events }) => events.filter(({ type }) => type === 'gap'))).toEqual(
      [],
    )
  }
}

it('every feature keeps working through a deploy that changes the JavaScript runtime of each host', async () => {
  const network = await createNetwork()
  const hosts = network.publish(network.hosts(3))
  const replicas = await startAll(hosts, network.sharedFile)
  const useAll = exercise()
  await useAll(replicas)
  for (const [index, host] of hosts.entries()) {
    // For a moment two share a host, where they meet without TCP if they can.
    const next = await start(MIXED[(index + 1) % 3], host, network.sharedFile)
    await everywhere([next, ...replicas], 'ready', 4)
    await useAll([next, ...replicas])
    const old = replicas[index]
    await old.stop()
    replicas[index] = next
    await useAll(replicas)
  }
})

it.for(MIXED)(
  'when a process on %s publishes a message just before it exits, the other processes receive it',
  async (runtime) => {
    const network = await createNetwork()
    const replicas = await startAll(network.publish(network.hosts(3)), network.sharedFile)
    const [leaving] = replicas.splice(MIXED.indexOf(runtime), 1)
    await leaving.call('publish', 0)
    for (const each of replicas) await each.event({ type: 'heard', data: 0 })
    await expect(leaving.call('publishAndExit', 100)).rejects.toThrow('ended (0)')
    for (const each of replicas) {
      expect(await each.event(({ type, data }) => type === 'gap' || data === 100)).toMatchObject({
        data: 100,
      })
    }
  },
)

it.for(MIXED)(
  'a process on %s notices at once when each of the other processes is killed',
  async (runtime) => {
    const network = await createNetwork()
    const hosts = network.publish(network.hosts(3))
    // A suspicion lasts so long that only a watch can find a crash.
    const env = { ...network.sharedFile, HEARSAY_SET: 'suspicionMultiplier=100' }
    const all = await Promise.all(MIXED.map((each, index) => start(each, hosts[index], env)))
    await everywhere(all, 'ready', 3)
    const survivor = all[MIXED.indexOf(runtime)]
    for (const [killed, victim] of all.filter((each) => each !== survivor).entries()) {
      await untilWatched(hosts[all.indexOf(victim)], 2 - killed)
      await victim.kill()
      await expect
        .poll(async () => (await survivor.call('view')).members)
        .not.toContain(victim.name)
    }
  },
)

it('a process with another key receives no data, on any runtime', async () => {
  const network = await createNetwork()
  const hosts = network.publish(network.hosts(6))
  const replicas = await startAll(hosts, network.sharedFile)
  const env = {
    HEARSAY_KEY: Buffer.alloc(32, 9).toString('base64'),
    HEARSAY_JOIN: hosts[1].address,
    HEARSAY_COORDINATOR: 'sqlite',
  }
  const strangers = await Promise.all(
    MIXED.map((each, index) => start(each, hosts[3 + index], env)),
  )
  await replicas[1].printed('key')
  expect(await everywhere(replicas, 'publish', 'secret')).toEqual(Array(3).fill({ receivers: 3 }))
  for (const each of strangers) {
    expect(await each.call('view')).toMatchObject({ members: [each.name] })
    expect(each.output).not.toContain('secret')
  }
})
