// What happens to whole hosts, in the plans of `draw-host-plan.ts`. These changes need not restore
// the cluster's size, but each leaves a process running.
import type { Heal } from '../../../packages/toolkit/src/testing/deployment.ts'
import { type Fleet, type Inject, ids, isAlive, type Replica } from './fleet.ts'

/** The longer cut outlasts `bootstrapTimeoutMs`. */
const CUTS_MS = [25_000, 80_000]

/** The processes of one host. */
type Host = readonly Replica[]

export const changesOfHosts: Readonly<Record<string, (fleet: Fleet) => Promise<void>>> = {
  'hosts vanish': (fleet) => vanish(fleet, false),
  'hosts are replaced': (fleet) => vanish(fleet, true),
  'all hosts are replaced at once': replaceAll,
  'blue/green': blueGreen,
  'scale-in during a cut': scaleInDuringCut,
  'scale-out during a cut': scaleOutDuringCut,
  'crash loop at new addresses': crashLoop,
  'a host returns as another dies': returnAsAnotherDies,
  'workers restart during a cut': restartDuringCut,
  'workers are killed': killWorkers,
  'split after a block': splitAfterBlock,
}

export const faultsOfHosts: Readonly<Record<string, Inject>> = {
  'split of hosts': (fleet) => cutOff(fleet, drawSome(fleet, hostsOf(fleet))),
}

/** The oldest comes first. */
export function hostsOf({ alive }: Fleet): Host[] {
  const hosts = new Set(alive.map(({ host }) => host))
  return [...hosts].map((host) => alive.filter((each) => each.host === host))
}

/** The oldest or any hosts, and most often nearly half of them. One is left out, if there are two. */
function drawSome({ draws }: Fleet, hosts: readonly Host[]): Host[] {
  const { length } = hosts
  const half = length >> 1
  const count = Math.max(1, draws.pick([1, half, (length - 1) >> 1, draws.below(length)]))
  return draws.chance(0.4) ? hosts.slice(0, count) : draws.sample(hosts, count)
}

/** @param addresses those on the cut-off side. Hosts that are added later are cut off too. */
function cutAddresses(fleet: Fleet, addresses: ReadonlySet<string>): Heal {
  const victims = fleet.alive.filter(({ host }) => addresses.has(host))
  fleet.log('', `cut off: ${ids(victims)}`)
  fleet.troubles.push({ kind: 'other', victims })
  const heal = fleet.cut(
    (from, to) => addresses.has(from.machine.host) !== addresses.has(to.machine.host),
  )
  return () => {
    fleet.log('', `no longer cut off: ${ids(victims)}`)
    heal()
  }
}

function cutOff(fleet: Fleet, hosts: readonly Host[]): Heal {
  return cutAddresses(fleet, new Set(hosts.map(([{ host }]) => host)))
}

function powerOff(fleet: Fleet, host: Host): void {
  fleet.kill(host.filter(isAlive), 'powerOff')
}

async function startHosts(fleet: Fleet, sizes: readonly number[]): Promise<Replica[]> {
  const started: Replica[] = []
  for (const size of sizes) started.push(...(await fleet.startHost(size)))
  return started
}

/** Hosts lose power one after another, and the orchestrator notices that sooner or later. */
async function vanish(fleet: Fleet, isReplaced: boolean): Promise<void> {
  const { draws, world } = fleet
  const hosts = hostsOf(fleet)
  if (hosts.length === 1) return
  const isEvery = isReplaced && hosts.length <= 5 && draws.chance(0.4)
  const gapMs = draws.pick([0, 2_000, 8_000, 15_000, 30_000])
  const laterMs = draws.pick([0, 1_000, 5_000, 40_000])
  const replacing: Promise<unknown>[] = []
  for (const host of isEvery ? hosts : drawSome(fleet, hosts)) {
    powerOff(fleet, host)
    if (isReplaced) replacing.push(world.advance(laterMs).then(() => fleet.startHost(host.length)))
    await world.advance(gapMs * draws.between(0.7, 1.3))
  }
  await Promise.all(replacing)
}

async function replaceAll(fleet: Fleet): Promise<void> {
  const { draws, world } = fleet
  const hosts = hostsOf(fleet)
  for (const host of hosts) powerOff(fleet, host)
  await world.advance(draws.pick([0, 20_000]))
  const sizes = hosts.map(({ length }) => length)
  await startHosts(fleet, sizes)
}

/** As many new hosts join, and then the old ones are stopped, killed or destroyed together. */
async function blueGreen(fleet: Fleet): Promise<void> {
  const { draws, world } = fleet
  const old = hostsOf(fleet)
  const sizes = old.map(({ length }) => length)
  await fleet.untilReady(await startHosts(fleet, sizes))
  await world.advance(draws.pick([0, 8_000, 8_000, 20_000]))
  const how = draws.pick(['powerOff', 'powerOff', 'powerOff', 'crash', 'stop'] as const)
  if (how === 'stop') await Promise.all(old.flat().map((each) => fleet.stop(each)))
  else fleet.kill(old.flat(), how)
}

