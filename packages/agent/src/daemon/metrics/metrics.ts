import type { KeyValueStore, KvStats } from '@hearsay/kv'
import { memberlistMetrics } from '@hearsay/memberlist'
import { Counter, Gauge, Registry } from '@prometheus-io/client'
import type { VerdictJson } from '../../contract/diagnosis-schemas.ts'
import { printable } from '../../output/printable.ts'
import { version } from '../../version.ts'
import type { FailureTracker } from '../diagnosis/failure-tracker.ts'
import type { AgentMemberlist } from '../network/memberlist-port.ts'
import { addHistogram, type Durations } from './durations.ts'
import { addProcessMetrics } from './process-metrics.ts'
import { RequestCounts } from './request-counts.ts'

type Stats = ReturnType<AgentMemberlist['stats']>

type Rows<Of> = Readonly<Record<string, readonly [help: string, value: (stats: Of) => number]>>

/** The membership metrics that have no counterpart in Go's memberlist. */
const ofMember: Rows<Stats> = {
  hearsay_packets_sent_total: ['Packets sent', ({ protocol }) => protocol.packetsSent],
  hearsay_packets_received_total: ['Packets received', ({ protocol }) => protocol.packetsReceived],
  hearsay_streams_failed_total: ['Streams that failed', ({ streams }) => streams.failed],
  hearsay_streams_blocked_total: [
    'Push/pulls that did not reach a member which answers over UDP',
    ({ streams }) => streams.blocked,
  ],
  hearsay_user_messages_total: ['User messages received', ({ protocol }) => protocol.userMessages],
  hearsay_user_shed_total: ['Own broadcasts dropped from a full queue', ({ queue }) => queue.shed],
  hearsay_probes_total: ['Probes of other members', ({ protocol }) => protocol.probes],
  hearsay_probes_failed_total: [
    'Probes without an answer',
    ({ protocol }) => protocol.probesFailed,
  ],
  hearsay_refutations_total: ['Accusations refuted', ({ protocol }) => protocol.refutations],
  hearsay_pauses_total: ['Times that this process stood still', ({ protocol }) => protocol.pauses],
  hearsay_queue_user: ['Own broadcasts in the queue', ({ queue }) => queue.user],
  hearsay_queue_user_bytes: [
    'Bytes of own broadcasts in the queue',
    ({ queue }) => queue.userBytes,
  ],
  hearsay_streams_open: ['Streams open now', ({ transport }) => transport.streamsOpen],
}

