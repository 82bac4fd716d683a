import { collectDefaultMetrics, Gauge, type Metric, type Registry } from '@prometheus-io/client'

/**
 * The interval for sampling event loop lag. With the Prometheus client's default of 10 ms, sampling
 * would cause most of an idle agent's wake-ups.
 */
const samplingMs = 200

/**
 * The interval for sampling event loop utilization. With the client's default of 100 ms, an idle
 * agent would wake up ten more times a second.
 */
const utilizationSamplingMs = 1_000

const lagName = (statistic: string): string => `nodejs_eventloop_lag_${statistic}_seconds`

/**
 * Adds the Prometheus client's default metrics. The client reports the whole time between two event
 * loop samples as lag, so its lag gauges are replaced by gauges that subtract the sampling interval.
 */
export function addProcessMetrics(registry: Registry): void {
  collectDefaultMetrics({
    register: registry,
    eventLoopMonitoringPrecision: samplingMs,
    eventLoopUtilizationTimeout: utilizationSamplingMs,
  })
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
        const [seconds, max] = await Promise.all([read(between), read(longest)])
        // Report 0 if no sample was taken since the last scrape. Node would give a huge minimum and
        // a mean of NaN.
        this.set(max === 0 ? 0 : Math.max(0, seconds - samplingMs / 1_000))
      },
    })
  }
}

async function read(metric: Metric | undefined): Promise<number> {
  return (await metric?.get())?.values[0]?.value ?? 0
}
