// An operator follows docs/upgrading.md with an application under load, and makes the likely mistakes.
import { describe, expect, it, type TestContext } from 'vitest'
import { createNetwork, startPostgres } from '../../../support/index.ts'
import { only } from '../history.ts'
import { Applications } from './applications.ts'
import { SLOTS } from './deployment.ts'

/** A host whose processes get a key and a label, and find each other by themselves. */
async function newMachine() {
  return { host: (await createNetwork()).host(), env: { HEARSAY_JOIN: undefined } }
}

/** The counts of stalls and lost leases show whether the machine has starved the processes. */
async function expectPromisesKept(shop: Applications, { annotate }: TestContext): Promise<void> {
  const { history, ledger } = shop
  const count = (type: string) => history.filter((event) => event.type === type).length
  const holdings = new Set(only(history, 'locked').map(({ token }) => token)).size
  const leases = { holdings, stalls: count('stalled'), lostLeases: count('lost') }
  const jobs = { jobs: count('claimed'), repeatedJobs: shop.repeatedJobs.length }
  await annotate(JSON.stringify({ ...ledger.counts, ...jobs, ...leases }))
  expect(shop.brokenPromises()).toEqual([])
}

describe('Replicas on one host lose no write, and no job or lease is granted twice', () => {
  async function startShop(): Promise<Applications> {
    const machine = await newMachine()
    const shop = new Applications(() => machine, { rollbackLosesClaims: true })
    await shop.startAll('last')
    await shop.untilJobsRun()
    return shop
  }

  it('in an upgrade, a rollback and a second upgrade', async (context) => {
    const shop = await startShop()
    for (const release of ['head', 'last', 'head'] as const) {
      await shop.roll(release)
      await shop.untilJobsRun()
      await shop.untilHealthy()
    }
    await expectPromisesKept(shop, context)
  })

  it('if old processes restart or are killed midway, and one returns afterwards', async (context) => {
    const shop = await startShop()
    await shop.roll('head', [0])
    await shop.roll('last', [2])
    await shop.kill(1)
    await shop.start(1, 'last')
    await shop.check()
    await shop.roll('head', [1])
    await shop.roll('last', [2])
    await shop.kill(2)
    await shop.start(2, 'head')
    await shop.untilJobsRun()
    await shop.roll('last', [0])
    await shop.roll('head', [0])
    await shop.untilJobsRun()
    await shop.untilHealthy()
    await expectPromisesKept(shop, context)
  })

  it('if all new processes start before the old ones stop, there and back', async (context) => {
    const shop = await startShop()
    for (const release of ['head', 'last'] as const) {
      await shop.switchTo(release)
      await shop.untilJobsRun()
      await shop.untilHealthy()
    }
    await expectPromisesKept(shop, context)
  })
})

describe('Replicas on three hosts lose no write, and no job or lease is granted twice', () => {
  async function newHosts() {
    const network = await createNetwork()
    const hosts = network.publish(network.hosts(SLOTS.length))
    const url = (await startPostgres()).url.replace('127.0.0.1', network.gateway)
    return { hosts, env: { HEARSAY_COORDINATOR: url } }
  }

  async function rollWhileJobsRun(shop: Applications, release: 'last' | 'head', slots = SLOTS) {
    for (const slot of slots) {
      await shop.roll(release, [slot])
      await shop.untilJobsRun()
      expect(await shop.winnersOf('before the deploy')).toBe(0)
    }
  }

  it('with PostgreSQL, in an upgrade with restarts and kills midway, and a rollback', async (context) => {
    const { hosts, env } = await newHosts()
    const shop = new Applications((slot) => ({
      host: hosts[slot],
      env: { ...env, HEARSAY_JOIN: undefined },
    }))
    await shop.startAll('last')
    expect(await shop.winnersOf('before the deploy')).toBe(1)
    await rollWhileJobsRun(shop, 'head', [0])
    await rollWhileJobsRun(shop, 'last', [2])
    for (const slot of [1, 0]) {
      const { release } = shop.at(slot)
      await shop.kill(slot)
      await shop.start(slot, release)
      await shop.untilJobsRun()
    }
    await rollWhileJobsRun(shop, 'head', [1, 2])
    await shop.untilHealthy()
    await rollWhileJobsRun(shop, 'last')
    await shop.untilHealthy()
    await expectPromisesKept(shop, context)
  })

  it('if the operator forgets the coordinator, and then adds it as the manual says', async (context) => {
    const { hosts, env } = await newHosts()
    const shop = new Applications((slot) => ({ host: hosts[slot] }))
    await shop.startAll('last')
    await shop.untilJobsRun()
    expect(await shop.winnersOf('before the deploy')).toBe(1)

    await shop.stop(0)
    const { process } = shop.launch(0, 'head')
    expect(await process.ended).toBe(1)
    expect(process.stderr).toMatch(/need a coordinator.*HEARSAY_COORDINATOR/)
    await shop.untilJobsRun([1, 2])
    await shop.start(0, 'last')

    shop.placeOf = (slot) => ({ host: hosts[slot], env })
    for (const release of ['last', 'head'] as const) {
      await rollWhileJobsRun(shop, release)
      await shop.untilHealthy()
    }
    await expectPromisesKept(shop, context)
  })
})

it('The history shows doubled jobs and leases if the two releases never meet', async () => {
  const machines = [await newMachine(), await newMachine()]
  const shop = new Applications((slot) => machines[slot])
  await Promise.all([shop.start(0, 'last'), shop.start(1, 'head')])
  for (const text of ['both claimed', '(singleton)', '(locked)']) {
    await expect.poll(() => shop.brokenPromises()).toContainEqual(expect.stringContaining(text))
  }
})
