import { LINK_PORT } from './faults.ts'
import type { Fleet, Replica } from './fleet.ts'
import { DEFAULT_LEASE_MS, type Store } from './plan.ts'

/** After a crash or a power loss, a singleton with the default lease has to move within this time. */
const FAILOVER_MS = 10_000
/** After `process.exit()`, it has this long. */
const EXIT_MS = 2_000
/** A host is firewalled for this long before another process crashes. */
const FIREWALLED_MS = 15_000
/** After a crash, a process that is not firewalled decides a claim within this time. */
const DECIDE_MS = 30_000

/** What can happen to the processes of a deployment. Each leaves at least `minimum` running. */
export const changes: Readonly<Record<string, (fleet: Fleet) => Promise<void>>> = {
  'rolling deploy': rollingDeploy,
  'surge deploy': surgeDeploy,
  scaling,
  'one restart': (fleet) => replace(fleet, fleet.draws.pick(fleet.running)),
  crash: (fleet) => killAndRestart(fleet, [fleet.draws.pick(fleet.running)]),
  crashes: (fleet) => killAndRestart(fleet, fleet.drawVictims()),
  'crashes in a row': async (fleet) => {
    const restart = async (victim: Replica): Promise<void> => {
      await fleet.world.advance(fleet.draws.between(0, 10_000))
      await killAndRestart(fleet, [victim])
    }
    await Promise.all(fleet.drawVictims().map(restart))
  },
  'crash loop': crashLoop,
  'crash beside a firewalled host': crashBesideFirewall,
}

/** For the plans of `draw-coordinator-plan.ts` and `variants.ts`. */
export const storeChanges: typeof changes = {
  exit: exitAndRestart,
  'move to a coordinator': (fleet) => move(fleet, 'named'),
  'move to the default store': (fleet) => move(fleet, 'default'),
  'move to the vote': (fleet) => move(fleet, 'vote'),
}

/** For the plans of `host-episodes.ts`. */
export const hostChanges: typeof changes = {
  'late exit': (fleet) => exitAndRestart(fleet, fleet.draws.pick([0, 500, 2_000])),
  'joining holder': joinSlowly,
}

/** Gossip reaches a newcomer some seconds before links do, so it takes locks while it is joining. */
async function joinSlowly(fleet: Fleet): Promise<void> {
  const { draws, running, plan } = fleet
  if (running.length === plan.most) await fleet.stop(draws.pick(running))
  const newcomer = fleet.start()
  const { machine } = newcomer.process
  const filters = [machine.filteredPorts, machine.filteredOutboundPorts]
  fleet.troubles.push({ kind: 'firewall', victims: [newcomer] })
  for (const ports of filters) ports.add(LINK_PORT)
  await fleet.world.advance(draws.between(1_000, 4_500))
  for (const ports of filters) ports.clear()
  await fleet.untilReady([newcomer])
}

/** Replaces every process with one that uses the store. Some deploys end by killing the last old one. */
async function move(fleet: Fleet, store: Store): Promise<void> {
  const { draws, plan, running } = fleet
  fleet.store = store
  if (draws.chance(0.7)) return await draws.pick([rollingDeploy, surgeDeploy])(fleet)
  const [last, ...others] = inDeployOrder(fleet)
  for (const old of others) await replace(fleet, old)
  const isSurge = running.length < plan.most
  if (isSurge) await fleet.untilReady([fleet.start()])
  fleet.kill([last], 'crash')
  if (!isSurge) await fleet.untilReady([fleet.start()])
}

export async function coldStart(fleet: Fleet): Promise<void> {
  const { plan, world, draws } = fleet
  if (plan.dnsOutageMs > 0) {
    world.dns.failure = draws.pick(['ENOTFOUND', 'ESERVFAIL', 'ETIMEOUT'] as const)
  }
  const outage = world.advance(plan.dnsOutageMs).then(() => {
    world.dns.failure = undefined
  })
  const spreadMs = draws.pick([0, 50, 2_000])
  for (let count = 0; count < (plan.workers?.length ?? plan.size); count++) {
    if (plan.workers === undefined) fleet.start()
    else await fleet.startHost(plan.workers[count])
    await world.advance(draws.between(0, spreadMs))
  }
  await Promise.all([outage, fleet.untilReady(fleet.alive)])
}

async function replace(fleet: Fleet, old: Replica): Promise<void> {
  await fleet.stop(old)
  await fleet.world.advance(fleet.draws.between(100, 1_500))
  await fleet.untilReady([fleet.start(old)])
}

function inDeployOrder({ running, draws }: Fleet): Replica[] {
  return draws.pick([running, running.toReversed(), draws.sample(running, running.length)])
}

