// Alertmanager's instances find each other and share silences by memberlist.
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import {
  eventually,
  freePort,
  installDebian,
  Process,
  temporaryFolder,
} from '../../support/index.ts'
import { clusterTest } from '../interop/support/cluster.ts'
import { authority, tlsFlags } from './certificates.ts'
import { runExample, writeForAWhile } from './programs.ts'

const program = await installDebian('prometheus-alertmanager')
const CONFIGURATION = 'route:\n  receiver: nobody\nreceivers:\n  - name: nobody\n'
const HOUR_MS = 3_600_000

class Alertmanager extends Process {
  static async start(cluster, name, ...more) {
    const folder = temporaryFolder()
    writeFileSync(join(folder, 'configuration.yml'), CONFIGURATION)
    const [gossip, web] = [await freePort(), await freePort()]
    const given = [
      `--config.file=${join(folder, 'configuration.yml')}`,
      `--storage.path=${folder}`,
      `--cluster.listen-address=127.0.0.1:${gossip}`,
      `--cluster.advertise-address=127.0.0.1:${gossip}`,
      `--web.listen-address=127.0.0.1:${web}`,
      '--cluster.probe-interval=500ms',
      '--cluster.probe-timeout=250ms',
      // Alertmanager gossips a silence four times, and all copies may go to one member.
      '--cluster.pushpull-interval=2s',
      '--log.level=debug',
      ...more,
    ]
    const alertmanager = cluster.audits(new Alertmanager([program, ...given], { name }))
    Object.assign(alertmanager, {
      address: `127.0.0.1:${gossip}`,
      api: `http://127.0.0.1:${web}/api/v2`,
    })
    await eventually('its API answers', () => alertmanager.peers())
    return alertmanager
  }

  async peers() {
    const { cluster } = await this.get('status')
    return cluster.peers
  }

  async get(path) {
    const response = await fetch(`${this.api}/${path}`)
    assert.equal(response.status, 200)
    return await response.json()
  }

  async silence(comment) {
    const body = {
      matchers: [{ name: 'job', value: 'x', isRegex: false }],
      startsAt: new Date().toISOString(),
      endsAt: new Date(Date.now() + HOUR_MS).toISOString(),
      createdBy: 'test',
      comment,
    }
    const headers = { 'content-type': 'application/json' }
    const given = { method: 'POST', headers, body: JSON.stringify(body) }
    const response = await fetch(`${this.api}/silences`, given)
    assert.equal(response.status, 200)
  }

  async shows(...names) {
    await eventually(
      `the status shows [${names.map(({ name }) => name).join()}]`,
      async () => {
        const peers = await this.peers()
        for (const { name, address } of names) {
          assert.equal(peers.find((peer) => peer.name === name)?.address, address)
        }
        assert.equal(peers.length, names.length + 1)
      },
      30_000,
    )
  }
}

const carries =
  (comment) =>
  ({ type, bytes }) =>
    type === 'message' && Buffer.from(bytes).includes(comment)

clusterTest(
  'Alertmanager lists our member in its status, and our member receives its silences',
  async (cluster) => {
    const first = await Alertmanager.start(cluster, 'first')
    const node = await cluster.node('ours')
    await node.join(first)
    await first.shows(node)
    // An Alertmanager that joins through our member finds the first one and gets its silences.
    const second = await Alertmanager.start(cluster, 'second', `--cluster.peer=${node.address}`)
    await eventually('three', () => assert.equal(node.list.members.length, 3))
    await eventually(
      'each shows three',
      async () => {
        for (const each of [first, second]) assert.equal((await each.peers()).length, 3)
      },
      20_000,
    )
    await first.silence('quiet please')
    await node.log.waitFor('the silence', carries('quiet please'))
    await eventually('the second has it', async () => {
      const silences = await second.get('silences')
      assert.deepEqual(
        silences.map(({ comment }) => comment),
        ['quiet please'],
      )
    })
    // A member that joins later receives the silence in the state of its push/pull.
    const late = await cluster.node('late')
    await late.join(second)
    await late.log.waitFor('state', ({ type, length }) => type === 'state' && length > 100)
    await first.shows(node, late, { name: await nameOf(second), address: second.address })
    cluster.expectFailures()
    await node.leave()
    await late.crash()
    await first.shows({ name: await nameOf(second), address: second.address })
  },
)

clusterTest('Alertmanager logs no warning while our agent writes keys', async (cluster) => {
  const alertmanager = await Alertmanager.start(cluster, 'alertmanager')
  const ours = await cluster.agent('ours', '--join', alertmanager.address)
  await eventually('two', async () => assert.equal((await alertmanager.peers()).length, 2))
  await writeForAWhile(ours)
  cluster.expectFailures()
  await ours.stop()
  await eventually('one', async () => assert.equal((await alertmanager.peers()).length, 1))
})

clusterTest(
  'over TLS, the Alertmanager example reads and creates silences, and our agent joins Alertmanager',
  async (cluster) => {
    // Over TLS, packets need a connection as push/pulls do, and either may meet a member that is just
    // closing: as in Go, a member probes until it shuts down, so an ack can come too late.
    cluster.expectLine(
      /(Push\/Pull with .* failed|Failed to send .*): .*(reset|refused|EOF|broken pipe)/,
    )
    const issue = authority(temporaryFolder())
    const [theirs, ours] = [issue(), issue()]
    const pair = { cert_file: theirs.certFile, key_file: theirs.keyFile }
    const file = join(dirname(theirs.certFile), 'tls.yml')
    writeFileSync(
      file,
      JSON.stringify({
        tls_server_config: {
          ...pair,
          client_ca_file: theirs.caFile,
          client_auth_type: 'RequireAndVerifyClientCert',
        },
        tls_client_config: { ...pair, ca_file: theirs.caFile },
      }),
    )
    const alertmanager = await Alertmanager.start(
      cluster,
      'alertmanager',
      `--cluster.tls-config=${file}`,
    )
    await alertmanager.silence('quiet please')
    const output = await runExample(
      'alertmanager',
      '--peer',
      alertmanager.address,
      '--tls',
      dirname(ours.certFile),
      '--mute',
      'job=backup',
    )
    assert.match(output, /^silence job="x" .* quiet please$/m)
    const comments = (await alertmanager.get('silences')).map(({ comment }) => comment)
    assert.deepEqual(comments.sort(), ['muted by a Node process', 'quiet please'])

    const agent = await cluster.agent(
      'zz-ours',
      '--join',
      alertmanager.address,
      '--transport',
      'tls',
      '--no-links',
      ...tlsFlags(ours),
    )
    await alertmanager.shows({ name: 'zz-ours', address: agent.gossip })
    await alertmanager.silence('by packet')
    await agent.printed(/"event":"message".*"via":"packet"/)
    await agent.stop()
    await alertmanager.shows()
  },
)

async function nameOf(alertmanager) {
  const { cluster } = await alertmanager.get('status')
  return cluster.name
}
