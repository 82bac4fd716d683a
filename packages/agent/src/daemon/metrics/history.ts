import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import type { KvStats } from '@hearsay/kv'
import { channels } from '@hearsay/memberlist'
import { type HistoryJson, historySchema } from '../../contract/live-schemas.ts'
import type { AgentMemberlist } from '../network/memberlist-port.ts'
import { roundedMs } from './spread.ts'

const intervalMs = 1_000
/** The history keeps one row a second for 15 minutes, which takes about 100 kB. */
const maxRows = 900
/**
 * The maximum number of round-trip times that are kept for one row. Probes run one at a time, so an
 * interval normally has only a few.
 */
const maxRoundTrips = 64

type Columns = HistoryJson['columns']

type Row = { readonly [Name in keyof Columns]: Columns[Name][number] }

const columnNames = historySchema.shape.columns.keyof().options

export interface HistoryOptions {
  readonly list: AgentMemberlist
  readonly store: { stats(): Pick<KvStats, 'keys' | 'bytes'> }
}

/** Records this member's metrics once a second, and keeps the last 15 minutes. */
export class MetricHistory implements Disposable {
  private readonly list: AgentMemberlist
  private readonly store: HistoryOptions['store']
  /** The recorded rows, oldest first. There are at most `maxRows`. */
  private rows: Row[] = []
  private readonly timer: NodeJS.Timeout
  private before: ReturnType<typeof countersOf>
  private roundTrips: number[] = []
  private suspicions = 0
  private failures = 0

  constructor({ list, store }: HistoryOptions) {
    this.list = list
    this.store = store
    this.before = countersOf(list)
    list.on('event', ({ type }) => {
      if (type === 'suspect') this.suspicions++
      if (type === 'fail') this.failures++
    })
    subscribe(channels.probe.name, this.probed)
    this.timer = setInterval(() => this.sample(), intervalMs)
    this.timer.unref()
  }

  sample(): void {
    const time = Date.now() / 1_000
    // If the clock was set back, discard the history, because its rows would now be in the future.
    if (time < this.newest) this.rows = []
    const { before } = this
    const counters = countersOf(this.list)
    const { members, queue, health } = this.list.stats()
    const stored = this.store.stats()
    this.rows.push({
      time,
      packetsIn: counters.packetsIn - before.packetsIn,
      packetsOut: counters.packetsOut - before.packetsOut,
      bytesIn: counters.bytesIn - before.bytesIn,
      bytesOut: counters.bytesOut - before.bytesOut,
      queue: queue.membership + queue.user,
      health,
      roundTripMs: median(this.roundTrips),
      probesFailed: counters.probesFailed - before.probesFailed,
      suspicions: this.suspicions,
      failures: this.failures,
      members: members.alive + members.suspect,
      kvKeys: stored.keys,
      kvBytes: stored.bytes,
    })
    if (this.rows.length > maxRows) this.rows.shift()
    this.before = counters
    this.roundTrips = []
    this.suspicions = 0
    this.failures = 0
  }

  /**
   * Returns the history as one array for each metric.
   * @param since only rows after this time are returned, in seconds since the epoch
   */
  json(since = 0): HistoryJson {
    // If `since` is later than the newest row, the client got it before a restart or before the
    // clock was set back, so return all rows.
    const after = since > this.newest ? 0 : since
    const rows = this.rows.filter(({ time }) => time > after)
    const columns = columnNames.map((name) => [name, rows.map((row) => row[name])])
    return { intervalMs, columns: Object.fromEntries(columns) as Columns }
  }

  private get newest(): number {
    return this.rows.at(-1)?.time ?? 0
  }

  [Symbol.dispose](): void {
    clearInterval(this.timer)
    unsubscribe(channels.probe.name, this.probed)
  }

  private readonly probed = (message: unknown): void => {
    const { member, roundTripMs } = message as { member: string; roundTripMs: number }
    const isOurs = member === this.list.local.name
    if (isOurs && this.roundTrips.length < maxRoundTrips) this.roundTrips.push(roundTripMs)
  }
}

function countersOf(list: AgentMemberlist) {
  const { protocol, streams } = list.stats()
  return {
    packetsIn: protocol.packetsReceived,
    packetsOut: protocol.packetsSent,
    bytesIn: protocol.bytesReceived + streams.bytesReceived,
    bytesOut: protocol.bytesSent + streams.bytesSent,
    probesFailed: protocol.probesFailed,
  }
}

function median(values: readonly number[]): number | null {
  const sorted = values.toSorted((one, other) => one - other)
  const upper = sorted[Math.floor(sorted.length / 2)]
  const lower = sorted[Math.floor((sorted.length - 1) / 2)]
  return upper === undefined || lower === undefined ? null : roundedMs((lower + upper) / 2)
}
