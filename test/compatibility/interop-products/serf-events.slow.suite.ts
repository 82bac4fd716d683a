// Bursts of user events between `@hearsay/serf` and real Serf agents.
import { connect } from 'node:net'
import { Serf } from '@hearsay/serf'
import { expect } from 'vitest'
import { encode } from '../../../packages/serf/src/wire/msgpack.ts'
import { defer, until } from '../../support/index.ts'
import { clusterTest } from '../interop/support/cluster.ts'
import { installSerf } from '../interop/support/go.ts'
import { SerfAgent } from './serf-agent.ts'

const serf = await installSerf('v0.11.0')
const BURST = 1_000

const received = (agent) => agent.lines.filter((line) => line.includes('user-event: burst')).length

async function member() {
  const ours = await Serf.create({
    name: 'ours',
    bind: { host: '127.0.0.1', port: 0 },
    gossipIntervalMs: 20,
  })
  defer(() => ours.shutdown())
  return ours
}

/** Writes all requests at once to the agent's RPC port. Its command line is too slow for a burst. */
function burstAt(agent) {
  const request = (Command, Seq, body) => [encode(0, { Command, Seq }), encode(0, body)]
  const requests = request('handshake', 0, { Version: 1 })
  for (let number = 1; number <= BURST; number++) {
    requests.push(...request('event', number, { Name: `burst-${number}`, Coalesce: false }))
  }
  const socket = connect(Number(agent.rpc.split(':')[1]), '127.0.0.1').resume()
  socket.on('error', () => undefined).write(Buffer.concat(requests.map((each) => each.subarray(1))))
  defer(() => socket.destroy())
}

clusterTest(
  'Go Serf receives every event of a burst that we queue before joining, and then our leave',
  async (cluster) => {
    const go = await SerfAgent.startAt(serf, cluster, 'go', '-profile=local')
    const ours = await member()
    for (let number = 1; number <= BURST; number++) ours.userEvent(`burst-${number}`)
    await ours.join([go.address])
    await ours.leave({ timeoutMs: 120_000 })
    await go.shows('ours', { status: 'left', tags: {} })
    expect([received(go), ours.stats().dropped]).toEqual([BURST, {}])
  },
)

clusterTest(
  'every event of a burst from Go Serf is either delivered or counted as missed',
  async (cluster) => {
    cluster.expectLine(/queue depth|received old event/)
    const go = await SerfAgent.startAt(serf, cluster, 'go', '-profile=local')
    const ours = await member()
    await ours.join([go.address])
    let heard = 0
    ours.on('user', () => heard++)
    burstAt(go)
    await until(
      () => `heard ${heard}, ${JSON.stringify(ours.stats().dropped)}`,
      () => heard + (ours.stats().dropped['missed-event'] ?? 0) === BURST,
    )
  },
)
