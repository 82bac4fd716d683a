// Serf is memberlist with tags as msgpack in the metadata, its own messages in user messages, and
// versions of its own in the delegate's. A member of ours is one of Serf's when it gives those three.
import assert from 'node:assert/strict'
import { clusterTest } from '../interop/support/cluster.ts'
import { decode, encode } from '../interop/support/msgpack.ts'
import { writeForAWhile } from './programs.ts'
import { SerfAgent as Agent } from './serf-agent.ts'

/** Serf supports the delegate protocol versions 2 to 5. */
const versions = { delegateProtocolMin: 2, delegateProtocolMax: 5, delegateProtocolVersion: 5 }

const TAGS = 255
const LEAVE = 0
const PUSH_PULL = 2
const USER_EVENT = 3

const message = (type, body) => Buffer.concat([Buffer.of(type), encode(body)])
const tags = (given) => message(TAGS, given)

/** Serf's state in a push/pull: its clocks, and the members that are known to have left. */
const state = (clock, name) =>
  message(PUSH_PULL, {
    LTime: clock,
    StatusLTimes: { [name]: clock },
    LeftMembers: [],
    EventLTime: clock,
    Events: [],
    QueryLTime: clock,
  })

clusterTest(
  'serf members lists a plain Memberlist with its tags, and a Serf agent can join through it',
  async (cluster) => {
    const first = await Agent.start(cluster, 'first', '-tag', 'role=web', '-tag', 'dc=a')
    const node = await cluster.node('node', { settings: versions, meta: tags({ role: 'db' }) })
    await node.join(first)
    await first.shows('node', { status: 'alive', tags: { role: 'db' } })
    const seen = await node.member('first')
    assert.equal(seen.meta[0], TAGS)
    assert.deepEqual(decode(seen.meta, 1), { role: 'web', dc: 'a' })

    const second = await Agent.start(cluster, 'second')
    await second.command('join', node.address)
    await second.shows('node', { status: 'alive', tags: { role: 'db' } })
    await first.shows('second', { status: 'alive', tags: {} })
    await node.sees('join', 'second')

    await node.updateMeta(tags({ role: 'cache', shard: '7' }))
    for (const agent of [first, second]) {
      await agent.shows('node', { status: 'alive', tags: { role: 'cache', shard: '7' } })
    }
    await first.command('tags', '-set', 'role=proxy')
    const isProxy = ({ meta }) => decode(meta, 1).role === 'proxy'
    await node.sees('update', 'first', { where: isProxy })
  },
)

clusterTest(
  'Serf refuses a member with other delegate protocol versions, and both sides report the reason',
  async (cluster) => {
    cluster.expectRejected('version')
    cluster.expectLine(/protocol version \(0\) is incompatible/)
    const agent = await Agent.start(cluster, 'agent')
    const node = await cluster.node('node')
    await assert.rejects(node.join(agent), /delegate protocol versions 2 to 0/)
    await agent.printed(/delegate protocol version \(0\) is incompatible/)
  },
)

clusterTest('a plain Memberlist and Serf exchange user events', async (cluster) => {
  const agent = await Agent.start(cluster, 'agent')
  const node = await cluster.node('node', {
    settings: versions,
    meta: tags({}),
    state: state(1, 'node'),
  })
  await node.join(agent)
  await agent.command('event', '-coalesce=false', 'deploy', 'release 7')
  const isDeploy = ({ type, bytes }) =>
    type === 'message' && bytes[0] === USER_EVENT && decode(bytes, 1).Name === 'deploy'
  const { bytes } = await node.log.waitFor('the event', isDeploy)
  const { LTime, Payload } = decode(bytes, 1)
  assert.equal(Payload, 'release 7')
  // Use the next Lamport time, so that Serf accepts the event as new.
  const event = { LTime: LTime + 1, Name: 'restart', Payload: 'from ours', CC: false }
  await node.broadcast(message(USER_EVENT, event))
  await agent.printed(/Received event: user-event: restart/)
  await agent.command('event', '-coalesce=false', 'last', 'x'.repeat(400))
  await node.log.waitFor(
    'the last event',
    ({ type, bytes }) =>
      type === 'message' && bytes[0] === USER_EVENT && decode(bytes, 1).Name === 'last',
  )
})

clusterTest(
  'Serf and a plain Memberlist each distinguish a member that left from one that failed',
  async (cluster) => {
    cluster.expectFailures()
    cluster.expectLine(/Serf shutdown detected/)
    const agent = await Agent.start(cluster, 'agent', '-profile=local')
    const other = await Agent.start(cluster, 'other', '-profile=local')
    const leaving = await cluster.node('leaving', {
      // Only the Serf agents relay the leave intent, so send enough copies to reach each one.
      settings: { ...versions, retransmitMultiplier: 40 },
      meta: tags({}),
      state: state(3, 'leaving'),
    })
    const failing = await cluster.node('failing', { settings: versions, meta: tags({}) })
    const staying = await cluster.node('staying', { settings: versions, meta: tags({}) })
    await other.command('join', agent.address)
    for (const node of [leaving, failing, staying]) await node.join(agent)
    await agent.shows('failing', { status: 'alive', tags: {} })
    // Send the leave intent first. Without it, Serf reports a member that leaves as failed.
    await leaving.broadcast(message(LEAVE, { LTime: 9, Node: 'leaving', Prune: false }))
    await agent.shows('leaving', { status: 'leaving', tags: {} })
    await leaving.leave()
    await leaving.crash()
    await agent.shows('leaving', { status: 'left', tags: {} })
    await other.command('leave')
    const { left } = await staying.sees('gone', 'other')
    assert.equal(left, true)
    await failing.crash()
    await agent.shows('failing', { status: 'failed', tags: {} })
    await agent.stop('SIGKILL')
    const gone = await staying.sees('gone', 'agent', { timeoutMs: 30_000 })
    assert.equal(gone.left, false)
  },
)

clusterTest(
  'Serf logs no warning while our agent writes keys, and lists the agent as left after it stops',
  async (cluster) => {
    const serf = await Agent.start(cluster, 'serf')
    const ours = await cluster.agent('ours', '--join', serf.address, '--serf')
    await serf.shows('ours', { status: 'alive', tags: {} })
    await writeForAWhile(ours)
    await ours.stop()
    await serf.shows('ours', { status: 'left', tags: {} })
  },
)

clusterTest(
  'a plain Memberlist joins a Serf agent that has the same encryption key',
  async (cluster) => {
    const key = Buffer.alloc(32, 9)
    const agent = await Agent.start(cluster, 'agent', `-encrypt=${key.toString('base64')}`)
    const node = await cluster.node('node', {
      settings: versions,
      meta: tags({ a: 'b' }),
      keys: [key],
    })
    await node.join(agent)
    await agent.shows('node', { status: 'alive', tags: { a: 'b' } })
    await node.sees('ping', 'agent')
  },
)
