import type { Measures, RunResult, Traffic, Violation } from '../run.ts'
import type { Scenario, Step } from '../scenario.ts'
import { mean, percentile } from '../statistics/estimate.ts'
import type { RunFigures } from './figures.ts'

/** The summary of a run: its figures and the data for plots. It is a few kB of plain JSON. */
export interface RunSummary {
  readonly seed: number
  readonly hash: string
  readonly virtualMs: number
  readonly complete: boolean
  readonly violations: readonly Violation[]
  readonly faults: readonly string[]
  readonly figures: RunFigures
  /**
   * The time from each crash until the first member declared the failure. Only the first 1,000
   * detected crashes are listed.
   */
  readonly firstDetectionsMs: readonly number[]
  readonly detectionsByAllMs: readonly number[]
  /**
   * How fast broadcasts spread, as evenly spaced percentiles of the delivery time, from the fastest
   * delivery to the slowest.
   */
  readonly spreadCurveMs: readonly number[]
  /**
   * For each second, the bytes that a member sent and received together: the mean over all members,
   * and the maximum.
   */
  readonly bytesBySecond: readonly { readonly mean: number; readonly max: number }[]
}

/**
 * The maximum number of faults that a summary lists. A run may have thousands, and only the first
 * are kept.
 */
const FAULTS_KEPT = 200
const CRASHES_KEPT = 1_000
const CURVE_POINTS = 101

/**
 * Summarizes a run. The traffic figures cover only the time until the faults end, so that the quiet
 * time after the recovery does not dilute them.
 */
export function summarize(result: RunResult, { safetyMs, steps }: Scenario): RunSummary {
  const { seed, hash, virtualMs, complete, violations, faults, measures } = result
  // The faults end at `safetyMs`, but the run may have stopped before that.
  const measuredMs = Math.min(safetyMs, virtualMs)
  const traffic = firstWindows(measures.traffic, Math.ceil(measuredMs / measures.traffic.windowMs))
  const reached = Float64Array.from(measures.spreads.flatMap(({ reachedMs }) => reachedMs)).sort()
  const rates = trafficRates(traffic)
  return {
    seed,
    hash,
    virtualMs,
    complete,
    violations,
    faults: faults.slice(0, FAULTS_KEPT),
    figures: {
      ...(steps.some(comesBack) ? {} : detectionFigures(measures)),
      ...spreadFigures(measures, reached),
      ...topicFigures(measures),
      ...falsePositiveFigures(measures),
      ...rateFigures(rates),
      ...optional('bootstrapMs', measures.bootstrapMs),
      ...(steps.some(divides) ? optional('convergenceMs', measures.convergenceMs) : {}),
      viewChanges: measures.viewChanges,
    },
    firstDetectionsMs: since(measures, 'firstFailedAt').slice(0, CRASHES_KEPT),
    detectionsByAllMs: since(measures, 'failedByAllAt').slice(0, CRASHES_KEPT),
    spreadCurveMs: curve(reached),
    bytesBySecond: bytesBySecond(traffic),
  }
}

/**
 * Whether a step crashes members and restarts them. A member may be back before its crash is
 * detected, so a run with such a step gets no detection times in its `figures`.
 */
function comesBack(step: Step): boolean {
  return step.do === 'restart-all' || (step.do === 'crash' && step.downMs !== undefined)
}

/**
 * Whether a step can make members disagree about the membership. The convergence time is reported
 * only for runs with such a step. A `crash` does not count, because crashes are measured by their
 * detection times instead.
 */
function divides({ do: what }: Step): boolean {
  return what !== 'broadcast' && what !== 'send' && what !== 'publish' && what !== 'crash'
}

function firstWindows(traffic: Traffic, windows: number): Traffic {
  return { ...traffic, windows: Math.min(windows, traffic.windows) }
}

function since({ crashes }: Measures, field: 'firstFailedAt' | 'failedByAllAt'): number[] {
  return crashes.flatMap((crash) => {
    const at = crash[field]
    return at === undefined ? [] : [at - crash.at]
  })
}

