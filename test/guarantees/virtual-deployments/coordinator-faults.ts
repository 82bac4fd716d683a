import type {
  Disturbance,
  Statement,
  StatementFault,
} from '../../../packages/toolkit/src/testing/virtual-coordinator.ts'
import { type Fleet, type Inject, ids } from './fleet.ts'

/** Shorter and longer than an attempt, and than a lease. */
const DELAYS_MS = [50, 700, 2_500, 4_000, 9_000, 15_000]

type Draw = (fleet: Fleet, statement: Statement) => StatementFault | undefined

const late: Draw = ({ draws }) => ({
  delayMs: draws.pick(DELAYS_MS) * draws.between(0.7, 1.3),
  breaksConnection: draws.chance(0.5),
})

const lost: Draw = ({ draws }) =>
  draws.pick([{ answerDelayMs: Infinity }, { breaksConnection: true }, { delayMs: Infinity }])

/** What can go wrong with the statements that some processes send to the coordinator. */
export const coordinatorFaults: Readonly<Record<string, Inject>> = {
  'slow coordinator': (fleet, ...rest) => {
    const typicalMs = fleet.draws.pick([30, 300, 1_000, 3_000])
    const slow: Draw = ({ draws }) => ({
      delayMs: draws.between(0, typicalMs),
      answerDelayMs: draws.between(0, typicalMs),
    })
    return disturb(1, slow)(fleet, ...rest)
  },
  'lost answers': disturb(0.3, lost),
  'late statements': disturb(0.3, late),
  'late releases': disturb(1, (fleet, statement) =>
    statement.kind === 'release' ? late(fleet, statement) : undefined,
  ),
  'flaky coordinator': disturb(0.5, (fleet, each) => fleet.draws.pick([late, lost])(fleet, each)),
}

function disturb(share: number, draw: Draw): Inject {
  return (fleet) => {
    const { draws, replicas } = fleet
    const victims = fleet.drawVictims()
    const spared = fleet.running.filter((each) => !victims.includes(each))
    fleet.log('', `it hits ${ids(victims)}, and those that start`)
    const disturbance: Disturbance = (statement) => {
      const caller = replicas.find(({ process }) => process.runtime === statement.runtime)
      if (caller === undefined || spared.includes(caller) || !draws.chance(share)) return undefined
      const fault = draw(fleet, statement)
      if (fault === undefined) return undefined
      fleet.log(caller.id, `${statement.kind}: ${JSON.stringify(fault, shown)}`)
      // It may take a lease that nobody uses.
      const runsAt = fleet.now + (fault.delayMs === Infinity ? 0 : (fault.delayMs ?? 0))
      fleet.quietAt = Math.max(fleet.quietAt, runsAt + caller.leaseMs + 1_000)
      return fault
    }
    return fleet.atCoordinators((each) => each.disturb(disturbance))
  }
}

function shown(_key: string, value: unknown): unknown {
  return typeof value === 'number' ? String(Math.round(value)) : value
}
