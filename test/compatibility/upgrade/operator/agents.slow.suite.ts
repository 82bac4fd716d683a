// An operator follows docs/upgrading.md with agents under load, and makes the likely mistakes.
import { describe, expect, it } from 'vitest'
import { Agents } from './agents.ts'
import { SLOTS } from './deployment.ts'

async function startAgents(): Promise<Agents> {
  const agents = await Agents.create()
  await agents.startAll('last')
  return agents
}

const stopAll = (agents: Agents) => Promise.all(SLOTS.map((slot) => agents.stop(slot)))

describe('Agents with disks lose no acknowledged write', () => {
  it('in an upgrade, a rollback by the steps of the manual, and a second upgrade', async ({
    annotate,
  }) => {
    const agents = await startAgents()
    await agents.roll('head')
    await agents.rollBack()
    await agents.roll('head')
    await annotate(JSON.stringify(agents.ledger.counts))
  })

  it('if agents of both releases restart or are killed midway, and the deploy is taken back', async ({
    annotate,
  }) => {
    const agents = await startAgents()
    await agents.roll('head', [0])
    await agents.roll('last', [2])
    await agents.roll('head', [1])
    for (const slot of [2, 0]) {
      const { release } = agents.at(slot)
      await agents.kill(slot)
      await agents.start(slot, release)
      await agents.check()
    }
    await agents.rollBack([1, 0])
    await annotate(JSON.stringify(agents.ledger.counts))
  })

  it('if a rollback forgets to rename the folder', async ({ annotate }) => {
    const agents = await startAgents()
    await agents.roll('head')
    await agents.stop(0)
    const { process } = agents.launch(0, 'last')
    expect(await process.ended).not.toBe(0)
    expect(process.output).toContain('written by a later version of hearsay')
    await agents.check()
    await agents.start(0, 'head')
    await agents.check()
    await annotate(JSON.stringify(agents.ledger.counts))
  })

  // In a rolling deploy, the other agents would repair what a migration loses.
  it('if all are killed, and start with the new release', async ({ annotate }) => {
    const agents = await startAgents()
    await Promise.all(SLOTS.map((slot) => agents.kill(slot)))
    await agents.startAll('head')
    await annotate(JSON.stringify(agents.ledger.counts))
  })
})

it('The ledger reports lost keys if a rollback sets all stores aside at once', async () => {
  const agents = await Agents.create()
  await agents.startAll('head')
  await stopAll(agents)
  for (const slot of SLOTS) agents.setStoreAside(slot)
  await Promise.all(SLOTS.map((slot) => agents.start(slot, 'last')))
  await agents.ledger.untilAllHaveTheKeys(agents.running, async (problems) => {
    expect(await problems()).toContainEqual(expect.stringMatching(/ is lost at /))
  })
})
