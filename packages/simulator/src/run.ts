import type { CheckerName } from './scenario.ts'

/** Options of simulate() besides the scenario and its seed. */
export interface SimulateOptions {
  /**
   * Gets every event, in order. It is called during the run, so it must not change anything.
   * Default: none.
   */
  readonly observe?: Observer | undefined
  /** Whether to end at the first violation. Default: true. */
  readonly stopAtViolation?: boolean | undefined
  /** Called regularly. Return false to end the run early. Default: none. */
  readonly progress?: ((virtualMs: number, ofMs: number) => boolean) | undefined
}

/**
 * Receives the events of a run. Members are numbered in the order in which they first started, and
 * `memberName` gives their names.
 */
export type Observer = (event: RunEvent) => void

export type RunEvent =
  /** A packet was sent. It keeps its `id` until it arrives, and a duplicate has the same `id`. */
  | {
      readonly type: 'sent'
      readonly at: number
      readonly id: number
      readonly from: number
      /** The receiver's index, or -1 if no member has that address. */
      readonly to: number
      readonly bytes: Uint8Array
    }
  | {
      readonly type: 'arrived'
      readonly at: number
      readonly id: number
      readonly from: number
      readonly to: number
      readonly bytes: Uint8Array
    }
  | {
      readonly type: 'lost'
      readonly at: number
      readonly id: number
      readonly from: number
      readonly to: number
      readonly why: string
    }
  /** A stream was opened, its request or answer arrived, or it failed. */
  | {
      readonly type: 'stream'
      readonly at: number
      readonly from: number
      readonly to: number
      readonly kind: 'ping' | 'push-pull' | 'join' | 'user'
      readonly phase: 'opened' | 'asked' | 'answered' | 'failed'
      readonly bytes: number
    }
  | { readonly type: 'timer'; readonly at: number; readonly member: number; readonly kind: string }
  /**
   * A member's protocol engine emitted an event, such as join, update, suspect, alive, fail, leave,
   * forget or health. The event `gap` means that the member may have missed messages of a topic.
   */
  | {
      readonly type: 'told'
      readonly at: number
      readonly member: number
      readonly event: string
      /**
       * The index of the member that the event is about, or -1 if there is none or its name is
       * unknown.
       */
      readonly subject: number
      readonly text: string
    }
  /** The member rejected a message from the address `from`. */
  | {
      readonly type: 'rejected'
      readonly at: number
      readonly member: number
      readonly from: string
      readonly reason: string
    }
  /**
   * The scenario caused or ended a fault, such as a crash or a partition, or carried out another
   * step, such as a join or a broadcast.
   */
  | {
      readonly type: 'fault'
      readonly at: number
      readonly members: readonly number[]
      readonly text: string
    }
  | { readonly type: 'violation'; readonly at: number; readonly violation: Violation }

export interface Violation {
  readonly checker: CheckerName
  readonly at: number
  readonly text: string
  /** The index of the member at which the violation was found, or -1. */
  readonly member: number
}

export interface RunResult {
  readonly seed: number
  /** A hash of all events, in 16 hex digits. It depends only on scenario, seed and version. */
  readonly hash: string
  readonly events: number
  readonly virtualMs: number
  /**
   * False if the run ended early, for example at a violation or because the callback `progress`
   * returned false.
   */
  readonly complete: boolean
  readonly violations: readonly Violation[]
  readonly measures: Measures
  /** One line for each event of the type `fault`. */
  readonly faults: readonly string[]
}

/** Raw data for statistics. Times are in virtual ms since the start of the steps. */
export interface Measures {
  readonly members: number
  readonly crashes: readonly CrashMeasure[]
  readonly falsePositives: FalsePositives
  readonly spreads: readonly SpreadMeasure[]
  readonly topic: TopicMeasure
  readonly traffic: Traffic
  /**
   * How long the members took to find each other, in a scenario with `start: 'bootstrap'`.
   * Undefined if they never all knew each other.
   */
  readonly bootstrapMs: number | undefined
  /**
   * The time from the end of the faults until all live members agreed and kept agreeing. Undefined
   * if they never did.
   */
  readonly convergenceMs: number | undefined
  /**
   * The number of joins, failures and leaves that members reported after all of them first knew
   * each other.
   */
  readonly viewChanges: number
  /** For each member, how often it was declared failed although it was alive. */
  readonly wronglyFailed: Uint32Array
}

/**
 * The deliveries of the topic, summed over all subscribers. Times are from `publish` to the
 * arrival.
 */
export interface TopicMeasure {
  delivered: number
  gaps: number
  totalMs: number
  slowestMs: number
}

export interface CrashMeasure {
  readonly member: number
  readonly at: number
  readonly firstSuspectedAt: number | undefined
  readonly firstFailedAt: number | undefined
  /**
   * When the last member that knew the crashed member declared it failed. If that observer crashed
   * or left instead, this is the time at which it did so.
   */
  readonly failedByAllAt: number | undefined
}

/**
 * Counts how often a live member was declared failed. In the field names, `about` is the accused
 * member and `at` is the observer.
 *
 * A member is "disturbed" once a step has chosen it for a fault. Such faults are pauses, slowness,
 * loss, partitions, jumps of its monotonic clock, and forging messages. All other members are
 * "healthy", even if the whole network loses packets.
 */
export interface FalsePositives {
  aboutHealthyAtHealthy: number
  aboutHealthyAtDisturbed: number
  aboutDisturbedAtHealthy: number
  aboutDisturbedAtDisturbed: number
}

export interface SpreadMeasure {
  readonly sentAt: number
  readonly from: number
  /** How long the message took to arrive, for each member that it reached, in ascending order. */
  readonly reachedMs: readonly number[]
  /** How many members should have received the message. */
  readonly of: number
}

/**
 * Traffic counters in windows of one second. The value for a member is at index `window x members +
 * member`.
 */
export interface Traffic {
  readonly windowMs: number
  readonly windows: number
  readonly members: number
  readonly packetsOut: Uint32Array
  readonly packetsIn: Uint32Array
  /** The bytes of the sent packets, without the headers of UDP and IP. */
  readonly packetBytesOut: Uint32Array
  readonly packetBytesIn: Uint32Array
  readonly streamBytesOut: Uint32Array
  readonly streamBytesIn: Uint32Array
}

/** Returns the name of the member with the given index, such as `member-00003`. */
export function memberName(index: number): string {
  return `member-${String(index).padStart(5, '0')}`
}