async function rollingDeploy(fleet: Fleet): Promise<void> {
  for (const old of inDeployOrder(fleet)) await replace(fleet, old)
}

/** New processes start first, and as many old ones stop as soon as those are ready. */
async function surgeDeploy(fleet: Fleet): Promise<void> {
  const old = inDeployOrder(fleet)
  const room = fleet.plan.most - old.length
  if (room === 0) return await rollingDeploy(fleet)
  const surge = fleet.draws.pick([1, room])
  while (old.length > 0) {
    const batch = old.splice(0, surge)
    await fleet.untilReady(batch.map(() => fleet.start()))
    await Promise.all(batch.map((each) => fleet.stop(each)))
  }
}

async function scaling(fleet: Fleet): Promise<void> {
  const { plan, draws, running } = fleet
  const more = draws.whole(plan.minimum, plan.most) - running.length
  if (more >= 0) await fleet.untilReady(Array.from({ length: more }, () => fleet.start()))
  else await Promise.all(draws.sample(running, -more).map((each) => fleet.stop(each)))
}

async function killAndRestart(fleet: Fleet, victims: readonly Replica[]): Promise<void> {
  const { draws, plan, episode } = fleet
  const how = draws.pick(['crash', 'crash', 'powerOff'] as const)
  fleet.kill(victims, how)
  if (episode.faults.length === 0 && fleet.running.length >= plan.minimum) {
    const longerMs = Math.max(0, fleet.longestLeaseMs - DEFAULT_LEASE_MS)
    fleet.emit('failover', victims, FAILOVER_MS + longerMs)
  }
  await fleet.world.advance(draws.pick([300, 3_000, 12_000]))
  await fleet.untilReady(victims.map((each) => fleet.start(each)))
}

async function exitAndRestart(fleet: Fleet, listenersMs = 0): Promise<void> {
  const { draws, running, episode, plan } = fleet
  // The youngest process is likely to run the singleton.
  const victim = draws.pick([running[running.length - 1], draws.pick(running)])
  await victim.process.turn()
  fleet.kill([victim], 'exit', listenersMs)
  if (episode.faults.length === 0 && fleet.running.length >= plan.minimum) {
    fleet.emit('failover', [victim], listenersMs + EXIT_MS)
  }
  await fleet.world.advance(listenersMs + draws.pick([1_500, 3_000]))
  await fleet.untilReady([fleet.start(victim)])
}

/** Gossip reaches one host, but links do not. Meanwhile another process crashes and is replaced. */
async function crashBesideFirewall(fleet: Fleet): Promise<void> {
  const { draws, world, plan, running, episode } = fleet
  const isNew = running.length < plan.most && draws.chance(0.5)
  const walled = isNew ? fleet.start() : draws.pick(running)
  const others = running.filter((each) => each !== walled)
  const { machine } = walled.process
  const filters = [machine.filteredPorts, machine.filteredOutboundPorts]
  fleet.log(walled.id, 'IS FIREWALLED')
  fleet.troubles.push({ kind: 'firewall', victims: [walled] })
  for (const ports of filters) ports.add(LINK_PORT)
  machine.forgetConnections()
  await world.advance(FIREWALLED_MS + plan.dnsLagMs)
  if (others.length >= Math.max(2, plan.minimum)) {
    const victim = draws.pick([others[0], draws.pick(others)])
    fleet.kill([victim], 'crash')
    await world.advance(draws.pick([300, 3_000]))
    fleet.start(victim)
    const caller = draws.pick(others.filter((each) => each !== victim))
    const withinMs = DECIDE_MS + plan.dnsLagMs
    if (episode.faults.length === 0) fleet.emit('decides', caller, withinMs)
    await world.advance(withinMs)
  }
  for (const ports of filters) ports.clear()
  fleet.log(walled.id, 'IS NO LONGER FIREWALLED')
  await fleet.untilReady(fleet.alive)
}

/** One replica crashes again and again, a few seconds after each start. */
async function crashLoop(fleet: Fleet): Promise<void> {
  const { draws, world } = fleet
  const upMs = draws.pick([200, 2_000, 8_000])
  const restarts: Replica[] = []
  let victim = draws.pick(fleet.running)
  for (let left = 3; left >= 0; left--) {
    fleet.kill([victim], 'crash')
    await world.advance(draws.between(100, 1_000))
    if (left === 0) fleet.emit('looped', restarts)
    victim = fleet.start(victim)
    restarts.push(victim)
    if (left > 0) await world.advance(upMs * draws.between(0.7, 1.3))
  }
  await fleet.untilReady([victim])
}
