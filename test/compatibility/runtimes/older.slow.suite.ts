// The lowest versions of Bun and Deno that the manual states, and the runtimes below our floors.
import { expect, it } from 'vitest'
import { hearsayOf, Process } from '../../support/index.ts'
import { commandOf, Fixture } from './runtimes.ts'

const KEY = {
  HEARSAY_KEY: Buffer.alloc(32, 5).toString('base64'),
  HEARSAY_ADVERTISE: '127.0.0.1',
  HEARSAY_JOIN: '127.0.0.1',
}

it.for(['Bun 1.4.4', 'Deno 2.8'] as const)(
  'two processes on %s can communicate with a gossip key',
  async (runtime) => {
    const env = { HEARSAY_LABEL: `older-${runtime}`, ...KEY }
    const [one, two] = await Promise.all(
      ['one', 'two'].map((name) => Fixture.start(runtime, 'ending.mjs', name, { env })),
    )
    await one.call('ready', 2)
    expect([await one.call('ask', 'two'), await two.call('ask', 'one')]).toEqual([1, 1])
  },
)

it.for([
  ['Bun 1.3', 'Bun 1.4.4 or later, and this is Bun 1.3.11'],
  ['Deno 2.5', 'Deno 2.8 or later, and this is Deno 2.5.7'],
  ['Node 20', 'Node 26 or later, and this is Node 20.20.2'],
  ['Node 24', 'Node 26 or later, and this is Node 24.24.1'],
] as const)('joinCluster on %s fails, and names the version it needs', async ([runtime, text]) => {
  await expect(Fixture.start(runtime, 'ending.mjs', 'one')).rejects.toThrow(`needs ${text}.`)
})

it('the command prints only the version it needs on Node 20', async () => {
  const command = new Process([...(await commandOf('Node 20')), ...hearsayOf().slice(1), 'agent'])
  await command.ended
  expect(command.output.trim()).toBe('hearsay needs Node 26 or later, and this is Node 20.20.2.')
})
