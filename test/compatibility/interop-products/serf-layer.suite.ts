// `@hearsay/serf` and `hearsay agent --serf` against real Serf agents, driven by Serf's own commands.
// As in every cluster test, a warning or an error in Serf's log is a failure.
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { UdpTcpTransport } from '@hearsay/memberlist'
import { Serf } from '@hearsay/serf'
import { defer, eventually, temporaryFolder } from '../../support/index.ts'
import { IS_ALL } from '../../support/variants.ts'
import { clusterTest } from '../interop/support/cluster.ts'
import { installSerf } from '../interop/support/go.ts'
import { debianSerf, SerfAgent } from './serf-agent.ts'

const SERF_RELEASE = 'v0.11.0'
// The newest release has to be compiled, so only `--all` uses it.
const newestSerf = IS_ALL ? await installSerf(SERF_RELEASE) : undefined
const programs = { Debian: debianSerf, ...(newestSerf && { [SERF_RELEASE]: newestSerf }) }
const [OLD, NEW] = [Buffer.alloc(32, 1), Buffer.alloc(32, 2)]
const base64 = (key) => Buffer.from(key).toString('base64')
const loopback = { host: '127.0.0.1', port: 0 }

async function member(name, peer, options) {
  const serf = await Serf.create({ name, bind: loopback, ...options })
  defer(() => serf.shutdown())
  serf.on('query', ({ payload, respond }) =>
    respond(`${name} got ${Buffer.from(payload).toString()}`),
  )
  await serf.join([peer.address])
  await peer.shows(name, { status: 'alive', tags: options?.tags ?? {} })
  return serf
}

async function firstReplies(count, replies) {
  const lines = []
  for await (const { type, from, payload } of replies) {
    if (lines.push(`${type} ${from} ${Buffer.from(payload).toString()}`.trim()) === count) break
  }
  return lines.sort()
}

function keyringFile() {
  const path = join(temporaryFolder(), 'keys.json')
  writeFileSync(path, JSON.stringify([base64(OLD)]))
  return { path, read: () => JSON.parse(readFileSync(path, 'utf8')) }
}

