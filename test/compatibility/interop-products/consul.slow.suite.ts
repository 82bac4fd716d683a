import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { join } from 'node:path'
import { Serf } from '@hearsay/serf'
import { defer, eventually, freePort, installConda, Process } from '../../support/index.ts'
import { clusterTest } from '../interop/support/cluster.ts'

const program = join(await installConda('consul', 'consul=1.7.3'), 'consul')
const LEFT = 3
const secretKey = Buffer.alloc(32, 7)
const key = secretKey.toString('base64')

async function startConsul(cluster) {
  // A new server logs these lines until it has elected itself.
  cluster.expectLine(/heartbeat timeout reached|election timeout reached|no cluster leader/i)
  const [http, gossip, server] = [await freePort(), await freePort(), await freePort()]
  const ports = `ports { http=${http} serf_lan=${gossip} server=${server} serf_wan=-1 dns=-1 grpc=-1 }`
  const flags = ['-dev', '-node=server', '-bind=127.0.0.1', `-encrypt=${key}`]
  const settings = ['-hcl', 'disable_update_check=true', '-hcl', ports]
  const consul = cluster.audits(new Process([program, 'agent', ...flags, ...settings]))
  await consul.printed(/Synced node info/)
  const api = async (path, init) =>
    await (await fetch(`http://127.0.0.1:${http}/v1/${path}`, init)).json()
  return { consul, api, address: `127.0.0.1:${gossip}` }
}

function clientTags(dc = 'dc1') {
  const versions = { vsn: '2', vsn_min: '2', vsn_max: '3', build: '1.7.3:' }
  return { role: 'node', dc, id: randomUUID(), ...versions }
}

async function member(tags) {
  const bind = { host: '127.0.0.1', port: 0 }
  const serf = await Serf.create({ name: 'ours', bind, secretKey, tags })
  defer(() => serf.shutdown())
  return serf
}

/** A msgpack string of fewer than 32 characters, as Latin-1 text. */
const packed = (text) => String.fromCharCode(0xa0 | text.length) + text

clusterTest(
  'Consul lists our agent as a healthy node, and as left after the agent stops',
  async (cluster) => {
    const { api, address } = await startConsul(cluster)
    const meta = Object.entries(clientTags()).flatMap((tag) => ['--meta', tag.join('=')])
    const ours = await cluster.agent('ours', '--serf', '--key', key, '--join', address, ...meta)
    await eventually(
      'the agent is healthy',
      async () => {
        const [{ CheckID, Status }] = await api('health/node/ours')
        assert.deepEqual([CheckID, Status], ['serfHealth', 'passing'])
      },
      30_000,
    )
    assert.deepEqual((await api('operator/keyring?local-only=true'))[0].Keys, { [key]: 2 })

    await ours.stop()
    await eventually(
      'the agent has left',
      async () => {
        assert.equal((await api('agent/members')).find(({ Name }) => Name === 'ours').Status, LEFT)
        assert.deepEqual(await api('health/node/ours'), [])
      },
      30_000,
    )
  },
)

clusterTest(
  'Consul and @hearsay/serf exchange events named consul:event:NAME, and Consul ignores others',
  async (cluster) => {
    const { api, address } = await startConsul(cluster)
    const ours = await member(clientTags())
    const received = new Map()
    ours.on('user', ({ name, payload }) => received.set(name, Buffer.from(payload)))
    await ours.join([address])

    const id = () => `${packed('ID')}\xda\x00\x24${randomUUID()}`
    const fields = (name) => ['n', name, 'p', 'v7', 'v'].map(packed).join('')
    const event = (name) => Buffer.from(`\x84${id()}${fields(name)}\x01`, 'latin1')
    ours.userEvent('plain', event('plain'))
    ours.userEvent('consul:event:deploy', event('deploy'))
    await eventually('Consul lists only the event with its prefix', async () => {
      const events = (await api('event/list')).map(({ Name, Payload }) => [Name, atob(Payload)])
      assert.deepEqual(events, [['deploy', 'v7']])
    })

    const { ID } = await api('event/fire/restart', { method: 'PUT', body: 'now' })
    await eventually('the event of Consul arrives', () => {
      const payload = received.get('consul:event:restart').toString('latin1')
      for (const part of [ID, packed('n') + packed('restart'), 'now', `${packed('v')}\x01`]) {
        assert.ok(payload.includes(part), part)
      }
    })
  },
)

clusterTest(
  'a join with the wrong datacenter succeeds on our side, but Consul does not list the member',
  async (cluster) => {
    cluster.expectLine(/wrong datacenter/)
    const { consul, api, address } = await startConsul(cluster)
    const ours = await member(clientTags('elsewhere'))
    assert.equal((await ours.join([address])).joined, 1)
    await consul.printed(/wrong datacenter/)
    assert.deepEqual(
      (await api('agent/members')).map(({ Name }) => Name),
      ['server'],
    )
  },
)
