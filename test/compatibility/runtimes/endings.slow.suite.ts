// What Bun and Deno do differently when a process ends.
import { describe, expect, it } from 'vitest'
import { createNetwork } from '../../support/index.ts'
import { Fixture } from './runtimes.ts'

async function pair(variables = {}) {
  const network = await createNetwork()
  const hosts = network.publish(network.hosts(2))
  const env = { ...network.sharedFile, ...variables }
  const both = await Promise.all([
    Fixture.start('Node', 'ending.mjs', 'stays', { host: hosts[0], env: network.sharedFile }),
    Fixture.start('Deno', 'ending.mjs', 'goes', { host: hosts[1], env }),
  ])
  await Promise.all(both.map((each) => each.call('ready', 2)))
  const [stays, goes] = both
  const verdict = async () => (await stays.event({ name: 'goes' })).type
  return { stays, goes, verdict }
}

describe('on Deno', () => {
  it.for([
    ['before', 7],
    ['after', 7],
    ['before, removed', 143],
    ['after, removed', 143],
    ['never', 143],
  ])(
    'the exit code after SIGTERM depends on whether the application has a Deno signal listener (added before or after joining: %s, code: %i)',
    async ([LISTENING, code]) => {
      const { goes, verdict } = await pair({ LISTENING })
      expect([await goes.stop(), await verdict()]).toEqual([code, 'leave'])
    },
  )

  it.for(['Deno.exit', 'an uncaught error', 'an unhandled rejection'])(
    "%s makes the process leave the cluster and run hearsay's exit hooks",
    async (how) => {
      const { goes, verdict } = await pair()
      await goes.call('openObjects')
      await goes.call(how)
      expect(await verdict()).toBe('leave')
      await goes.printed('objects that were not closed')
    },
  )

  it('an error that the application handles does not stop the process', async () => {
    const { stays, goes } = await pair()
    await goes.call('survive')
    expect(await stays.call('ask', 'goes')).toBe(1)
  })
})

it('on Bun, a healthy member receives its packets even when other packets are sent to crashed members', async () => {
  const [sender, crashed, healthy] = await Promise.all([
    Fixture.start('Bun', 'packets.mjs', 'sender'),
    Fixture.start('Node', 'packets.mjs', 'crashed'),
    Fixture.start('Node', 'packets.mjs', 'healthy'),
  ])
  const [dead, alive] = [await crashed.call('port'), await healthy.call('port')]
  await crashed.kill()
  await sender.call('send', [dead, dead, dead, alive], 100)
  await expect.poll(() => healthy.events.filter(({ type }) => type === 'got')).toHaveLength(100)
})
