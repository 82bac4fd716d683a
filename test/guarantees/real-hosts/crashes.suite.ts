// What a real kernel tells of a dead process, and of a living one behind a firewall.
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { createNetwork, eventually, type Host, startMember } from '../../support/index.ts'
import { untilWatched } from '../../support/watches.ts'

/** Probes and suspicion need 5 s at least. */
const EARLY_MS = 3_000

async function deploy(checkouts: readonly (string | undefined)[]) {
  const network = await createNetwork()
  const all = []
  for (const checkout of checkouts) {
    const [host] = network.publish(network.hosts(1))
    all.push(Object.assign(await startMember({ host, checkout }), { host }))
  }
  for (const each of all) {
    await each.run((cluster, members) => {
      globalThis.failedAt = []
      cluster.on('fail', () => globalThis.failedAt.push(Date.now()))
      return cluster.ready({ members })
    }, all.length)
  }
  return all
}

const failuresAt = (member) => member.run(() => globalThis.failedAt)

/** Returns after how many ms the last of the others has emitted `fail`. */
async function crash(victim, others, signal = 'SIGKILL') {
  const crashedAt = Date.now()
  victim.signal(signal)
  const last = async () => {
    const times = await Promise.all(
      others.map(async (each) => (await failuresAt(each)).at(-1) ?? 0),
    )
    expect(Math.min(...times)).toBeGreaterThanOrEqual(crashedAt)
    return Math.max(...times) - crashedAt
  }
  await eventually('all know of the crash', last, 30_000)
  return await last()
}

function reject(host: Host) {
  const rules = 'iifname eth0 meta l4proto tcp reject with tcp reset; iifname eth0 reject'
  host.shell(`nft 'table inet wall { chain in { type filter hook input priority 0; ${rules}; }; }'`)
}

it('a firewall that briefly rejects connections causes no member to be declared failed', async () => {
  const [first, ...others] = await deploy([undefined, undefined, undefined])
  await untilWatched(first.host, 2)
  reject(first.host)
  await sleep(1_500)
  first.host.heal()
  expect((await Promise.all([first, ...others].map(failuresAt))).flat()).toEqual([])
})

it('a kill and a segmentation fault are detected at once', async () => {
  const [first, ...others] = await deploy([undefined, undefined, undefined])
  await untilWatched(first.host, 2)
  expect(await crash(first, others)).toBeLessThan(EARLY_MS)
  await untilWatched(others[0].host, 1)
  expect(await crash(others[0], [others[1]], 'SIGSEGV')).toBeLessThan(EARLY_MS)
})

it('a new process does not rerun a claimed job when a firewall briefly rejects its connections', async () => {
  const network = await createNetwork()
  const claim = (cluster) => cluster.claim('report', { ttlMs: 600_000 })
  const [host] = network.publish(network.hosts(1))
  const env = network.sharedDefaultFile
  expect(await (await startMember({ host, env })).run(claim)).toBe(true)
  const [late] = network.publish(network.hosts(1))
  reject(host)
  const newcomer = await startMember({ host: late, env })
  const claiming = newcomer.run(claim)
  const alone = await newcomer.run((cluster) => [cluster.health().ready, cluster.members.length])
  host.heal()
  expect([alone, await claiming]).toEqual([[true, 1], false])
  expect(await newcomer.run((cluster) => cluster.stats().claims.undecided)).toBe(0)
})
