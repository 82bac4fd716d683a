import { Generator } from '@hearsay/virtual'
import { type FaultName, faults } from './faults/all.ts'
import type { Strike } from './faults/fault.ts'

/** One fault of a plan, and when it begins, in ms. */
export interface Step extends Strike {
  readonly at: number
  readonly fault: FaultName
}

/** Faults begin within this time. */
const FAULTS_MS = 25_000
/** A rolling restart takes about this long for each member. */
const RESTART_MS = 2_500
const MOST_STEPS = 10
/** Kinds of faults in one round, from the fewest to the most. */
const KINDS = [2, 6] as const
/** Faults at a time. So with five members and one wrong clock, most clocks in touch are right. */
const AT_ONCE = 3
/** What a fault leaves behind takes some time, such as a process that starts. */
const AFTERMATH_MS = 3_000

/** The same plan for the same seed, members and faults. */
export function drawPlan(
  seed: number,
  members: readonly string[],
  allowed: readonly FaultName[],
): Step[] {
  const draws = new Generator(seed, 'chaos')
  const steps: Step[] = []
  // Not all faults in every round: what always happens hides what shows only without it.
  const others = allowed.filter((name) => name !== 'rolling')
  const kinds = draws.sample(others, draws.whole(...KINDS))
  if (allowed.includes('rolling')) {
    const forMs = members.length * RESTART_MS
    const at = Math.round(draws.between(2_000, FAULTS_MS - forMs))
    steps.push({ at, forMs, fault: 'rolling', ...faults.rolling.draw(draws, members) })
  }
  for (let count = draws.whole(4, MOST_STEPS); count > 0 && kinds.length > 0; count--) {
    const fault = draws.pick(kinds)
    const at = Math.round(draws.between(0, FAULTS_MS))
    const forMs = Math.round(draws.between(1_000, 10_000))
    const step = { at, forMs, fault, ...faults[fault].draw(draws, members) }
    const during = steps.filter((other) => overlap(step, other))
    const isPossible = during.length < AT_ONCE && !during.some((one) => excludeEachOther(one, step))
    if (isPossible) steps.push(step)
  }
  return steps.sort((one, other) => one.at - other.at)
}

function overlap(one: Step, other: Step): boolean {
  const [first, second] = one.at < other.at ? [one, other] : [other, one]
  return second.at < first.at + first.forMs + AFTERMATH_MS
}

/** What cannot happen at the same time. */
function excludeEachOther(one: Step, other: Step): boolean {
  if (one.fault === other.fault) return true
  // A member that leaves has to reach the others.
  if (one.fault === 'rolling' || other.fault === 'rolling') return true
  // Members that are few have no way to tell which of their clocks is right.
  if (one.fault === 'clock') return faults[other.fault].isOfNetwork === true || other.who.length > 1
  if (other.fault === 'clock') return excludeEachOther(other, one)
  if (faults[one.fault].isOfNetwork || faults[other.fault].isOfNetwork) return false
  return one.who.some((name) => other.who.includes(name))
}

export function describeStep({ at, forMs, fault, who, how }: Step): string {
  const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`.padStart(6)
  const details = Object.entries(how).map(([name, value]) => `${name} ${value}`)
  return `${seconds(at)}, for ${seconds(forMs)}: ${[fault, ...who, ...details].join(' ')}`
}
