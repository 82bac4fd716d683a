// The transport over TCP alone, against a Go program on the dskit module (interop/dskit).
import assert from 'node:assert/strict'
import { dirname } from 'node:path'
import { Memberlist } from '@hearsay/memberlist'
import { dskitSettings, openTcpTransport } from '@hearsay/memberlist/transport'
import { defer, eventually, Process, temporaryFolder } from '../../support/index.ts'
import { clusterTest } from '../interop/support/cluster.ts'
import { build, isRefused } from '../interop/support/go.ts'
import { authority, tlsFlags } from './certificates.ts'
import { runExample } from './programs.ts'

// dskit needs Grafana's fork of memberlist, which not every module proxy serves.
const skip = await isRefused('dskit')
const program = skip ? undefined : await build('dskit')

class Dskit extends Process {
  static async start(cluster, name, settings) {
    const all = {
      nodename: name,
      'randomize-node-name': false,
      'bind-addr': '127.0.0.1',
      'bind-port': 0,
      'advertise-port': 0,
      'stream-timeout': '20s',
      ...settings,
    }
    const flags = Object.entries(all).map(([key, value]) => `-memberlist.${key}=${String(value)}`)
    const dskit = cluster.audits(new Dskit([program, ...flags], { name }))
    const line = await dskit.printed(/^listening on/)
    dskit.address = `127.0.0.1:${line.split(' ').at(-1)}`
    return dskit
  }

  async ask(command, answer) {
    const from = this.lines.length
    this.writeLine(command)
    return await this.until(answer, () => this.lines.slice(from).find((line) => answer.test(line)))
  }

  async shows(...names) {
    await eventually('its members', async () => {
      const page = JSON.parse((await this.ask('members', /^members /)).slice('members '.length))
      assert.deepEqual(
        page.SortedMembers.map(({ Name }) => Name),
        names,
      )
    })
  }
}

for (const [compression, isTls] of [
  ['lzw', false],
  ['snappy', true],
]) {
  const variant = `${compression}${isTls ? ', TLS' : ''}`
  const setUp = () => {
    const tls = isTls ? authority(temporaryFolder())() : undefined
    const settings = {
      'compression-algorithm': compression,
      'cluster-label': 'rings',
      ...(tls && {
        'tls-enabled': true,
        'tls-cert-path': tls.certFile,
        'tls-key-path': tls.keyFile,
        'tls-ca-path': tls.caFile,
      }),
    }
    return { tls, settings }
  }

  clusterTest(
    `dskit joins our member, and the two exchange packets of over 1 MiB (${variant})`,
    { skip },
    async (cluster) => {
      const { tls, settings } = setUp()
      const start = async (name) => {
        const transport = await openTcpTransport({ host: '127.0.0.1', port: 0, tls })
        const list = await Memberlist.create({
          ...dskitSettings,
          name: 'ours',
          label: 'rings',
          transport,
        })
        defer(() => list.shutdown())
        const dskit = await Dskit.start(cluster, name, {
          ...settings,
          join: `127.0.0.1:${list.bound.port}`,
        })
        await dskit.shows(name, 'ours')
        await eventually('a ping is answered', () => list.ping(name))
        return { list, dskit }
      }
      const [from, to] = [await start('first'), await start('next')]
      const messages = []
      from.list.on('message', (message) => messages.push(message))
      await from.dskit.ask('register 2000', /^registered/)
      await eventually('the ring arrives', () => assert.equal(messages[0].via, 'packet'), 30_000)
      assert.ok(messages[0].bytes.length > 2 ** 20)
      assert.equal(from.list.stats().transport.receiveErrors, 0)
      // The two clusters are apart, so only our packet can bring the ring to the second.
      to.list.broadcast(messages[0].bytes)
      await eventually(
        'the other has the ring',
        async () => {
          assert.ok((await to.dskit.ask('members', /^members /)).includes('collectors/ring'))
        },
        30_000,
      )
    },
  )

  clusterTest(
    `the dskit-ring example lists the ring, and our agent joins and leaves dskit (${variant})`,
    { skip },
    async (cluster) => {
      // A packet may be on its way to a member at the moment when that one closes.
      cluster.expectLine(/WriteTo failed/)
      const { tls, settings } = setUp()
      const dskit = await Dskit.start(cluster, 'go', settings)
      await dskit.ask('register 3', /^registered/)
      const output = await runExample(
        'dskit-ring',
        '--peer',
        dskit.address,
        '--label',
        'rings',
        ...(tls ? ['--tls', dirname(tls.certFile)] : []),
      )
      assert.match(output, /^"collectors\/ring"/)
      assert.equal(output.match(/ingester-(\d).*127.0.0.1:900\1.*zone-a.*ACTIVE.*128/g).length, 3)
      await dskit.shows('go')
      const flags = [
        '--transport',
        'tcp',
        '--no-links',
        '--label',
        'rings',
        ...(tls ? tlsFlags(tls) : []),
      ]
      const agent = await cluster.agent('ours', '--join', dskit.address, ...flags)
      await dskit.shows('go', 'ours')
      await agent.stop()
      await dskit.shows('go')
    },
  )
}
