import { collectDefaultMetrics, Gauge, type Metric, type Registry } from 'prom-client'

/** prom-client's default of 10 ms would cause most wake-ups of an idle agent. */
const samplingMs = 200

const lagName = (statistic: string): string => `nodejs_eventloop_lag_${statistic}_seconds`

/**
 * Adds prom-client's default metrics. It reports the whole time between two samples of the event loop
 * as lag, so those gauges are replaced by ones without the sampling interval.
 */
export function addProcessMetrics(registry: Registry): void {
  collectDefaultMetrics({ register: registry, eventLoopMonitoringPrecision: samplingMs })
  const longest = registry.getSingleMetric(lagName('max'))
  const names = ['min', 'max', 'mean', 'p50', 'p90', 'p99'].map(lagName)
  for (const { name, help } of registry.getMetricsAsArray()) {
    if (!names.includes(name)) continue
    const between = registry.getSingleMetric(name)
    registry.removeSingleMetric(name)
    new Gauge({
      name,
      help,
      registers: [registry],
      async collect() {
        const [seconds, most] = await Promise.all([read(between), read(longest)])
        // Without a sample since the last scrape, the minimum is centuries and the mean is NaN.
        this.set(most === 0 ? 0 : Math.max(0, seconds - samplingMs / 1_000))
      },
    })
  }
}

async function read(metric: Metric | undefined): Promise<number> {
  return (await metric?.get())?.values[0]?.value ?? 0
}
