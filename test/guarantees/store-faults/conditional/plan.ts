// Plans in which clients race with conditional writes, while members pause, restart, are cut off or
// have wrong clocks.
import { Generator } from '../../../../packages/virtual/src/generator.ts'
import { DAY_MS, HOUR_MS, type Kind, type Plan, type Start, type Step } from '../plan.ts'

const FAULTS = ['none', 'pause', 'pause', 'cut', 'cut', 'loss', 'restart', 'clock'] as const

export function drawConditionalPlan(seed: number, given?: Plan['versions']): Plan {
  const random = new Generator(seed, 'conditional plan')
  const sorts = random.pick<Kind[]>([['agent'], ['agent', 'memory'], ['agent', 'memory', 'map']])
  const kinds = Array.from({ length: random.pick([2, 3, 3, 4]) }, (_, index) =>
    index < 2 ? random.pick(sorts.slice(0, 2)) : random.pick(sorts),
  )
  const drawnVersions = random.chance(0.2) ? 'mixed' : 'today'
  const versions = given ?? drawnVersions
  const delayMs = random.pick([1, 10, 150])
  const members = kinds.map((_, index) => index)
  // The manual promises nothing if most clocks are wrong, so only this member's ever is.
  const wrongClock = random.pick(members)
  let created = 0

  const wait = (...choices: number[]): Step => ({ do: 'wait', ms: random.pick(choices) })

  /** Clients write one key within a few message delays of each other. */
  function race(first = random.pick(members)): Step[] {
    const key = random.chance(0.3) ? `once${created++ >> 1}` : `shared${random.below(2)}`
    return Array.from({ length: random.whole(1, 5) }, (_, index): Step[] => {
      const member = index === 0 ? first : random.pick(members)
      const kinds = ['put', 'put', 'put', 'put', 'delete', 'plain put'] as const
      const how = key.startsWith('once') ? 'put' : random.pick(kinds)
      const readAt = random.chance(0.8) ? member : random.pick(members)
      return [
        { do: 'attempt', member, readAt, key, how, acks: random.pick([undefined, 0, 1]) },
        { do: 'wait', ms: random.pick([0, delayMs * random.between(0, 3)]) },
      ]
    }).flat()
  }

  function start(): Start & { afterMs: number } {
    const drawn = random.pick(['today', 'release'] as const)
    return {
      disk: random.pick(['own', 'own', 'own', 'empty']),
      version: versions === 'mixed' ? drawn : versions,
      isNoticed: random.chance(0.5),
      diesAt: [],
      afterMs: random.pick([0, 300, 3_000]),
    }
  }

  function episode(): Step[] {
    const member = random.pick(members)
    const others = members.filter((other) => other !== member)
    const elsewhere = (): Step[] => [...race(random.pick(others)), wait(10, 600, 3_000)]
    switch (random.pick(FAULTS)) {
      case 'none':
        return race()
      case 'pause': {
        const pause: Step = { do: 'pause', member, ms: random.pick([300, 3_000, 12_000]) }
        return [...race(member), pause, wait(0, 6_000), ...elsewhere(), ...race(member)]
      }
      case 'cut': {
        const cut: Step = { do: 'cut', member, from: random.sample(others, random.whole(1, 3)) }
        const healed: Step[] = [{ do: 'heal' }, wait(0, 300, 1_500), ...race(member)]
        return [...race(), cut, wait(0, 6_000), ...elsewhere(), ...race(member), ...healed]
      }
      case 'loss':
        return [{ do: 'lose', share: random.pick([0.1, 0.5]), ms: 4_000 }, ...race(), ...race()]
      case 'restart': {
        const how = random.pick(['kill', 'power loss', 'close'] as const)
        const at = { event: 'message', count: random.whole(1, 6) } as const
        return [{ do: 'stop', member, how, at, back: start() }, ...race(member), ...elsewhere()]
      }
      case 'clock': {
        const aheadMs = random.pick([0, 20_000, 3 * HOUR_MS, 365 * DAY_MS]) * random.pick([1, -1])
        return [{ do: 'clock', member: wrongClock, aheadMs }, ...race(wrongClock), ...race()]
      }
    }
  }

  return {
    seed,
    kinds,
    versions,
    storedBy: versions === 'today' ? 'today' : 'release',
    faults: [],
    keys: 0,
    delayMs,
    isInSmallParts: false,
    hasLargeValues: random.chance(0.3),
    isConditional: true,
    firstWrites: [],
    steps: Array.from({ length: 10 }, () => [...episode(), wait(10, 600, 2_500)]).flat(),
  }
}
