import assert from 'node:assert/strict'
import { createNetwork } from '../../support/index.ts'
import { clusterTest } from './support/cluster.ts'
import { ALL, bothWays, NEW_AND_OLD } from './support/kinds.ts'
import { lenient } from './support/settings.ts'

async function joined(cluster, kinds, options) {
  const members = []
  for (const [name, kind] of Object.entries(kinds)) {
    members.push(await cluster.member(kind, name, options?.[name]))
    if (members.length > 1) await members.at(-1).join(members[0])
  }
  await cluster.converged()
  return members
}

/** In the words of the releases. */
const OVER_TCP = /Was able to connect to . (over TCP but UDP|but other) probes failed/

/** Long enough that each has probed each, in any order. */
const rounds = (members, settings) => 2 * members.length * settings.probeIntervalMs

/** Go draws its helpers with a few throws of the dice: of one it would sometimes hit none. */
const helpers = (kind) => ({ 'helper 1': kind, 'helper 2': kind, 'helper 3': kind })

for (const [asking, helping] of bothWays(NEW_AND_OLD)) {
  const target = asking
  clusterTest(
    `${asking} that cannot reach ${target} reaches it through ${helping}`,
    async (cluster) => {
      // No fallback by stream: only the helper can vouch.
      cluster.settings = { ...lenient, disableTcpPings: true }
      const kinds = { asking, ...helpers(helping), target }
      const members = await joined(cluster, kinds, {
        asking: { filter: true },
        target: { filter: true },
      })
      const a = members[0]
      await cluster.cut([a], [members.at(-1)])
      await cluster.isCalm(rounds(members, cluster.settings))
      if (a.kind === 'node') {
        const { protocol } = await a.stats()
        assert.ok(protocol.indirectProbes > 0)
        assert.equal(protocol.probesFailed, 0)
      } else {
        await a.logs(/Failed (UDP )?ping: target/)
      }
    },
  )

  clusterTest(
    `nacks from ${helping} keep ${asking} healthy when a third member fails`,
    async (cluster) => {
      // A nack comes up to two time-outs into the probe, and counts only until the interval ends.
      // The rest is for a busy machine. That ours also fits Go's defaults is shown in virtual time.
      const settings = { probeTimeoutMs: 100, suspicionMultiplier: 40 }
      cluster.settings = { ...lenient, ...settings, disableTcpPings: true }
      cluster.expectFailures()
      const kinds = { asking, ...helpers(helping), target: 'node' }
      const members = await joined(cluster, kinds)
      const a = members[0]
      const from = a.log.events.length
      await members.at(-1).crash()
      // A probe that failed although the helper was asked, with its nack, costs no health.
      if (a.kind === 'node') await a.sees('suspect', 'target', { from })
      else await a.logs(/Suspect target has failed/, { from })
      await a.log.waitFor(
        'the next probe',
        ({ type }) => type === 'ping',
        10_000,
        a.log.events.length,
      )
      assert.equal(await a.health(), 0)
    },
  )
}

for (const [one, two] of bothWays(ALL)) {
  clusterTest(
    `with UDP blocked, ${one} and ${two} still reach each other over TCP, and warn about it`,
    async (cluster) => {
      cluster.settings = lenient
      cluster.expectLine(OVER_TCP)
      cluster.expectWarning('udp-blocked')
      const options = { filter: true }
      const [a, b] = await joined(cluster, { a: one, b: two }, { a: options, b: options })
      const [ours, theirs] = one === 'node' ? [a, b] : [b, a]
      await ours.block([theirs.address], { packetsOnly: true })
      await cluster.isCalm(rounds([a, b], cluster.settings))
      const { text } = await ours.warns('udp-blocked')
      assert.match(text, /answers over TCP but not over UDP/)
      await theirs.logs(OVER_TCP)
    },
  )
}

clusterTest('hosts whose firewalls drop UDP reach each other over TCP', async (cluster) => {
  cluster.settings = lenient
  cluster.expectLine(OVER_TCP)
  cluster.expectWarning('udp-blocked')
  const network = await createNetwork()
  const hosts = network.hosts(2)
  const a = await cluster.node('a', { host: hosts[0] })
  const b = await cluster.go('b', { host: hosts[1] })
  await b.join(a)
  await cluster.converged()
  for (const host of hosts) host.drop('meta l4proto udp')
  await cluster.isCalm(rounds([a, b], cluster.settings))
  await a.warns('udp-blocked')
  await b.logs(OVER_TCP)
})

clusterTest(
  'two hosts that cannot reach each other stay alive through a third member of the other implementation',
  async (cluster) => {
    cluster.settings = { ...lenient, disableTcpPings: true }
    const network = await createNetwork()
    const hosts = network.hosts(3)
    const a = await cluster.node('a', { host: hosts[0] })
    const b = await cluster.go('b', { host: hosts[1] })
    const c = await cluster.node('c', { host: hosts[2] })
    for (const member of [b, c]) await member.join(a)
    await cluster.converged()
    network.cut([hosts[0]], [hosts[2]])
    await cluster.isCalm(rounds([a, b, c], cluster.settings))
  },
)
