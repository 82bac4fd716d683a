import type { Fleet, Replica } from './fleet.ts'

/** After a crash or a power loss, a singleton has to move within this time. */
const FAILOVER_MS = 10_000

/** What can happen to the processes of a deployment. Each leaves at least `minimum` running. */
export const changes: Readonly<Record<string, (fleet: Fleet) => Promise<void>>> = {
  'rolling deploy': rollingDeploy,
  'surge deploy': surgeDeploy,
  scaling,
  'one restart': (fleet) => replace(fleet, fleet.draws.pick(fleet.running)),
  crash: (fleet) => killAndRestart(fleet, 1, 'crash'),
  'power loss': (fleet) => killAndRestart(fleet, 1, 'powerOff'),
  'majority restart': (fleet) => {
    const { length } = fleet.running
    return killAndRestart(fleet, fleet.draws.whole(Math.floor(length / 2) + 1, length), 'crash')
  },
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
  for (let count = 0; count < plan.size; count++) {
    fleet.start()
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

async function killAndRestart(
  fleet: Fleet,
  count: number,
  how: 'crash' | 'powerOff',
): Promise<void> {
  const { draws, plan, episode } = fleet
  const victims = draws.sample(fleet.running, count)
  fleet.kill(victims, how)
  if (count === 1 && episode.fault === undefined && fleet.running.length >= plan.minimum) {
    fleet.emit('failover', victims, FAILOVER_MS)
  }
  await fleet.world.advance(draws.pick([300, 3_000, 12_000]))
  await fleet.untilReady(victims.map((each) => fleet.start(each)))
}