function detectionFigures(measures: Measures): RunFigures {
  const { crashes } = measures
  if (crashes.length === 0) return {}
  const first = since(measures, 'firstFailedAt')
  const byAll = since(measures, 'failedByAllAt')
  return {
    ...(first.length === 0 ? {} : { firstDetectionMs: mean(first) }),
    ...(byAll.length === 0 ? {} : { detectionByAllMs: Math.max(...byAll) }),
    crashesMissed: 1 - byAll.length / crashes.length,
  }
}

function spreadFigures({ spreads }: Measures, reached: Float64Array): RunFigures {
  const due = spreads.reduce((sum, { of }) => sum + of, 0)
  if (due === 0 || reached.length === 0) return {}
  return {
    spreadP50Ms: percentile(reached, 0.5),
    spreadP99Ms: percentile(reached, 0.99),
    spreadMaxMs: percentile(reached, 1),
    spreadMissed: 1 - reached.length / due,
  }
}

function topicFigures({ topic: { delivered, gaps, totalMs, slowestMs } }: Measures): RunFigures {
  if (delivered === 0) return {}
  return {
    topicDelivered: delivered,
    topicMeanMs: totalMs / delivered,
    topicMaxMs: slowestMs,
    topicGaps: gaps,
  }
}

function falsePositiveFigures({ falsePositives }: Measures): RunFigures {
  const { aboutHealthyAtHealthy, aboutHealthyAtDisturbed } = falsePositives
  const { aboutDisturbedAtHealthy, aboutDisturbedAtDisturbed } = falsePositives
  return {
    falsePositivesAtHealthy: aboutHealthyAtHealthy + aboutDisturbedAtHealthy,
    falsePositivesAtFaulty: aboutHealthyAtDisturbed + aboutDisturbedAtDisturbed,
    healthyFailed: aboutHealthyAtHealthy + aboutHealthyAtDisturbed,
  }
}

interface Rates {
  readonly packetsOut: Float64Array
  readonly bytesOut: Float64Array
  readonly bytesIn: Float64Array
}

/** Returns the traffic rates of every member in every second, sorted in ascending order. */
function trafficRates(traffic: Traffic): Rates {
  const perSecond = 1_000 / traffic.windowMs
  const sum = (...columns: readonly Uint32Array[]) =>
    Float64Array.from({ length: traffic.windows * traffic.members }, (_, index) => {
      let total = 0
      for (const column of columns) total += column[index] ?? 0
      return total * perSecond
    }).sort()
  return {
    packetsOut: sum(traffic.packetsOut),
    bytesOut: sum(traffic.packetBytesOut, traffic.streamBytesOut),
    bytesIn: sum(traffic.packetBytesIn, traffic.streamBytesIn),
  }
}

function rateFigures({ packetsOut, bytesOut, bytesIn }: Rates): RunFigures {
  if (packetsOut.length === 0) return {}
  return {
    packetsMean: mean(packetsOut),
    packetsP99: percentile(packetsOut, 0.99),
    packetsMax: percentile(packetsOut, 1),
    bytesOutMean: mean(bytesOut),
    bytesOutP99: percentile(bytesOut, 0.99),
    bytesOutMax: percentile(bytesOut, 1),
    bytesInMean: mean(bytesIn),
    bytesInP99: percentile(bytesIn, 0.99),
    bytesInMax: percentile(bytesIn, 1),
  }
}

function bytesBySecond(traffic: Traffic): { mean: number; max: number }[] {
  const { windows, members, windowMs } = traffic
  const columns = [
    traffic.packetBytesOut,
    traffic.packetBytesIn,
    traffic.streamBytesOut,
    traffic.streamBytesIn,
  ]
  return Array.from({ length: windows }, (_, window) => {
    let total = 0
    let max = 0
    for (let member = 0; member < members; member++) {
      let own = 0
      for (const column of columns) own += column[window * members + member] ?? 0
      total += own
      max = Math.max(max, own)
    }
    const perSecond = 1_000 / windowMs
    return { mean: (total / Math.max(1, members)) * perSecond, max: max * perSecond }
  })
}

function curve(sorted: Float64Array): number[] {
  if (sorted.length === 0) return []
  return Array.from({ length: CURVE_POINTS }, (_, index) =>
    percentile(sorted, index / (CURVE_POINTS - 1)),
  )
}

function optional(name: 'bootstrapMs' | 'convergenceMs', value: number | undefined): RunFigures {
  return value === undefined ? {} : { [name]: value }
}
