// @module-tag simulation
import { describe, expect, it, onTestFinished } from 'vitest'
import { Limiters } from '../../src/limiter/limiters.ts'
import { encode } from '../../src/limiter/owned/wire.ts'
import { Deployment } from '../../src/testing/deployment.ts'
import { hosts } from './hosts.ts'

const LIMIT = 5
const clients = Array.from({ length: 12 }, (_, index) => `client ${index}`)

/** @param wallOffsetMs how far the clock of `sender` is ahead */
async function start(wallOffsetMs) {
  const world = new Deployment(1, 0.5)
  onTestFinished(() => world[Symbol.asyncDispose]())
  const join = async (machine) => {
    const process = await world.join({}, machine)
    const limits = hosts['express-rate-limit'](process.cluster, LIMIT, 3_600_000)
    return Object.assign(process, { limits })
  }
  const [owner, sender, third] = [await join(), await join({ wallOffsetMs }), await join()]
  await world.advance(500)
  const each = (call) => world.during(Promise.all(clients.map(call)))
  const reset = () => each((client) => owner.limits.reset(client))
  const passingAt = async ({ limits }) =>
    (await each((client) => limits.passes(client))).filter(Boolean).length
  const useUp = async () => {
    for (let take = 0; take < LIMIT; take++) await passingAt(sender)
    await world.advance(100)
  }
  return { world, owner, sender, third, reset, passingAt, useUp }
}

describe.each([
  ['restore', 'owner'],
  ['notice', 'third'],
])(
  'an outdated "%s" message that arrives after a rate limit was reset (receiving process: %s)',
  (handler, receiver) => {
    it.each([
      { waitMs: 650, wallOffsetMs: 0 },
      { waitMs: 650, wallOffsetMs: -60_000 },
      { waitMs: 0, wallOffsetMs: 60_000 },
      { waitMs: 650, wallOffsetMs: 60_000 },
    ])('does not restore the old count (%o)', async ({ waitMs, wallOffsetMs }) => {
      const started = await start(wallOffsetMs)
      const { world, owner, sender, reset, passingAt, useUp } = started
      await useUp()
      const { peers, seen } = sender.node.use(Limiters)
      const keys = seen.keys().filter((key) => peers.otherOwner(key) === owner.name)
      expect(keys).not.toEqual([])
      const outdated = keys.flatMap((key) => seen.talliesFor(key))
      await reset()
      started[receiver].block(waitMs)
      peers.send([started[receiver].name], peers.handlers[handler], encode(seen.codec, outdated))
      await world.advance(3_000)
      expect(await passingAt(owner)).toBe(clients.length)
    })
  },
)

it.each([-60_000, 0, 60_000])(
  'requests made after a rate limit reset stay counted when the process that owns the key crashes, even if a clock is %i ms ahead',
  async (wallOffsetMs) => {
    const { world, owner, third, reset, passingAt, useUp } = await start(wallOffsetMs)
    await reset()
    await useUp()
    owner.crash()
    await world.advance(15_000)
    expect(await passingAt(third)).toBe(0)
  },
)