/** One side misses the goodbyes of the other. */
async function scaleInDuringCut(fleet: Fleet): Promise<void> {
  const { draws, world } = fleet
  const hosts = hostsOf(fleet)
  if (hosts.length === 1) return
  const heal = cutOff(fleet, drawSome(fleet, hosts))
  await world.advance(draws.pick([0, 3_000, 25_000]))
  const leaving = drawSome(fleet, hosts).flat()
  await Promise.all(leaving.map((each) => fleet.stop(each)))
  await world.advance(draws.pick([0, 10_000, 45_000]))
  heal()
}

async function scaleOutDuringCut(fleet: Fleet): Promise<void> {
  const { draws, world } = fleet
  const addresses = new Set(drawSome(fleet, hostsOf(fleet)).map(([{ host }]) => host))
  const heal = cutAddresses(fleet, addresses)
  await world.advance(draws.pick([0, 3_000, 25_000]))
  for (let count = draws.whole(1, 3); count > 0; count--) {
    const address = fleet.newAddress()
    if (draws.chance(0.8)) addresses.add(address)
    await fleet.startHost(draws.pick(fleet.plan.workers ?? [1]), address)
  }
  await world.advance(draws.pick(CUTS_MS))
  heal()
}

/** A container's connections close, but its address vanishes before it can refuse a new one. */
async function crashLoop(fleet: Fleet): Promise<void> {
  const { draws, world } = fleet
  const upMs = draws.pick([500, 2_000, 2_000, 8_000])
  let victims = draws.pick(hostsOf(fleet))
  for (let left = draws.whole(3, 6); left > 0; left--) {
    fleet.kill(victims, 'vanish')
    await world.advance(draws.between(100, 1_000))
    victims = await fleet.startHost(victims.length)
    await world.advance(upMs * draws.between(0.7, 1.3))
  }
}

async function returnAsAnotherDies(fleet: Fleet): Promise<void> {
  const { draws, world } = fleet
  const hosts = hostsOf(fleet)
  if (hosts.length === 1) return
  const [away, dying] = draws.sample(hosts, 2)
  const heal = cutOff(fleet, [away])
  await world.advance(draws.pick([10_000, 30_000, 45_000]))
  powerOff(fleet, dying)
  await world.advance(draws.pick([0, 3_000, 20_000]))
  heal()
  if (draws.chance(0.6)) return
  await world.advance(draws.pick([500, 3_000]))
  const healAgain = cutOff(fleet, [away, draws.pick(hostsOf(fleet))])
  await world.advance(15_000)
  healAgain()
}

async function restartDuringCut(fleet: Fleet): Promise<void> {
  const { draws, world } = fleet
  const hosts = drawSome(fleet, hostsOf(fleet))
  const heal = cutOff(fleet, hosts)
  await world.advance(draws.pick([0, 3_000, 25_000]))
  for (const host of hosts) {
    fleet.kill(host, 'crash')
    await fleet.startHost(host.length, host[0].host)
  }
  await world.advance(draws.pick(CUTS_MS))
  heal()
}

/** Their hosts live on and refuse connections, as after the kernel has run out of memory. */
async function killWorkers(fleet: Fleet): Promise<void> {
  const { draws, world, alive } = fleet
  const victims = draws.pick([drawSome(fleet, hostsOf(fleet)).flat(), alive.slice(1)])
  if (victims.length === 0 || victims.length === alive.length) return
  if (draws.chance(0.4)) await stall(fleet, victims, 'pause', 12_000)
  fleet.kill(victims, 'crash')
  await world.advance(1_000)
}

/** The cut begins just before the blocked processes wake. */
async function splitAfterBlock(fleet: Fleet): Promise<void> {
  const { draws, world } = fleet
  const hosts = hostsOf(fleet)
  const blocked = drawSome(fleet, hosts)
  await stall(fleet, blocked.flat(), 'block', draws.pick([4_000, 15_000]))
  const others = hosts.filter((each) => !blocked.includes(each))
  const heal = cutOff(fleet, draws.sample(others, (others.length >> 1) + 1))
  await world.advance(25_000)
  heal()
}

async function stall(
  fleet: Fleet,
  victims: readonly Replica[],
  how: 'block' | 'pause',
  durationMs: number,
): Promise<void> {
  fleet.log('', `${how} of ${durationMs} ms: ${ids(victims)}`)
  fleet.troubles.push({ kind: how, victims })
  for (const each of victims) {
    fleet.noteStall(each, how, durationMs)
    each.process[how](durationMs)
  }
  await fleet.world.advance(durationMs - 1)
}
