import { expect, it, vi } from 'vitest'
import { notAMember } from '../../src/arguments/member.ts'
import { MemberLinks } from '../../src/index.ts'
import { codeOf, linkedMember, patient } from './linked-members.ts'

it.each([
  ['a promise', Promise.resolve(), 'a promise. Put `await` before'],
  ['the `memberlist` of a promise', undefined, 'Is `await` missing'],
  ['a Serf', { on() {}, memberlist: {} }, 'Pass `serf.memberlist`'],
])('MemberLinks.open says what to do if it gets %s', async (_, given, advice) => {
  const expected = { code: 'ERR_CONFIG', message: expect.stringContaining(advice) }
  await expect(MemberLinks.open(given)).rejects.toMatchObject(expected)
})

it.each([{ on() {} }, { internal: {}, memberlist: {} }])(
  'the fake %o passes as a member',
  (fake) => {
    expect(notAMember('call', fake)).toBeUndefined()
  },
)

const err = new Error('no database')
function fail() {
  throw err
}

it.each(['handle', 'answer'])('the error of a handler of %s is logged', async (register) => {
  const logger = { debug: vi.fn(), info() {}, warn() {}, error() {} }
  const { links } = await linkedMember('a', { logger })
  links[register]('get', fail)
  await codeOf(links.request('a', 'get', '', patient))
  const data = { handler: 'get', from: 'a', err }
  expect(logger.debug.mock.calls).toEqual([[data, 'The handler for "get" failed.']])
})

it('each handler that keeps failing is logged once in 30 s', async () => {
  const logger = { debug: vi.fn(), info() {}, warn() {}, error() {} }
  const { links, compute } = await linkedMember('a', { logger })
  const call = (name) => codeOf(links.request('a', name, '', patient))
  for (const name of ['get', 'put']) links.handle(name, fail)
  await Promise.all(['get', 'get', 'put'].map(call))
  compute(30_000)
  await call('get')
  expect(logger.debug.mock.calls.map(([{ handler }]) => handler)).toEqual(['get', 'put', 'get'])
})

it("a handler's error reaches its caller although the logger throws", async () => {
  const { links } = await linkedMember('a', {
    logger: { debug: fail, info() {}, warn() {}, error() {} },
  })
  links.handle('get', fail)
  expect(await codeOf(links.request('a', 'get', '', patient))).toBe('ERR_HANDLER')
})
