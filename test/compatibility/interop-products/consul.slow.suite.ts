import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { join } from 'node:path'
import { eventually, freePort, installConda, Process } from '../../support/index.ts'
import { clusterTest } from '../interop/support/cluster.ts'

const program = join(await installConda('consul', 'consul=1.7.3'), 'consul')
const LEFT = 3

clusterTest(
  'our agent is a healthy node in Consul, and has left after it stops',
  async (cluster) => {
    // A new server says these until it has elected itself.
    cluster.expectLine(/heartbeat timeout reached|election timeout reached|no cluster leader/i)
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
    const consul = cluster.audits(new Process([program, 'agent', ...flags]))
    await consul.printed(/Synced node info/)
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
    const ours = await cluster.agent(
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
