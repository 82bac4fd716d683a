import assert from 'node:assert/strict'
import { rmSync } from 'node:fs'
import type { Host } from '../../support/index.ts'
import type { Scenario } from './world.ts'

const oneMachine = {
  HEARSAY_JOIN: undefined,
  HEARSAY_KEY: undefined,
  HEARSAY_COORDINATOR: undefined,
}

/** Gives the host a private address that comes first, and leads to no peer. */
function addDecoyAddress(host: Host, index: number): void {
  host.shell(
    'ip -4 address flush dev eth0',
    `ip address add 172.19.${index}.2/29 dev eth0`,
    `ip address add ${host.address}/16 dev eth0`,
  )
}

/** As `docker run -p 17946:7946/tcp -p 17946:7946/udp -p 28946:8946`. */
function addContainer(host: Host, container: Host): void {
  container.shell('ip link delete eth0')
  const forward = (from: string, port: number): string =>
    `iifname eth0 ${from} dnat to 172.17.0.2:${port};`
  const rules = [
    forward('udp dport 17946', 7946),
    forward('tcp dport 17946', 7946),
    forward('tcp dport 28946', 8946),
  ]
  host.shell(
    `ip link add docker0 up type veth peer name eth0 netns ${container.name}`,
    'ip address add 172.17.0.1/24 dev docker0',
    'echo 1 > /proc/sys/net/ipv4/ip_forward',
    `nft 'table ip nat { chain in { type nat hook prerouting priority -100; ${rules.join(' ')} }; }'`,
    "nft 'table ip nat { chain out { type nat hook postrouting priority 100; oifname eth0 masquerade; }; }'",
  )
  container.shell(
    'ip address add 172.17.0.2/24 dev eth0',
    'ip link set eth0 up',
    'ip route add default via 172.17.0.1',
  )
}

/** Imitations of the networks that platforms have. */
export const platforms: Record<string, Scenario> = {
  'UDP is blocked': async (world) => {
    const hosts = world.hosts(4)
    for (const host of hosts) host.drop('udp dport 7946')
    const [leaving, crashing, ...others] = await world.deploy(hosts)
    await leaving.stop()
    await world.within(1_000, 'the leave is known', () =>
      others.every((each) => each.saw('leave', leaving.name)),
    )
    crashing.losePower()
    await world.within(15_000, 'the crash is known', () =>
      others.every((each) => each.saw('fail', crashing.name)),
    )
  },

  'Fly.io: peers are on IPv6, and DNS answers late': async (world) => {
    const hosts = world.hosts(2)
    const addresses = ['fdaa::a', 'fdaa::b']
    for (const [index, host] of hosts.entries()) {
      addDecoyAddress(host, index)
      host.shell(`ip address add ${addresses[index]}/64 dev eth0 nodad`)
      await world.start(host, { HEARSAY_JOIN: undefined, FLY_APP_NAME: 'shop' })
    }
    world.publish(addresses.map((address) => ({ address })))
    await world.settle()
    const members = await Promise.all(world.running.map((replica) => replica.call('self')))
    assert.deepEqual(
      members.map(({ host }) => host),
      addresses,
    )
  },

  'hosts have two networks, and the seed has no list': async (world) => {
    const hosts = world.hosts(3)
    hosts.forEach(addDecoyAddress)
    const [seed, ...others] = hosts
    await world.start(seed, { HEARSAY_JOIN: undefined })
    await world.deploy(others, { HEARSAY_JOIN: seed.address })
  },

  'a process advertises an address that nobody reaches': async (world) => {
    const hosts = world.hosts(3)
    const [wrong, ...others] = hosts
    addDecoyAddress(wrong, 0)
    await world.deploy(others)
    const starting = world.start(wrong, { HEARSAY_ADVERTISE: '172.19.0.2' })
    await world.within(10_000, 'the setting is named', async () =>
      (await starting).reports('HEARSAY_ADVERTISE'),
    )
    await (await starting).stop()
  },

  '`insecure` alone replaces the key': async (world) => {
    await world.deploy(world.hosts(2), { HEARSAY_KEY: undefined, HEARSAY_INSECURE: 'true' })
  },

  'ECS: ports are mapped, and a plain name has SRV records': async (world) => {
    const hosts = world.hosts(2)
    world.network.zone.services['shop.ecs.test'] = hosts.map(({ name }) => [
      1,
      1,
      17946,
      `${name}.test`,
    ])
    for (const host of hosts) world.network.zone.hosts[`${host.name}.test`] = [host.address]
    for (const host of hosts) {
      const [container] = world.hosts(1)
      addContainer(host, container)
      await world.start(container, {
        HEARSAY_JOIN: 'shop.ecs.test',
        HEARSAY_ADVERTISE: `${host.address}:17946`,
        HEARSAY_ADVERTISE_LINK_PORT: '28946',
      })
    }
    await world.settle()
  },

  'Kubernetes: names need a search domain': async (world) => {
    const hosts = world.hosts(2)
    world.network.zone.hosts['peers.svc.test'] = hosts.map(({ address }) => address)
    world.network.zone.services['_gossip._tcp.peers.svc.test'] = [[1, 1, 7946, 'peers.svc.test']]
    await world.deploy([hosts[0]], { HEARSAY_JOIN: 'peers' })
    const second = await world.start(hosts[1], { HEARSAY_JOIN: '_gossip._tcp.peers' })
    await world.settle()
    assert.equal(second.saw('warning', 'does not resolve'), false)
  },

  'PM2: each reload starts the new process beside the old one': async (world) => {
    await world.deploy(world.hosts(2))
    for (const port of [7947, 7946]) {
      for (const old of world.running) {
        const next = await world.start(old.host)
        assert.equal((await next.call('self')).port, port)
        await world.settle()
        await old.stop()
      }
    }
  },

  'the temporary folder is cleaned': async (world) => {
    const [host] = world.hosts(1)
    await world.deploy([host], oneMachine)
    rmSync(world.network.volume, { recursive: true, maxRetries: 5 })
    await world.deploy([host], oneMachine)
  },

  'Hyper-V: the default port is reserved': async (world) => {
    const [host] = world.hosts(1)
    host.shell('echo 8000 > /proc/sys/net/ipv4/ip_unprivileged_port_start')
    const replica = await world.start(host, oneMachine, [
      'setpriv',
      '--bounding-set=-net_bind_service',
      '--inh-caps=-all',
    ])
    assert.equal((await replica.call('self')).port, 8000)
  },
}
