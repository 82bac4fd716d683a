import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { existsSync } from 'node:fs'
import { programs } from '../build.mjs'
import { clusterTest } from './harness/cluster.mjs'
import { eventually } from './harness/eventually.mjs'
import { OurAgent } from './harness/our-agent.mjs'
import { freePort, Program } from './harness/program.mjs'

const skip = !existsSync(programs.consul) && 'Consul comes from conda-forge, which needs micromamba'
const LEFT = 3

clusterTest(
  'our agent is a healthy node in Consul, and has left after it stops',
  { skip },
  async (cluster) => {
    // A new server says this until it has elected itself.
    cluster.expectLine(/heartbeat timeout reached/i)
    const key = Buffer.alloc(32, 7).toString('base64')
    const [http, gossip, server] = [await freePort(), await freePort(), await freePort()]
    const ports = `ports { http=${http} serf_lan=${gossip} server=${server} serf_wan=-1 dns=-1 grpc=-1 }`
    const flags = [
      '-dev',
      '-node=server',
      '-bind=127.0.0.1',
      `-encrypt=${key}`,
      '-hcl',
      'disable_update_check=true',
      '-hcl',
      ports,
    ]
    const consul = new Program(programs.consul, ['agent', ...flags], 'consul')
    cluster.alsoStops(consul)
    await consul.says(/Synced node info/, { timeoutMs: 60_000 })
    const get = async (path) => await (await fetch(`http://127.0.0.1:${http}/v1/${path}`)).json()

    const tags = [
      'role=node',
      'dc=dc1',
      `id=${randomUUID()}`,
      'vsn=2',
      'vsn_min=2',
      'vsn_max=3',
      'build=1.7.3:',
    ]
    const ours = await OurAgent.start(
      cluster,
      'ours',
      '--serf',
      '--key',
      key,
      '--join',
      `127.0.0.1:${gossip}`,
      ...tags.flatMap((tag) => ['--meta', tag]),
    )
    await eventually(
      'it is healthy',
      async () => {
        const [{ CheckID, Status }] = await get('health/node/ours')
        assert.deepEqual([CheckID, Status], ['serfHealth', 'passing'])
      },
      30_000,
    )
    assert.deepEqual((await get('operator/keyring?local-only=true'))[0].Keys, { [key]: 2 })

    await ours.stop()
    await eventually(
      'it has left',
      async () => {
        assert.equal((await get('agent/members')).find(({ Name }) => Name === 'ours').Status, LEFT)
        assert.deepEqual(await get('health/node/ours'), [])
      },
      30_000,
    )
  },
)
