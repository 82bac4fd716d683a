import type { Heal } from '../../packages/toolkit/src/testing/deployment.ts'
import { type Fleet, ids, type Replica } from './fleet.ts'

export const LINK_PORT = 8946
/** With `minimum`, a singleton has to move to the larger side of a split within this time. */
const SPLIT_FAILOVER_MS = 15_000
/** A connection that a firewall has forgotten is replaced within this time. */
const RECONNECT_MS = 3_000

type Inject = (fleet: Fleet, victim: Replica, durationMs: number) => Heal | undefined

/** What can go wrong around the processes. A fault that does not end by itself returns its end. */
export const faults: Readonly<Record<string, Inject>> = {
  split,
  'cut pair': (fleet, { process }) => {
    // The other end may be the next process that starts.
    const other = fleet.draws.pick([...fleet.running, undefined])
    const index = other?.process.machine.index ?? fleet.replicas.length + 1
    fleet.log('', `the other end is p${index}`)
    const pair = [process.machine.index, index]
    return fleet.world.drop((...ends) => ends.every(({ machine }) => pair.includes(machine.index)))
  },
  'cut from newcomers': (fleet, { process }) => {
    const { length } = fleet.replicas
    return fleet.world.drop(
      (...ends) => ends.includes(process) && ends.some(({ machine }) => machine.index > length),
    )
  },
  'inbound loss': ({ world }, { process }) => world.drop((_from, to) => to === process),
  'outbound loss': ({ world }, { process }) => world.drop((from) => from === process),
  'lossy network': ({ world }) => world.drop(() => true, 0.05),
  'forgotten connections': (fleet, { process }) => {
    process.machine.forgetConnections()
    fleet.emit('silent', RECONNECT_MS)
    return undefined
  },
  'reset connections': (_fleet, { process }) => void process.machine.resetConnections(),
  'closed link ports': ({ running }) => {
    const machines = running.map(({ process }) => process.machine)
    for (const machine of machines) {
      machine.filteredPorts.add(LINK_PORT)
      machine.forgetConnections()
    }
    return () => {
      for (const machine of machines) machine.filteredPorts.clear()
    }
  },
  'blocked thread': freeze('block'),
  pause: freeze('pause'),
  'DNS failure': ({ world: { dns }, draws }) => {
    dns.failure = draws.pick(['ENOTFOUND', 'ESERVFAIL', 'ETIMEOUT'] as const)
    return () => {
      dns.failure = undefined
    }
  },
  'clock jump': ({ draws }, { process: { clockError } }) => {
    const jumpMs = draws.pick([-3_600_000, -30_000, 30_000, 3_600_000])
    clockError.epochMs += jumpMs
    return () => {
      clockError.epochMs -= jumpMs
    }
  },
}

export async function injectFault(fleet: Fleet, fault: string): Promise<void> {
  const { draws } = fleet
  const victim = draws.pick(fleet.running)
  const durationMs = draws.pick([2_000, 8_000, 25_000]) * draws.between(0.6, 1.4)
  fleet.log(victim.id, `FAULT for ${Math.round(durationMs)} ms: ${fault}`)
  const heal = faults[fault](fleet, victim, durationMs)
  await fleet.world.advance(durationMs)
  heal?.()
  fleet.log('', 'THE FAULT ENDS')
}

function split(fleet: Fleet, victim: Replica, durationMs: number): Heal {
  const { running, draws, plan, episode } = fleet
  const others = running.filter((each) => each !== victim)
  const side = [victim, ...draws.sample(others, draws.below(others.length))]
  fleet.log('', `cut off: ${ids(side)}`)
  const hasQuorum = plan.minimum > 1 && running.length - side.length >= plan.minimum
  if (hasQuorum && episode.change === undefined && durationMs > SPLIT_FAILOVER_MS) {
    fleet.emit('failover', side, SPLIT_FAILOVER_MS)
  }
  return fleet.world.partition(side.map(({ process }) => process))
}

function freeze(how: 'block' | 'pause'): Inject {
  return (fleet, victim, durationMs) => {
    victim.frozenUntil = fleet.now + durationMs
    fleet.emit('silent', durationMs)
    victim.process[how](durationMs)
    return undefined
  }
}
