import hooks from 'node:perf_hooks'
import { collectDefaultMetrics, Registry } from '@prometheus-io/client'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { addProcessMetrics } from '../../src/daemon/metrics/process-metrics.ts'

let histogram: hooks.RecordableHistogram
let registry: Registry

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setInterval', 'hrtime'] })
  histogram = Object.assign(hooks.createHistogram(), { enable: () => true })
  vi.spyOn(hooks, 'monitorEventLoopDelay').mockReturnValue(histogram)
  registry = new Registry()
  addProcessMetrics(registry)
})

afterEach(() => {
  vi.restoreAllMocks()
  vi.useRealTimers()
})

async function lagsMs() {
  const lines = (await registry.metrics()).matchAll(/^nodejs_eventloop_lag_(\w+)_seconds (.*)/gm)
  return Object.fromEntries([...lines].map(([, name, value]) => [name, Math.round(1_000 * value)]))
}

it('The process metrics sample the event loop every 200 ms, and do not count the 200 ms between samples as lag', async () => {
  expect(hooks.monitorEventLoopDelay).toHaveBeenCalledExactlyOnceWith({ resolution: 200 })
  for (const betweenMs of [199, 200, 201, 280]) histogram.record(betweenMs * 1e6)
  expect(await lagsMs()).toMatchObject({ min: 0, p50: 0, mean: 20, p90: 80, p99: 80, max: 80 })
})

it('The process metrics report zero lag if no sample was taken since the last scrape', async () => {
  histogram.record(500e6)
  await lagsMs()
  expect(await lagsMs()).toMatchObject({ min: 0, p50: 0, mean: 0, p90: 0, p99: 0, max: 0 })
})

it("The process metrics sample the event loop's utilization once a second", async () => {
  vi.advanceTimersByTime(3_000)
  expect(await registry.metrics()).toContain('nodejs_eventloop_utilization_histogram_count 3\n')
})

it('The process metrics include all default metrics of the Prometheus client', () => {
  const usual = new Registry()
  collectDefaultMetrics({ register: usual })
  const described = (of) => of.getMetricsAsArray().map(({ name, type }) => `${name} ${type}`)
  expect(described(registry).sort()).toEqual(described(usual).sort())
})
