import { runInNewContext } from 'node:vm'
import { describe, expect, it } from 'vitest'
import { deploy } from '../leases/support.ts'

class RoomFull extends Error {
  name = 'RoomFull'
  code = 'ROOM_FULL'
  password = 'secret'
}

function refuseGuest() {
  return new RoomFull('It is full.')
}

const cases = {
  'an error': [
    refuseGuest,
    {
      name: 'RoomFull',
      message: 'It is full.',
      code: 'ROOM_FULL',
      stack: expect.stringContaining('refuseGuest'),
    },
  ],
  'a plain object': [
    () => ({ code: 'PGRST116', message: 'no rows' }),
    { name: 'Error', message: 'no rows', code: 'PGRST116', stack: 'Error: no rows' },
  ],
  'an error of another realm with a numeric code': [
    () => runInNewContext('Object.assign(new TypeError("duplicate"), { code: 11000 })'),
    { name: 'TypeError', message: 'duplicate', code: 11000 },
  ],
  text: [() => 'no', { message: 'no', code: undefined }],
  undefined: [() => undefined, { message: 'undefined' }],
  'an object without toString': [
    () => Object.create(null),
    { message: expect.stringContaining('shown') },
  ],
}

describe.each(Object.entries(cases))(
  'when a handler throws %s, the `cause` of the ERR_HANDLER error',
  (_, [make, expected]) => {
    it('is the same whether the handler was called directly or through a chain of requests and object calls', {
      tags: 'slow',
    }, async () => {
      const { world, all } = await deploy(2)
      const [{ cluster: caller }, { cluster }] = all
      const fail = () => {
        throw make()
      }
      const rooms = cluster.objects('room', {
        open: (id) =>
          id === 'broken' ? fail() : { fail, via: () => caller.ask(cluster.self, 'via', 0) },
      })
      cluster.handle('fail', fail)
      cluster.handle('via', () => rooms.get('b').fail())
      await world.settle()
      const calls = [
        caller.ask(cluster.self, 'fail', 0),
        caller.objects('room').get('a').via(),
        caller.objects('room').get('broken').via(),
      ]
      for (const { reason } of await Promise.allSettled(calls)) {
        expect(reason.code).toBe('ERR_HANDLER')
        const { name, message, code, stack } = reason.cause
        expect({ name, message, code, stack }).toMatchObject(expected)
        expect(Object.keys(reason.cause).sort()).toEqual(['code', 'message', 'name'])
      }
    })
  },
)

it('a failed handler or method leaves its stack in the debug log, even one that throws', {
  tags: 'slow',
}, async () => {
  const lines = []
  const debug = (text) => {
    lines.push(text)
    throw new Error('The log is full.')
  }
  const { all } = await deploy(1, { name: 'one', logger: { info() {}, warn() {}, debug } })
  const [{ cluster }] = all
  const methods = {
    throws() {
      throw refuseGuest()
    },
    rejects: () => Promise.reject(refuseGuest()),
  }
  const room = cluster.objects('room', { open: () => methods }).get('a')
  for (const [name, method] of Object.entries(methods)) {
    cluster.handle(name, method)
    await expect(cluster.ask('one', name, 0)).rejects.toThrow('It is full.')
    await expect(room[name]()).rejects.toThrow('It is full.')
  }
  const names = lines.map(
    (line) => /^"(.*)" failed in a call from one: .*refuseGuest/s.exec(line)?.[1],
  )
  expect(names).toEqual(['throws', 'room.throws', 'rejects', 'room.rejects'])
})