const ofStore: Rows<KvStats> = {
  hearsay_kv_keys: ['Keys with a value', (stats) => stats.keys],
  hearsay_kv_bytes: ['Bytes that count against hearsay_kv_max_bytes', (stats) => stats.bytes],
  hearsay_kv_max_bytes: ['The limit for hearsay_kv_bytes', (stats) => stats.maxBytes],
  hearsay_kv_full: ['1 while writes are refused because there is no room', ({ full }) => +full],
  hearsay_kv_tombstones: ['Deleted keys that are remembered', (stats) => stats.tombstones],
  hearsay_kv_waiting_writes: ['Own writes not stored yet', (stats) => stats.waitingWrites],
  hearsay_kv_waiting_bytes: ['Bytes not stored yet', (stats) => stats.waitingBytes],
  hearsay_kv_peers: ['Other members with a store', (stats) => stats.peers],
  hearsay_kv_peers_ahead: [
    'Members with entries that are not here yet',
    (stats) => stats.peersAhead,
  ],
  hearsay_kv_watchers: ['Watchers of changes', (stats) => stats.watchers],
  hearsay_kv_clock_error_seconds: [
    "How far this machine's clock is ahead of the other members', 0 while they agree",
    (stats) => stats.clockErrorMs / 1_000,
  ],
  hearsay_kv_origins: [
    'Processes whose writes the store tracks separately',
    (stats) => stats.origins,
  ],
  hearsay_kv_writes_total: ['Writes and deletes of this member', (stats) => stats.writes],
  hearsay_kv_conflicts_total: [
    'Writes and deletes that were refused because their condition did not hold',
    (stats) => stats.writesRefused['ERR_KV_CONDITION'] ?? 0,
  ],
  hearsay_kv_replicated_total: ['Entries from other members', (stats) => stats.replicated],
  hearsay_kv_superseded_total: ['Entries that were known or older', (stats) => stats.superseded],
  hearsay_kv_expired_total: ['Keys that expired', (stats) => stats.expired],
  hearsay_kv_purged_total: ['Tombstones that were forgotten', (stats) => stats.purged],
  hearsay_kv_comparisons_total: ['Comparisons with other members', (stats) => stats.comparisons],
  hearsay_kv_comparisons_failed_total: [
    'Comparisons without an answer in time',
    (stats) => stats.comparisonsFailed,
  ],
  hearsay_kv_dropped_total: [
    'Keys dropped because the others had deleted them long ago',
    (stats) => stats.dropped,
  ],
  hearsay_kv_rewritten_total: [
    'Keys written again because another member took them for deleted without evidence',
    (stats) => stats.rewritten,
  ],
  hearsay_kv_missed_total: [
    'With --kv go-example: large writes that a member may have missed',
    (stats) => stats.missed,
  ],
  hearsay_kv_messages_sent_total: ['Messages sent', (stats) => stats.messagesSent],
  hearsay_kv_sent_bytes_total: ['Bytes of the messages sent', (stats) => stats.bytesSent],
  hearsay_kv_messages_received_total: ['Messages received', (stats) => stats.messagesReceived],
  hearsay_kv_received_bytes_total: [
    'Bytes of the messages received',
    (stats) => stats.bytesReceived,
  ],
  hearsay_kv_watcher_resets_total: [
    'Watchers that were too slow and started again',
    (stats) => stats.watcherResets,
  ],
}

interface MetricSources {
  readonly failures: Pick<FailureTracker, 'failed'>
  readonly store: KeyValueStore
  stats(): Stats
}

/**
 * A function that runs the agent's diagnosis and returns the problems that it finds in the cluster.
 */
type Verdicts = () => Promise<readonly Pick<VerdictJson, 'code' | 'members' | 'subject'>[]>

type Samples = readonly (readonly [labels: Readonly<Record<string, string>>, value: number])[]

/**
 * The Prometheus metrics for `GET /metrics`. The values are read at the time of the scrape, but the
 * diagnosed faults (verdicts) may come from a cache.
 */
export class Metrics {
  private readonly registry = new Registry()
  private readonly requests = new Map<string, RequestCounts>()

