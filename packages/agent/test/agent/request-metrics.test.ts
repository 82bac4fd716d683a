// @module-tag slow
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { Durations } from '../../src/daemon/metrics/durations.ts'
import { started } from './started.ts'

test('An agent counts requests by route, conflicts and disk syncs', async () => {
  const folder = mkdtempDisposableSync(join(tmpdir(), 'hearsay-metrics-'))
  onTestFinished(folder.remove)
  const { http, put, reaches } = await started(['--data-dir', folder.path])
  await reaches({ status: 'ready' })
  const call = (path, init) => fetch(`http://${http}${path}`, init)
  const scrape = async () => {
    const lines = (await (await call('/metrics')).text()).split('\n')
    return Object.fromEntries(lines.map((line) => line.split(/ (?=\S+$)/)))
  }
  const before = await scrape()
  await put('a')
  await call('/v1/kv/large', { method: 'PUT', body: 'x'.repeat(200_000) })
  for (const headers of [{ 'if-match': '"stale"' }, { 'if-none-match': '*' }]) {
    await call('/v1/kv/a', { method: 'PUT', headers })
  }
  for (const path of ['/v1/kv/a', '/v1/kv/large', '/v1/kv/missing', '/chosen-by-client']) {
    await (await call(path)).bytes()
  }
  await (await call('/v1/events')).body.cancel()
  await call('/v1/self', { method: 'PATCH' })

  const after = await scrape()
  expect(before.hearsay_kv_conflicts_total).toBe('0')
  expect(after).toMatchObject({
    'hearsay_http_requests_total{route="PUT /v1/kv/{key...}",status="200"}': '2',
    'hearsay_http_requests_total{route="PUT /v1/kv/{key...}",status="412"}': '2',
    'hearsay_http_requests_total{route="GET /v1/kv/{key...}",status="200"}': '2',
    'hearsay_http_requests_total{route="GET /v1/kv/{key...}",status="404"}': '1',
    'hearsay_http_requests_total{route="GET /v1/events",status="200"}': '1',
    'hearsay_http_requests_total{route="other",status="404"}': '1',
    'hearsay_http_requests_total{route="other",status="405"}': '1',
    'hearsay_http_request_duration_seconds_count{route="GET /v1/kv/{key...}"}': '3',
    hearsay_kv_conflicts_total: '2',
  })
  expect(Object.keys(after).join()).not.toMatch(/chosen-by-client|PATCH|POST \/v1\/join/)
  const syncs = 'hearsay_kv_sync_duration_seconds_count'
  expect(after[syncs] - before[syncs]).toBeGreaterThanOrEqual(2)
})

test('A histogram has cumulative buckets in seconds, which include their bound', () => {
  const durations = new Durations()
  for (const durationMs of [1, 2, 59_997]) durations.observe(durationMs)
  const samples = durations.samples('d', {})
  const values = samples.map(({ metricName, labels, value }) => [labels.le ?? metricName, value])
  expect(Object.fromEntries(values)).toMatchObject({
    ...{ '0.0005': 0, '0.001': 1, '0.0025': 2, '30': 2, '+Inf': 3 },
    ...{ d_sum: 60, d_count: 3 },
  })
})
