import { durationText } from '@hearsay/input/duration'

/** The unit of a figure. */
export type Unit = 'ms' | 'count' | 'per-second' | 'bytes-per-second' | 'share'

export interface Figure {
  readonly label: string
  readonly unit: Unit
  /** An explanation of the figure, for readers of the report who do not know the protocol. */
  readonly meaning: string
}

/**
 * The figures that are computed once for each run. Measurements within one run are not independent
 * of each other, so confidence intervals are computed across runs. A value that is measured many
 * times within a run is first reduced to one number.
 */
export const figures = {
  firstDetectionMs: {
    label: 'first detection',
    unit: 'ms',
    meaning: 'From a crash until the first member declares it failed; mean over the crashes.',
  },
  detectionByAllMs: {
    label: 'detection by all',
    unit: 'ms',
    meaning: 'From a crash until all live members know of it; the slowest crash.',
  },
  crashesMissed: {
    label: 'crashes not known to all',
    unit: 'share',
    meaning: 'Share of the crashes that not every live member knew of when the run ended.',
  },
  spreadP50Ms: {
    label: 'spread, p50',
    unit: 'ms',
    meaning: 'From a broadcast until half of the members have it.',
  },
  spreadP99Ms: {
    label: 'spread, p99',
    unit: 'ms',
    meaning: 'From a broadcast until 99 % of the members have it.',
  },
  spreadMaxMs: {
    label: 'spread, max',
    unit: 'ms',
    meaning: 'From a broadcast until the last member that it reached has it.',
  },
  spreadMissed: {
    label: 'not reached, with relaying',
    unit: 'share',
    meaning:
      'Share of the members that a broadcast never reached. Simulated members relay each new message, and get missed ones by push/pull. list.broadcast alone reaches only a few members.',
  },
  topicDelivered: {
    label: 'topic, messages received',
    unit: 'count',
    meaning: 'Messages that all subscribers got together.',
  },
  topicMeanMs: {
    label: 'topic, mean delay',
    unit: 'ms',
    meaning: 'From publishing a message until a subscriber has it: the mean.',
  },
  topicMaxMs: {
    label: 'topic, longest delay',
    unit: 'ms',
    meaning: 'From publishing a message until a subscriber has it: the maximum.',
  },
  topicGaps: {
    label: 'topic, gaps',
    unit: 'count',
    meaning: 'How often subscribers were told that messages may be missing.',
  },
  falsePositivesAtHealthy: {
    label: 'false positives at healthy',
    unit: 'count',
    meaning: 'Live members that were declared failed by members without a fault.',
  },
  falsePositivesAtFaulty: {
    label: 'false positives at faulty',
    unit: 'count',
    meaning: 'Live members that were declared failed by members with a fault.',
  },
  healthyFailed: {
    label: 'healthy members failed',
    unit: 'count',
    meaning: 'Live members without a fault that were declared failed, by any member.',
  },
  packetsMean: {
    label: 'packets sent, mean',
    unit: 'per-second',
    meaning: 'Packets that a member sends in a second: the mean over members and seconds.',
  },
  packetsP99: {
    label: 'packets sent, p99',
    unit: 'per-second',
    meaning: 'Packets that a member sends in a second: exceeded in one of 100 member-seconds.',
  },
  packetsMax: {
    label: 'packets sent, max',
    unit: 'per-second',
    meaning: 'Packets that a member sends in a second: the maximum.',
  },
  bytesOutMean: {
    label: 'bytes sent, mean',
    unit: 'bytes-per-second',
    meaning: 'Bytes that a member sends in a second, by packet and stream: the mean.',
  },
  bytesOutP99: {
    label: 'bytes sent, p99',
    unit: 'bytes-per-second',
    meaning: 'Bytes that a member sends in a second: exceeded in one of 100 member-seconds.',
  },
  bytesOutMax: {
    label: 'bytes sent, max',
    unit: 'bytes-per-second',
    meaning: 'Bytes that a member sends in a second: the maximum.',
  },
  bytesInMean: {
    label: 'bytes received, mean',
    unit: 'bytes-per-second',
    meaning: 'Bytes that a member receives in a second, by packet and stream: the mean.',
  },
  bytesInP99: {
    label: 'bytes received, p99',
    unit: 'bytes-per-second',
    meaning: 'Bytes that a member receives in a second: exceeded in one of 100 member-seconds.',
  },
  bytesInMax: {
    label: 'bytes received, max',
    unit: 'bytes-per-second',
    meaning: 'Bytes that a member receives in a second: the maximum.',
  },
  bootstrapMs: {
    label: 'bootstrap',
    unit: 'ms',
    meaning: 'From the start until all members know each other.',
  },
  convergenceMs: {
    label: 'convergence after the heal',
    unit: 'ms',
    meaning: 'From the end of the faults until all live members agree, for good.',
  },
  viewChanges: {
    label: 'view changes',
    unit: 'count',
    meaning: 'Joins, failures and leaves that all members reported together.',
  },
} as const satisfies Readonly<Record<string, Figure>>

export type FigureName = keyof typeof figures
export const figureNames = Object.keys(figures) as FigureName[]

export type RunFigures = Partial<Readonly<Record<FigureName, number>>>

/** Formats a value with its unit, as in `1.58 s` or `3.2 kB/s`. */
export function valueText(value: number, unit: Unit): string {
  if (!Number.isFinite(value)) return value > 0 ? '∞' : value < 0 ? '-∞' : '?'
  switch (unit) {
    case 'ms':
      return durationText(value)
    case 'share':
      return `${digits(value * 100)} %`
    case 'bytes-per-second':
      return Math.abs(value) < 1_000 ? `${digits(value)} B/s` : `${digits(value / 1_000)} kB/s`
    case 'per-second':
      return `${digits(value)} /s`
    case 'count':
      return digits(value)
  }
}

/**
 * Formats a number with about three digits. Digits before the decimal point are never rounded away,
 * and an integer gets no decimals.
 */
function digits(value: number): string {
  const size = Math.abs(value)
  if (Number.isInteger(value) || size >= 1_000) return Math.round(value).toLocaleString('en-US')
  const decimals = size >= 100 ? 0 : size >= 10 ? 1 : size >= 0.995 ? 2 : 3
  return value.toFixed(decimals)
}
