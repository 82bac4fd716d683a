import type { Metric, Registry } from '@prometheus-io/client'

/** The upper bounds of the buckets. They reach from a read in memory to a request's timeout. */
const boundsMs = [0.5, 1, 2.5, 5, 10, 25, 100, 250, 1_000, 5_000, 30_000]

type Labels = Readonly<Record<string, string>>

/**
 * One series of a histogram. The Prometheus client's own class looks its labels up for every
 * observation, which is too slow for each read of a key.
 */
export class Durations {
  /** The last count is for durations above all bounds. */
  private readonly counts = new Float64Array(boundsMs.length + 1)
  private sumMs = 0

  observe(durationMs: number): void {
    let bucket = 0
    while (bucket < boundsMs.length && durationMs > boundsMs[bucket]) bucket++
    this.counts[bucket]++
    this.sumMs += durationMs
  }

  samples(name: string, labels: Labels): object[] {
    let count = 0
    const buckets = Array.from(this.counts, (each, bucket) => {
      count += each
      const le = bucket < boundsMs.length ? boundsMs[bucket] / 1_000 : '+Inf'
      return { metricName: `${name}_bucket`, labels: { ...labels, le }, value: count }
    })
    return [
      ...buckets,
      { metricName: `${name}_sum`, labels, value: this.sumMs / 1_000 },
      { metricName: `${name}_count`, labels, value: count },
    ]
  }
}

export function addHistogram(
  registry: Registry,
  name: string,
  help: string,
  series: () => readonly (readonly [Labels, Durations])[],
): void {
  const get = () => {
    const values = series().flatMap(([labels, durations]) => durations.samples(name, labels))
    return { name, help, type: 'histogram', values }
  }
  // A registry reads only `name` and `get` of a metric, but its type lists the client's classes.
  registry.registerMetric({ name, get } as unknown as Metric)
}
