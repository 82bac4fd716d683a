// The moves from one store of claims and leases to another, as docs/upgrading.md describes them.
// deploys.suite.ts has the moves under load: on one host, and on one coordinator.
import { beforeAll, describe, expect, it } from 'vitest'
import {
  createNetwork,
  Member,
  startMember,
  startPostgres,
  temporaryFolder,
} from '../../support/index.ts'
import { slowIt, variants } from '../../support/variants.ts'
import { buildLastRelease } from './release.ts'

let checkout: string
beforeAll(async () => {
  checkout = await buildLastRelease()
})

const claim = (cluster, key) => cluster.claim(key, { ttlMs: 600_000, timeoutMs: 60_000 })
const lock = (cluster, timeoutMs = 60_000) => cluster.lock('ledger', () => 'ran', { timeoutMs })
const codesOf = (cluster) => cluster.health().reasons.map(({ code }) => code)

async function winnersOf(members: Member[], key: string) {
  return (await Promise.all(members.map((each) => each.run(claim, key)))).filter(Boolean).length
}

async function untilTogether(members: Member[]) {
  for (const each of members) {
    const state = () => each.run((cluster) => [cluster.members.length, cluster.health().ready])
    await expect.poll(state).toEqual([members.length, true])
  }
}

/** Replaces the processes one by one. Each new one runs beside its predecessor for a moment. */
async function roll(live: Member[], start: () => Promise<Member>, check: () => Promise<void>) {
  for (let left = live.length; left > 0; left--) {
    live.push(await start())
    await untilTogether(live)
    await check()
    await live.shift().stop()
    await untilTogether(live)
    await check()
  }
}

describe('on several hosts, a deploy from the vote of 0.16', () => {
  async function startVoters() {
    const network = await createNetwork()
    const newHost = () => network.publish(network.hosts(1))[0]
    const live = []
    while (live.length < 3) live.push(await startMember({ host: newHost(), checkout }))
    await untilTogether(live)
    return { network, newHost, live }
  }

  it.for(
    variants(
      ['a claim', (cluster) => cluster.claim('report', { ttlMs: 600_000, timeoutMs: 60_000 })],
      ['a lock', (cluster) => cluster.lock('ledger', () => true, { timeoutMs: 60_000 })],
    ),
  )('halts at its first new process if an old one has taken %s', async ([, use]) => {
    const { newHost, live } = await startVoters()
    expect(await live[1].run(use)).toBe(true)
    const fresh = new Member({ host: newHost() })
    await expect(fresh.loaded()).rejects.toThrow('ended (1)')
    expect(fresh.stderr).toMatch(/need a coordinator.*HEARSAY_COORDINATOR/)

    await untilTogether(live)
    expect([await winnersOf(live, 'after'), await live[0].run(lock)]).toEqual([1, 'ran'])
  })

  slowIt(
    'does not stop the vote if a new process meets the old ones only after `joinCluster` has resolved',
    async () => {
      const { network, newHost, live } = await startVoters()
      const host = newHost()
      host.drop(`ip saddr != ${network.gateway}`)
      const fresh = await startMember({ host, env: network.sharedDefaultFile })
      await fresh.printed('is still joining')
      host.heal()
      await untilTogether([...live, fresh])
      expect([await winnersOf(live, 'job'), await live[0].run(lock)]).toEqual([1, 'ran'])
      for (const each of live) await expect.poll(() => each.run(codesOf)).toEqual([])
    },
  )

  it('keeps all claims if a coordinator is added on 0.16 first', async () => {
    const { network, newHost, live } = await startVoters()
    const url = (await startPostgres()).url.replace('127.0.0.1', network.gateway)
    const env = { HEARSAY_COORDINATOR: url }
    const claimed: string[] = []
    const check = async () => {
      for (const key of claimed) expect(await winnersOf(live, key)).toBe(0)
      claimed.unshift(`job ${claimed.length}`)
      expect([await winnersOf(live, claimed[0]), await live.at(-1).run(lock)]).toEqual([1, 'ran'])
    }
    await check()
    await roll(live, () => startMember({ host: newHost(), env, checkout }), check)
    for (const each of live) await expect.poll(() => each.run(codesOf)).toEqual([])
    await roll(live, () => startMember({ host: newHost(), env }), check)
    for (const each of live) await expect.poll(() => each.run(codesOf)).toEqual([])
  })

  slowIt('needs no coordinator if the program uses no claims or locks', async () => {
    const { newHost, live } = await startVoters()
    let writes = 0
    const check = async () => {
      await live.at(-1).run((cluster, key) => cluster.map('orders').set(key, true), `${++writes}`)
      for (const each of live) {
        await expect.poll(() => each.run((cluster) => cluster.map('orders').size)).toBe(writes)
        await expect.poll(() => each.run(codesOf)).toEqual([])
      }
    }
    await check()
    await roll(live, () => startMember({ host: newHost() }), check)
  })
})

it.for(
  variants(
    ['the vote of 0.16', 'the file'],
    ['the file', 'the vote of 0.16'],
    ['the file', 'PostgreSQL'],
    ['PostgreSQL', 'the file'],
  ),
)(
  'on one host, a rolling deploy from %s to %s grants nothing in the new store until the last old process has ended',
  async ([from, to]) => {
    const usesPostgres = [from, to].includes('PostgreSQL')
    const url = usesPostgres ? (await startPostgres()).url : undefined
    // A database lists other processes than the temporary folder does, so only `join` lets them meet.
    const env = { TMPDIR: temporaryFolder(), HEARSAY_JOIN: url && '127.0.0.1' }
    const start = (store: string) =>
      startMember({
        env: { ...env, HEARSAY_COORDINATOR: store === 'PostgreSQL' ? url : undefined },
        checkout: store.includes('0.16') ? checkout : undefined,
      })
    const old = [await start(from), await start(from)]
    await untilTogether(old)
    expect(await winnersOf(old, 'before')).toBe(1)

    const fresh = []
    const tryClaim = (cluster, key) => cluster.claim(key, { ttlMs: 600_000, timeoutMs: 2_000 })
    while (old.length > 0) {
      fresh.push(await start(to))
      await untilTogether([...old, ...fresh])
      const key = `beside ${old.length}`
      for (const each of fresh) expect(await each.run(tryClaim, key)).toBe(false)
      await expect(fresh[0].run(lock, 1_000)).rejects.toMatchObject({ code: 'ERR_TIMEOUT' })
      // In a rollback, the file's users also stop granting as soon as they meet a voter.
      if (to.includes('0.16')) expect(await winnersOf(old, key)).toBe(0)
      else expect([await winnersOf(old, key), await old[0].run(lock)]).toEqual([1, 'ran'])
      await old.shift().stop()
    }
    await untilTogether(fresh)
    for (const each of fresh) expect(await each.run(lock)).toBe('ran')
    expect(await winnersOf(fresh, 'after')).toBe(1)
    for (const each of fresh) await expect.poll(() => each.run(codesOf)).toEqual([])
  },
)
