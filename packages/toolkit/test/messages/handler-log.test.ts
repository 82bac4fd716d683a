import { expect, it } from 'vitest'
import { Failures } from '../../src/node/failures.ts'

it('each handler that keeps failing is logged once in 30 s', () => {
  const clock = { ms: 0, now: () => clock.ms }
  const logged = []
  const debug = (text) => logged.push(`${text.split('"')[1]} ${clock.ms}`)
  const failures = new Failures({ debug }, clock)
  for (const ms of [0, 29_999, 30_000]) {
    clock.ms = ms
    for (const name of ['get', 'put']) failures.handlerFailed(name, 'a', new Error('invalid'))
  }
  expect(logged).toEqual(['get 0', 'put 0', 'get 30000', 'put 30000'])
})
