// A stream that breaks before its first event must lose nothing, and the position with which it
// opens must not disturb the commands of the last release.
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { expect, it } from 'vitest'
import { buildLastRelease } from '../../compatibility/upgrade/release.ts'
import { defer, hearsayOf, Process, startAgent } from '../../support/index.ts'

/** A TCP proxy to an agent, which can drop its connections and hold back new ones. */
async function proxyTo(agent) {
  const [host, port] = agent.http.split(':')
  const clients = new Set()
  let reopened = Promise.resolve()
  let onStream = () => {}
  const server = createServer((client) => {
    clients.add(client.on('error', () => {}))
    void reopened.then(() => {
      const upstream = connect(Number(port), host).on('error', () => client.destroy())
      client.on('close', () => upstream.destroy())
      client.pipe(upstream).pipe(client)
      upstream.on('data', (chunk) => chunk.includes('retry: ') && onStream())
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  defer(() => {
    for (const client of clients) client.destroy()
    server.close()
  })
  return {
    http: `127.0.0.1:${server.address().port}`,
    streamOpened: new Promise((resolve) => (onStream = resolve)),
    async interruptDuring(work) {
      for (const client of clients) client.end()
      reopened = work()
      await reopened
    },
  }
}

async function follow(agent, words, hearsay = hearsayOf()) {
  const proxy = await proxyTo(agent)
  const command = new Process([...hearsay, ...words, '-o', 'ndjson', '--http', proxy.http])
  await proxy.streamOpened
  return { command, proxy }
}

const put = (agent, key) => agent.fetch(`/v1/kv/${key}`, { method: 'PUT', body: 'x' })
const setMeta = (agent, body) => agent.fetch('/v1/self/meta', { method: 'PUT', body })
const publish = (agent) => agent.fetch('/v1/topics/news', { method: 'POST', body: '1' })
const olderRelease = async () => hearsayOf(await buildLastRelease())

it.each([
  ['kv watch', (agent) => put(agent, 'a'), { type: 'put', key: 'a' }],
  ['events', (agent) => setMeta(agent, 'a'), { event: 'update' }],
  ['sub news', publish, { event: 'gap', reason: 'reconnected' }],
])(
  '`%s` reports what happened while it was disconnected, even if the connection broke before its first event',
  async (line, act, wanted) => {
    const agent = await startAgent()
    await put(agent, 'earlier')
    const { command, proxy } = await follow(agent, line.split(' '))
    await proxy.interruptDuring(() => act(agent))
    expect(await command.event(() => true)).toMatchObject(wanted)
  },
)

it("`kv watch` shows a write that was made during its agent's restart, even if the command had not yet received any event", async () => {
  const other = await startAgent(['--name', 'other'])
  const flags = ['--name', 'watched', '--join', other.gossip]
  const agent = await startAgent(flags)
  const { command, proxy } = await follow(agent, ['kv', 'watch'])
  await proxy.interruptDuring(async () => {
    await agent.stop()
    await put(other, 'a')
    await startAgent([...flags, '--http', agent.http])
  })
  await command.event({ key: 'a' })
  expect(command.events).toMatchObject([{ type: 'reset' }, { type: 'put', last: true }])
})

it('`kv watch` misses no write if its connection breaks before the first event, even when the agent runs the previous release', async () => {
  const agent = await startAgent([], { hearsay: await olderRelease() })
  const { command, proxy } = await follow(agent, ['kv', 'watch'])
  await proxy.interruptDuring(() => put(agent, 'a'))
  expect(await command.event({ type: 'put' })).toMatchObject({ key: 'a' })
})

it.each([
  ['kv watch', (agent) => put(agent, 'a'), { type: 'put', key: 'a' }],
  ['events', (agent) => setMeta(agent, 'a'), { event: 'update' }],
  ['sub news', publish, { event: 'message', data: 1 }],
])(
  "the previous release's `%s` prints only real events, and not the resume position at the start of the stream",
  async (line, act, wanted) => {
    const agent = await startAgent()
    const { command } = await follow(
      agent,
      [...line.split(' '), '--count', '1'],
      await olderRelease(),
    )
    await act(agent)
    expect(await command.ended).toBe(0)
    expect(command.events).toMatchObject([wanted])
  },
)
