// The registry's gateway and nine backends, under steady requests, while one backend after another
// stands still.
import { get } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { defer, Program, root, until } from '../../support/index.ts'

const BACKENDS = 9
const PAUSES = 30
const REQUEST_EVERY_MS = 10
/** The gateway takes turns, and a change of its list can shift the order by up to one turn. */
const MAX_REQUESTS_SKIPPED = 3 * BACKENDS

const start = (...args) => new Program(`${root}/examples/registry.mjs`, { args })

/** Returns the growing list of requests. Each gets the name of the backend that answers it. */
function sendSteadily(url) {
  const requests = []
  const timer = setInterval(() => {
    const request = { sentAt: performance.now(), backend: undefined }
    requests.push(request)
    get(url, (answer) => answer.on('data', (name) => (request.backend = `${name}`))).on(
      'error',
      () => undefined,
    )
  }, REQUEST_EVERY_MS)
  defer(() => clearInterval(timer))
  return requests
}

it('a backend gets requests within a second of resuming, and keeps getting them', async () => {
  const gateway = start('gateway')
  const [, url, address] = /serves (\S+), and backends join (\S+)/.exec(
    await gateway.printed('serves'),
  )
  const backends = Array.from({ length: BACKENDS }, () => start('backend', address))
  const names = []
  for (const each of backends) names.push((await each.printed('has joined')).split(' ')[0])
  const requests = sendSteadily(url)
  await until('all backends answer', () =>
    names.every((name) => requests.some(({ backend }) => backend === name)),
  )

  const pauses = []
  for (let turn = 0; turn < PAUSES; turn++) {
    const pauseMs = Math.round(2_000 + (10_000 * turn) / (PAUSES - 1))
    const stoppedAt = performance.now()
    backends[turn % BACKENDS].signal('SIGSTOP')
    await sleep(pauseMs)
    backends[turn % BACKENDS].signal('SIGCONT')
    pauses.push({ name: names[turn % BACKENDS], pauseMs, stoppedAt, resumedAt: performance.now() })
    await sleep(1_500)
  }
  await sleep(5_000)
  const endedAt = performance.now()
  await sleep(1_000)

  expect(backends.map(({ child }) => child.signalCode ?? child.exitCode)).toEqual(
    names.map(() => null),
  )
  for (const [turn, { name, pauseMs, resumedAt }] of pauses.entries()) {
    const nextPauseAt = pauses[turn + BACKENDS]?.stoppedAt ?? endedAt
    const later = requests.filter(({ sentAt }) => sentAt > resumedAt && sentAt < nextPauseAt)
    const served = later.flatMap(({ backend }, index) => (backend === name ? index : []))
    const waitedMs = later[served[0]]?.sentAt - resumedAt
    const skipped = Math.max(...served.map((at, index) => (served[index + 1] ?? later.length) - at))
    console.log(`After ${pauseMs} ms: first request after ${Math.round(waitedMs)} ms`)
    expect.soft(waitedMs, `the first request after ${pauseMs} ms`).toBeLessThan(1_000)
    expect.soft(skipped, `the longest gap after ${pauseMs} ms`).toBeLessThan(MAX_REQUESTS_SKIPPED)
  }
}, 600_000)