for (const [release, path] of Object.entries(programs)) {
  const test = (name, body) => clusterTest(`Serf ${release}: ${name}`, body)
  const start = (cluster, ...given) => SerfAgent.startAt(path, cluster, ...given)

  test('the serf commands work on our agent as on a Go agent', async (cluster) => {
    const keys = keyringFile()
    const go = await start(cluster, 'go', `-keyring-file=${keyringFile().path}`)
    const flags = [
      '--serf',
      '--meta',
      'role=db',
      '--meta',
      'dc=a',
      '--keyring-file',
      keys.path,
      '--join',
      go.address,
    ]
    const ours = await cluster.agent('ours', ...flags)
    const tags = { role: 'db', dc: 'a' }
    await go.shows('ours', { status: 'alive', tags })
    await ours.printed(/"event":"joined"/)
    assert.match(await go.command('members', '-tag', 'role=d.'), /^ours .*$/)

    await go.command('event', 'deploy', 'v7')
    await ours.printed(/"event":"serf-event","name":"deploy","payload":"djc="/)
    assert.deepEqual(
      JSON.parse(await go.command('query', '-format=json', '-tag', 'role=db', 'load')).Acks,
      ['ours'],
    )
    assert.match(await go.command('reachability'), /Successfully contacted all live nodes/)
    assert.match(
      await eventually('a coordinate', () => go.command('rtt', 'ours')),
      /rtt: \d+\.\d+ ms/,
    )

    await go.command('keys', `-install=${base64(NEW)}`)
    assert.equal((await go.command('keys', '-list')).match(/\[2\/2\]/g).length, 2)
    await go.command('keys', `-use=${base64(NEW)}`)
    await go.command('keys', `-remove=${base64(OLD)}`)
    assert.deepEqual(keys.read(), [base64(NEW)])
    assert.ok(
      !ours.lines.some((line) => line.includes('"event":"message"')),
      'keys stay out of the output',
    )

    const changed = await fetch(`http://${ours.http}/v1/self/meta`, {
      method: 'PUT',
      body: '{"dc":"b"}',
    })
    assert.deepEqual((await changed.json()).tags, { dc: 'b' })
    await go.command('force-leave', 'ours')
    await go.shows('ours', { status: 'alive', tags: { dc: 'b' } })
    await ours.stop()
    await go.shows('ours', { status: 'left', tags: { dc: 'b' } })

    const again = await cluster.agent('ours', ...flags, '--bind', ours.gossip)
    await go.shows('ours', { status: 'alive', tags })
    await again.printed(/"event":"joined"/)
    assert.ok(
      !again.lines.some((line) => line.includes('serf-event')),
      'old events are not replayed',
    )
    await cluster.audit()
    cluster.expectFailures()
    await again.stop('SIGKILL')
    await go.shows('ours', { status: 'failed', tags })
    await go.command('force-leave', 'ours')
    await go.shows('ours', { status: 'left', tags })
  })

  test('the Go agent receives events, queries and key operations from Node', async (cluster) => {
    const keys = keyringFile()
    const go = await start(
      cluster,
      'go',
      `-keyring-file=${keys.path}`,
      '-tag',
      'role=web',
      '-event-handler=query:echo=cat',
    )
    const ours = await member('ours', go, { secretKey: OLD, tags: { role: 'db' } })
    assert.deepEqual(ours.member('go').tags, { role: 'web' })
    ours.userEvent('restart', 'x'.repeat(400))
    await go.printed(/Received event: user-event: restart/)
    const options = { ack: true, tags: { role: '^w' }, members: ['go', 'ours'], timeoutMs: 20_000 }
    assert.deepEqual(await firstReplies(2, ours.query('echo', 'hello', options)), [
      'ack go',
      'response go hello',
    ])
    await ours.keys.install(NEW)
    await ours.keys.use(NEW)
    // After a stall, a ping under the old key may still wait to be read. This gives it a round trip.
    assert.equal((await ours.keys.list()).get('go').keys.length, 2)
    await ours.keys.remove(OLD)
    assert.deepEqual((await ours.keys.list()).get('go').keys, [base64(NEW)])
    assert.deepEqual(keys.read(), [base64(NEW)])
    await eventually('its coordinate', () => assert.ok(ours.rtt('go') > 0))
    assert.deepEqual(ours.stats().dropped, {})
  })

  test('query replies are relayed by both Go and Node members', async (cluster) => {
    const go = await start(cluster, 'go', '-event-handler=query:echo=cat')
    const transport = await UdpTcpTransport.open(loopback)
    const one = await member('one', go, { transport, enableCompression: false })
    const two = await member('two', go)
    await eventually('all know all', () => assert.equal(one.members.length, 3))
    // Drop the direct replies of the member `one`, so that any reply that arrives was relayed.
    const send = transport.sendPacket.bind(transport)
    const isDirect = (bytes) => bytes.includes('one got') && !bytes.includes('DestAddr')
    transport.sendPacket = (bytes, ...to) => isDirect(Buffer.from(bytes)) || send(bytes, ...to)
    const options = { members: ['one'], relayFactor: 1, timeoutMs: 20_000 }
    assert.deepEqual(await firstReplies(1, two.query('echo', 'a', options)), [
      'response one one got a',
    ])
    const { Responses } = JSON.parse(
      await go.command('query', '-format=json', '-node=one', '-relay-factor=1', 'echo', 'b'),
    )
    assert.deepEqual(Responses, { one: 'one got b' })

    const relayed = []
    two.memberlist.on(
      'message',
      ({ bytes, from }) => from?.name === 'one' && relayed.push(Buffer.from(bytes)),
    )
    await eventually('one forwards a reply of Go', async () => {
      await firstReplies(1, two.query('echo', 'c', { ...options, members: ['go'], relayFactor: 2 }))
      assert.ok(relayed.some((bytes) => bytes.includes('From\xa2go', 'latin1')))
    })
  })

  test("the Go agent replays earlier user events when it joins a Node member, and wins a name conflict with that member's vote", async (cluster) => {
    cluster.expectLine(/conflict/i)
    const ours = await Serf.create({ name: 'ours', bind: loopback })
    defer(() => ours.shutdown())
    // A member that is alone gossips nothing, so the event can arrive only in our state.
    ours.userEvent('early')
    const go = await start(cluster, 'go')
    await go.command('join', '-replay', `127.0.0.1:${ours.local.port}`)
    await go.printed(/Received event: user-event: early/)
    await eventually('we know it', () => assert.ok(ours.member('go')))
    const namesake = await Serf.create({ name: 'go', bind: loopback })
    await assert.rejects(
      namesake.join([go.address]).finally(() => namesake.shutdown()),
      { code: 'ERR_NAME_TAKEN' },
    )
    await go.printed(/majority in name conflict resolution \[1 \/ 1\]/)
  })
}

if (newestSerf !== undefined) {
  clusterTest(
    'force-leave from Node marks a failed member as left in Serf, and makes our agent forget it',
    async (cluster) => {
      cluster.expectFailures()
      const go = await SerfAgent.startAt(newestSerf, cluster, 'go')
      const [ours, failing] = [await member('ours', go), await member('failing', go)]
      const agent = await cluster.agent('agent', '--serf', '--join', go.address)
      await agent.printed(/"event":"join","member":\{"name":"failing"/)
      await failing.shutdown()
      await agent.printed(/"event":"fail"/)
      await ours.forceLeave('failing')
      await go.printed(/EventMemberLeave.* failing/)
      await agent.printed(/"event":"forget"/)
    },
  )
}
