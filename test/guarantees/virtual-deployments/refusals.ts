import type { Inject } from './fleet.ts'

/** Most of these outages end before a false verdict becomes final, after 5 s. */
export const SHORT_OUTAGES_MS = [1_000, 3_400, 3_400, 8_000]

/** Faults that make a living process look crashed. */
export const refusals: Readonly<Record<string, Inject>> = {
  'rejecting firewall': rejecting('all', false),
  'TCP proxy restarts': rejecting('streams', true),
  // This one causes false verdicts.
  'tunnel restarts': rejecting('all', true),
}

function rejecting(what: 'streams' | 'all', endsConnections: boolean): Inject {
  return ({ cuts }, { process }) => {
    const { machine } = process
    const route = (...ends: unknown[]): boolean => ends.includes(process)
    // Another of these faults is at work here.
    if (machine.rejects !== undefined) return undefined
    machine.rejects = what
    if (what === 'all') cuts.add(route)
    if (endsConnections) machine.resetConnections()
    return () => {
      machine.rejects = undefined
      cuts.delete(route)
    }
  }
}