  /** @param diskSyncs is undefined if the agent has no data directory */
  constructor(agent: MetricSources, verdicts: Verdicts, diskSyncs?: Durations) {
    const { failures, store } = agent
    for (const [name, [help, value]] of Object.entries(ofMember)) {
      this.add(name, help, [], () => [[{}, value(agent.stats())]])
    }
    for (const [name, [help, value]] of Object.entries(ofStore)) {
      this.add(name, help, [], () => [[{}, value(store.stats())]])
    }
    this.addNamedByGo(() => agent.stats())
    this.add('hearsay_kv_writable', '0 while the disk refuses writes', [], () => [
      [{}, Number(store.refusal === undefined)],
    ])
    const writesRefused = 'Writes of this member that were refused, by the code of the error'
    this.add('hearsay_kv_writes_refused_total', writesRefused, ['code'], () =>
      Object.entries(store.stats().writesRefused).map(([code, count]) => [{ code }, count]),
    )
    const kvRefused = 'Data from other members that the store refused, by reason'
    this.add('hearsay_kv_refused_total', kvRefused, ['reason'], () =>
      Object.entries(store.stats().refused).map(([reason, count]) => [{ reason }, count]),
    )
    const rejected = 'Packets and streams refused, by reason'
    this.add('hearsay_rejected_total', rejected, ['reason'], () =>
      Object.entries(agent.stats().rejected).map(([reason, count]) => [{ reason }, count]),
    )
    // Each failed member gets its own sample, so that an alert can name the member.
    const failed = 'When the member failed, as long as it is neither back nor dismissed'
    this.add('hearsay_member_failed_timestamp_seconds', failed, ['member'], () =>
      failures.failed.map(({ name, since = '' }) => [
        { member: printable(name) },
        Date.parse(since) / 1_000,
      ]),
    )
    const verdict = 'Always 1: something is wrong with that member, see `hearsay doctor`'
    this.add('hearsay_verdict', verdict, ['code', 'member', 'subject'], async () =>
      (await verdicts()).flatMap(({ code, members, subject }) => {
        // Only the code `degraded` gets a `subject` label, because that code has many different
        // causes.
        const cause = code === 'degraded' &&
          subject !== undefined && { subject: printable(subject) }
        // Some diagnosed faults name no member, such as an unknown sender with the wrong key. They
        // get an empty `member` label.
        return (members.length === 0 ? [''] : members).map(
          (name) => [{ code, member: printable(name), ...cause }, 1] as const,
        )
      }),
    )
    this.add('hearsay_build_info', 'Always 1', ['version'], () => [[{ version }, 1]])
    this.addRequests()
    const syncs = 'Time until a batch of changes was synced to disk'
    addHistogram(this.registry, 'hearsay_kv_sync_duration_seconds', syncs, () =>
      diskSyncs === undefined ? [] : [[{}, diskSyncs]],
    )
    addProcessMetrics(this.registry)
  }

  /** @param route the label of these counts, which must come from a fixed list */
  requestsOf(route: string): RequestCounts {
    return this.requests.getOrInsertComputed(route, () => new RequestCounts())
  }

  get contentType(): string {
    return this.registry.contentType
  }

  text(): Promise<string> {
    return this.registry.metrics()
  }

  private addRequests(): void {
    const used = () => [...this.requests].filter(([, { byStatus }]) => byStatus.size > 0)
    this.add('hearsay_http_requests_total', 'Answered HTTP requests', ['route', 'status'], () =>
      used().flatMap(([route, { byStatus }]) =>
        Array.from(byStatus, ([status, count]) => [{ route, status: `${status}` }, count] as const),
      ),
    )
    const help = 'Time from the headers of a request to the start of its response'
    addHistogram(this.registry, 'hearsay_http_request_duration_seconds', help, () =>
      used().map(([route, { durations }]) => [{ route }, durations]),
    )
  }

  /**
   * Adds the metrics that Go's memberlist also has, under the names that Go's Prometheus sink gives
   * them, so that existing dashboards and alerts work. As in Go, `sent` counts bytes, not packets.
   */
  private addNamedByGo(stats: () => Stats): void {
    const kinds = new Map(memberlistMetrics(stats()).map((metric) => [metric.name, metric]))
    for (const [name, { help, kind, labels }] of kinds) {
      const add = (suffix: string, of: 'count' | 'value'): void => {
        const samples = () =>
          memberlistMetrics(stats())
            .filter((metric) => metric.name === name)
            .map((metric) => [metric.labels, metric[of] ?? 0] as const)
        const exposed = `${name.replaceAll('.', '_')}${suffix}`
        this.add(exposed, help, Object.keys(labels), samples, kind !== 'gauge')
      }
      // A summary is exported as two counters, because the client's `Summary` needs every
      // observation, and we have only the sum and the count.
      add(kind === 'summary' ? '_sum' : '', 'value')
      if (kind === 'summary') add('_count', 'count')
    }
  }

  private add(
    name: string,
    help: string,
    labelNames: string[],
    samples: () => Samples | Promise<Samples>,
    isCounter = name.endsWith('_total'),
  ): void {
    const Metric = isCounter ? Counter : Gauge
    new Metric({
      name,
      help,
      labelNames,
      registers: [this.registry],
      async collect() {
        const current = await samples()
        this.reset()
        for (const [labels, value] of current) this.inc(labels, value)
      },
    })
  }
}
