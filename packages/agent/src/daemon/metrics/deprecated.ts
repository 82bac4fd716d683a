// These metrics are from hearsay's first release. They are kept so that dashboards built on them
// still work.
import type { KvStats } from '@hearsay/kv'

export const deprecatedMetrics: Record<string, [help: string, value: (stats: KvStats) => number]> =
  {
    hearsay_kv_pulls_total: [
      'Deprecated: use hearsay_kv_comparisons_total',
      (stats) => stats.comparisons,
    ],
    hearsay_kv_pulls_failed_total: [
      'Deprecated: use hearsay_kv_comparisons_failed_total',
      (stats) => stats.comparisonsFailed,
    ],
    hearsay_kv_dropped_stale_total: [
      'Deprecated: use hearsay_kv_dropped_total',
      (stats) => stats.dropped,
    ],
    hearsay_kv_full_pulls_total: ['Deprecated, always 0: there is one kind of comparison', () => 0],
    hearsay_kv_reissued_total: ['Deprecated, always 0: entries are no longer reissued', () => 0],
  }
