// MySQL, MariaDB and MongoDB: what releases stored, and the last release's processes beside today's.
import { readFileSync } from 'node:fs'
import { beforeAll, describe, expect, it } from 'vitest'
import { type Database, engines, JOB_RUN, startHolder } from './databases.ts'
import { buildLastRelease } from './release.ts'
import { CLAIMS, fixtureOf, releasesWith } from './stored.ts'

describe.each(engines)('With $engine as the coordinator,', ({ file, start }) => {
  let newDatabase: () => Promise<Database>
  beforeAll(async () => {
    newDatabase = await start()
  })

  it.each(releasesWith(file))(
    'the current release keeps the claims, jobs, leases, tokens and store identity that release %s wrote',
    async (release) => {
      const checkout = await buildLastRelease()
      const database = await newDatabase()
      const url = await database.load(readFileSync(fixtureOf(release, file), 'utf8'))
      await database.refresh()
      const stored = (await database.dump()).split('\n')
      const tokenIn = (row: RegExp) =>
        BigInt(String(/['"](\d{16})['"]/.exec(String(stored.find((line) => row.test(line))))?.[1]))

      const holder = await startHolder('new', url)
      // Each refusal stands beside a new name that is granted, so a coordinator that is away fails.
      expect(await holder.call('claim', 'new')).toBe(true)
      for (const key of CLAIMS) expect(await holder.call('claim', key)).toBe(false)
      expect(await holder.call('runJob', JOB_RUN)).toBe(false)
      await holder.call('singleton', 'outbox')
      await holder.call('singleton', 'new')
      await holder.event({ type: 'running', name: 'new' })
      expect(await holder.call('tryLock', 'held')).toBeUndefined()
      expect(await holder.call('holdLock', 'swept')).toBeGreaterThan(tokenIn(/0x0{64}|token floor/))
      expect((await database.dump()).split('\n')).toEqual(expect.arrayContaining(stored))
      expect(await holder.call('tryLock', 'released')).toBeGreaterThan(
        tokenIn(/released.*(NULL|null)/),
      )
      expect(holder.events).toEqual([{ type: 'running', name: 'new' }])
      const old = await startHolder('old', url, checkout)
      expect(await holder.call('record')).toEqual({
        ...(await old.call('record')),
        isEstablished: true,
      })
    },
  )

  it('a process of the last release shares claims, locks, singletons and job records with a process of the current release', async () => {
    const checkout = await buildLastRelease()
    const { url } = await newDatabase()
    const old = await startHolder('old', url, checkout)
    await old.call('singleton', 'outbox')
    await old.event({ type: 'running' })
    const young = await startHolder('new', url)
    await young.call('singleton', 'outbox')
    const both = [old, young]
    for (const each of both) await expect.poll(() => each.call('members')).toEqual(['new', 'old'])
    for (let number = 0; number < 20; number++) {
      const won = await Promise.all(both.map((each) => each.call('claim', `job ${number}`)))
      expect(won.sort()).toEqual([false, true])
    }
    let token = 0n
    for (const [day, [one, other]] of [both, both.toReversed()].entries()) {
      const run = `report:2026-01-0${day + 1}T03:00:00.000Z`
      expect([await one.call('runJob', run), await other.call('runJob', run)]).toEqual([
        true,
        false,
      ])
      const next = await one.call('holdLock', 'ledger')
      expect([next > token, await other.call('tryLock', 'ledger')]).toEqual([true, undefined])
      token = next
      await one.call('release', 'ledger')
    }
    const runs = ['new', 'old'].map((member) => ({ member, outcome: 'done' }))
    for (const each of both) {
      await expect.poll(() => each.call('jobs')).toMatchObject([{ name: 'report', runs }])
      await expect.poll(() => each.call('reasons')).toEqual([])
    }
    expect(young.events).toEqual([])
    await old.stop()
    await young.event({ type: 'running', name: 'outbox' })
    expect(await young.call('jobs')).toMatchObject([{ name: 'report', runs }])
  })
})
