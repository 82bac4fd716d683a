import type { Heal } from '../../../packages/toolkit/src/testing/deployment.ts'
import type { VirtualProcess } from '../../../packages/toolkit/src/testing/virtual-process.ts'
import { coordinatorFaults } from './coordinator-faults.ts'
import { type Fleet, type Inject, ids, type Replica } from './fleet.ts'
import { faultsOfHosts } from './host-changes.ts'
import { oneSidedVerdict } from './one-sided-verdict.ts'
import { refusals, SHORT_OUTAGES_MS } from './refusals.ts'
import { stalls } from './stalls.ts'

export const LINK_PORT = 8946
/** With `minimum`, a singleton has to move to the larger side of a split within this time. */
const SPLIT_FAILOVER_MS = 15_000
/** Faults with durations of their own, such as those that outlast a lease or gossip's memory. */
const DURATIONS_MS: Readonly<Partial<Record<string, (fleet: Fleet) => number[]>>> = {
  isolation: () => [15_000, 70_000],
  'long cut of links': () => [45_000, 90_000],
  'one-sided verdict': () => [20_000],
  'tunnel restarts': () => SHORT_OUTAGES_MS,
  'gossip proxy restarts': () => [1_000, 3_400],
  'long steps': ({ extraLeaseMs }) => [25_000 + 1.5 * extraLeaseMs],
}

/** What can go wrong around the processes. */
export const faults: Readonly<Record<string, Inject>> = {
  ...stalls,
  ...refusals,
  split,
  isolation: (fleet, { process }) => fleet.cut((...ends) => ends.includes(process)),
  'cut pair': (fleet, { process }) => {
    // The other end may be the next process that starts.
    const other = fleet.draws.pick([...fleet.running, undefined])
    const index = other?.process.machine.index ?? fleet.replicas.length + 1
    fleet.log('', `the other end is p${index}`)
    const pair = [process.machine.index, index]
    return fleet.cut((...ends) => ends.every(({ machine }) => pair.includes(machine.index)))
  },
  'cut from newcomers': (fleet, { process }) => {
    const { length } = fleet.replicas
    return fleet.cut(
      (...ends) => ends.includes(process) && ends.some(({ machine }) => machine.index > length),
    )
  },
  'inbound loss': (fleet, { process }) => fleet.cut((_from, to) => to === process),
  'outbound loss': (fleet, { process }) => fleet.cut((from) => from === process),
  'lossy network': ({ world }) => world.drop(() => true, 0.05),
  'forgotten connections': (_fleet, { process }) => void process.machine.forgetConnections(),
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
  'coordinator outage': (fleet) => {
    const victims = fleet.drawVictims()
    fleet.log('', `cut off from the coordinator: ${ids(victims)}`)
    const runtimes = victims.map(({ process }) => process.runtime)
    return fleet.atCoordinators((each) => each.cut(runtimes))
  },
  'DNS failure': ({ world: { dns }, draws }) => {
    dns.failure = draws.pick(['ENOTFOUND', 'ESERVFAIL', 'ETIMEOUT'] as const)
    return () => {
      dns.failure = undefined
    }
  },
  'clock jump': (fleet, victim) => {
    const jumpMs = fleet.draws.pick([-3_600_000, -30_000, 30_000, 3_600_000])
    // As the manual says, a jump back during a suspension hides that from the holder.
    const jump = (byMs: number): void => {
      const stoppedMs = victim.stoppedUntil - fleet.now
      if (byMs < 0 && stoppedMs >= 0) fleet.world.after(stoppedMs + 1, () => jump(byMs))
      else victim.process.clockError.epochMs += byMs
    }
    jump(jumpMs)
    return () => jump(-jumpMs)
  },
}

/** For the deploys that change the store. Gossip and the coordinator still work. */
const moveFaults: typeof faults = {
  'long cut of links': (fleet, victim) => {
    const { running, draws } = fleet
    // The youngest process is likely to run the singleton.
    const victims = draws.pick([[victim], running.slice(-1), running])
    fleet.log('', `no link reaches ${ids(victims)}`)
    fleet.troubles.push({ kind: 'firewall', victims })
    const filters = victims.flatMap(({ process: { machine } }) => {
      machine.forgetConnections()
      return [machine.filteredPorts, machine.filteredOutboundPorts]
    })
    for (const ports of filters) ports.add(LINK_PORT)
    return () => {
      for (const ports of filters) ports.clear()
    }
  },
}

/** Nothing may notice these, so they count as no trouble, and every checker is as strict as without. */
const harmless: typeof faults = {
  // It causes false verdicts while the links stay up.
  'gossip proxy restarts': (fleet, victim) => {
    fleet.world.after(300 + 3 * fleet.plan.roundTripMs, () => fleet.emit('accused', victim))
    return victim.process.stopGossipProxy()
  },
}

/** Stalls record their own trouble. The one-sided verdict is never part of a mix of faults. */
const allStalls: typeof faults = { ...stalls, 'one-sided verdict': oneSidedVerdict }

const allFaults = {
  ...faults,
  ...allStalls,
  ...coordinatorFaults,
  ...moveFaults,
  ...faultsOfHosts,
  ...harmless,
}

export async function injectFault(fleet: Fleet, fault: string): Promise<void> {
  const { draws, running, troubles } = fleet
  if (running.length === 0) return
  const victim = draws.pick(running)
  const typicalMs = draws.pick(DURATIONS_MS[fault]?.(fleet) ?? [3_000, 8_000, 20_000])
  const durationMs = typicalMs * draws.between(0.6, 1.4)
  fleet.log(fault in allStalls ? '' : victim.id, `FAULT for ${Math.round(durationMs)} ms: ${fault}`)
  if (!(fault in allStalls || fault in harmless))
    troubles.push({ kind: 'other', victims: [victim] })
  const heal = allFaults[fault](fleet, victim, durationMs)
  await fleet.world.advance(durationMs)
  heal?.()
  fleet.log('', `THE FAULT ENDS: ${fault}`)
}

function split(fleet: Fleet, victim: Replica, durationMs: number): Heal {
  const { running, draws, plan, episode } = fleet
  const others = running.filter((each) => each !== victim)
  const side = [victim, ...draws.sample(others, draws.below(others.length))]
  fleet.log('', `cut off: ${ids(side)}`)
  const hasMinimum = plan.minimum > 1 && running.length - side.length >= plan.minimum
  const isOnlyFault = episode.change === undefined && episode.faults.length === 1
  const withinMs = SPLIT_FAILOVER_MS + fleet.extraLeaseMs
  if (hasMinimum && isOnlyFault && durationMs > withinMs + 10 * plan.roundTripMs) {
    fleet.emit('failover', side, withinMs)
  }
  // A process that starts during the split is on either side.
  const sides = new Map(running.map((each) => [each.process, side.includes(each)]))
  const sideOf = (process: VirtualProcess): boolean => {
    if (!sides.has(process)) sides.set(process, draws.chance(0.3))
    return sides.get(process) === true
  }
  return fleet.cut((from, to) => sideOf(from) !== sideOf(to))
}
