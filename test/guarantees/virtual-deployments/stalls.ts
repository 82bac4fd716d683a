import { type Fleet, type Inject, ids, isAlive, type Replica, type Stall } from './fleet.ts'
import { DEFAULT_LEASE_MS } from './plan.ts'

/** The time that a process has to get the lock for its steps. */
const BATCH_MS = 1_000

/** The ways in which processes stand still. Each hits any subset of them at the same moment. */
export const stalls: Readonly<Record<string, Inject>> = {
  'blocked threads': stallTogether('block'),
  pause: stallTogether('pause'),
  suspension: stallTogether('suspend'),
  // Replicas run the same code at the same time.
  'busy ticks': (fleet, _victim, durationMs) => {
    const victims = fleet.draws.chance(0.7) ? fleet.running : fleet.drawVictims()
    const busyMs = fleet.draws.between(1_500, 4_000)
    const periodMs = busyMs + fleet.draws.between(500, 3_000)
    fleet.troubles.push({ kind: 'block', victims })
    for (let atMs = 0; atMs === 0 || atMs + busyMs < durationMs; atMs += periodMs) {
      fleet.world.after(atMs, () => stall(fleet, victims, 'block', busyMs))
    }
    return undefined
  },
  'one blocked thread': (fleet, victim, durationMs) => {
    fleet.troubles.push({ kind: 'block', victims: [victim] })
    stall(fleet, [victim], 'block', durationMs)
    return undefined
  },
  'blocking steps': (fleet, _victim, durationMs) => {
    const stepMs = fleet.draws.pick([100, 500, 1_000, 2_000, 2_400])
    return stepTogether(fleet, fleet.drawVictims(), stepMs, durationMs)
  },
  // The youngest process is likely to run the singleton.
  'long steps': (fleet, victim, durationMs) => {
    const { draws, running } = fleet
    const one = draws.pick([victim, running[0], running[running.length - 1]])
    const stepMs = draws.chance(one.leaseMs > DEFAULT_LEASE_MS ? 0.5 : 0.1)
      ? 0.4 * one.leaseMs
      : draws.pick([2_900, 4_000, 5_500, 8_000, 9_500])
    if (one.leaseMs > DEFAULT_LEASE_MS) fleet.emit('batch', one, durationMs)
    const victims = draws.chance(0.8) ? [one] : fleet.drawVictims()
    fleet.world.after(BATCH_MS, () => stepTogether(fleet, victims, stepMs, durationMs - BATCH_MS))
    return undefined
  },
}

export function stepTogether(
  fleet: Fleet,
  victims: Replica[],
  stepMs: number,
  forMs: number,
): undefined {
  fleet.log('', `steps of ${stepMs} ms: ${ids(victims)}`)
  fleet.troubles.push({ kind: 'steps', victims, stepMs })
  for (const victim of victims) void workInSteps(fleet, victim, stepMs, fleet.now + forMs)
  return undefined
}

function stallTogether(how: Stall['how']): Inject {
  return (fleet, _victim, durationMs) => {
    const victims = fleet.drawVictims()
    fleet.troubles.push({ kind: how, victims })
    stall(fleet, victims, how, durationMs)
    return undefined
  }
}

/** Each victim goes on with the same job, a moment after it has woken. */
function stall(fleet: Fleet, victims: Replica[], how: Stall['how'], longestMs: number): void {
  const { draws, world, now } = fleet
  const spread = draws.pick([0, 0.02, 0.1, 0.5])
  const laterMs = draws.pick([0, 5, 5, 50])
  for (const victim of victims.filter(isAlive)) {
    const durationMs = longestMs * (1 - draws.between(0, spread))
    fleet.log(victim.id, `STALLS for ${Math.round(durationMs)} ms: ${how}`)
    fleet.noteStall(victim, how, durationMs)
    victim.process[how](durationMs)
    world.after(durationMs + laterMs, () => {
      victim.process.runtime.clock.whenAwake(() => fleet.emit('woke', victim, now))
    })
  }
}

async function workInSteps(
  fleet: Fleet,
  replica: Replica,
  stepMs: number,
  until: number,
): Promise<void> {
  await replica.process.turn()
  while (isAlive(replica) && fleet.now + stepMs <= until) {
    fleet.emit('step', replica)
    fleet.noteStall(replica, 'block', stepMs)
    await replica.process.work(stepMs)
    await replica.process.turn()
  }
}
