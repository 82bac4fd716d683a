import { expect, it, onTestFinished } from 'vitest'
import { checkLaterCall } from '../../src/config/later-call.ts'
import { postgres } from '../../src/coordinators/postgres.ts'
import { joinCluster } from '../../src/index.ts'

const key = (byte) => Buffer.alloc(32, byte).toString('base64')

/** The options of a module that is evaluated again, as Next.js and hot reloads do. */
const reloaded = () => ({
  app: 'shop',
  key: [key(1)],
  meta: { zone: 'a' },
  join: () => ['10.0.0.5'],
  coordinator: postgres('postgres://db'),
  logger: { id: Math.random(), info: () => undefined, warn: () => undefined },
})

it.each([
  ['repeats the first call', reloaded()],
  ['has no options', {}],
  ['has some of the options', { app: 'shop' }],
  ['has an undefined option', { minimum: undefined }],
  ['names the process', { name: 'a' }],
])('a later call of joinCluster is accepted if it %s', (_, later) => {
  expect(() => checkLaterCall(later, reloaded())).not.toThrow()
})

it.each([
  ['minimum', { minimum: 2 }],
  ['app', { app: 'other' }],
  ['key', { key: [key(1), key(2)] }],
  ['meta', { meta: { zone: 'b' } }],
  ['join', { join: [] }],
  ['coordinator', { coordinator: 'postgres://other' }],
  ['coordinator', { coordinator: { name: 'other', connect: () => undefined } }],
  ['logger', { logger: false }],
])('a later call of joinCluster is refused if it has another %s', (option, later) => {
  expect(() => checkLaterCall(later, reloaded())).toThrow(`or none, for: ${option}. `)
})

it('a later call of joinCluster is refused for an option that it has as a getter', () => {
  class Options {
    get minimum() {
      return 2
    }
  }
  expect(() => checkLaterCall(new Options(), {})).toThrow('for: minimum. ')
})

it('joinCluster rejects a coordinator after an imported module has joined without one', async () => {
  const first = joinCluster({ app: 'shop', bind: { port: 0 }, thread: false, logger: false })
  onTestFinished(async () => (await first).leave())
  const later = joinCluster({ coordinator: 'postgres://db' })
  await expect(later).rejects.toMatchObject({ code: 'ERR_CONFIG' })
  expect(await joinCluster()).toBe(await first)
})
