import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import {
  createNetwork,
  hearsayOf,
  run,
  startAgent,
  temporaryFolder,
  until,
} from '../../support/index.ts'
import { StallGroup } from '../../support/stalls.ts'
import { slowIt } from '../../support/variants.ts'
import { untilWatched } from '../../support/watches.ts'

const TOKEN = 'a-token-for-this-test'
const env = { HEARSAY_TOKEN: TOKEN, HEARSAY_JOIN: undefined }
const call = (agent, path, { headers, ...init } = {}) =>
  agent.fetch(path, { ...init, headers: { authorization: `Bearer ${TOKEN}`, ...headers } })

/** Adds one to a number on the condition that it has not changed, and returns the response. */
async function add(agent) {
  const read = await call(agent, '/v1/kv/n')
  const body = String(Number(await read.text()) + 1)
  const headers = { 'if-match': read.headers.get('etag') }
  return call(agent, '/v1/kv/n?timeout=30s', { method: 'PUT', body, headers })
}

/** @param nodeFlags are for the first agent only */
async function agentsWithDisks(count, nodeFlags = []) {
  const hosts = (await createNetwork()).hosts(count)
  const folders = hosts.map(() => temporaryFolder())
  const start = (index, flags = ['--join', hosts[0].address]) =>
    startAgent(['--name', `a${index}`, '--data-dir', folders[index], ...flags], {
      host: hosts[index],
      hearsay: hearsayOf().toSpliced(1, 0, ...(index === 0 ? nodeFlags : [])),
      env,
    })
  const agents = await Promise.all(hosts.map((_, index) => start(index)))
  const path = `/v1/kv/n?acks=${count - 1}&timeout=30s`
  await until(
    'all have the key',
    async () => (await call(agents[0], path, { method: 'PUT', body: '0' })).ok,
  )
  for (const agent of agents) await until('it takes a condition', async () => (await add(agent)).ok)
  return { agents, folders, hosts, start }
}

async function stopInTurn([first, last]) {
  await first.stop()
  await last.event({ event: 'leave' })
  expect((await add(last)).status).toBe(200)
  await last.stop()
}

it('the agent that stopped first refuses conditional writes until the last one is back', async () => {
  const { agents, start } = await agentsWithDisks(2)
  await stopInTurn(agents)
  const first = await start(0)
  expect(await (await add(first)).json()).toMatchObject({ status: 503, missing: ['a1'] })
  await start(1)
  await until('it takes a condition', async () => (await add(first)).ok)
  expect(await (await call(first, '/v1/kv/n')).text()).toBe('4')
})

slowIt('an agent whose peer is gone for good goes on after `hearsay forget`', async () => {
  const { agents, start } = await agentsWithDisks(2)
  await stopInTurn(agents)
  const first = await start(0)
  const { verdicts } = await (await call(first, '/v1/view')).json()
  expect(verdicts).toContainEqual(expect.objectContaining({ subject: 'kv-out-of-touch' }))
  await run([...hearsayOf(), 'forget', 'a1', '--http', first.http], { env })
  expect((await add(first)).status).toBe(200)
})

slowIt('an agent whose peer is gone for good goes on without members.json and --join', async () => {
  const { agents, folders, start } = await agentsWithDisks(2)
  await stopInTurn(agents)
  rmSync(join(folders[0], 'members.json'))
  expect(await (await add(await start(0, []))).json()).toMatchObject({ existed: true })
})

it('the survivor of two takes conditional writes once it has seen the other crash', async () => {
  const { agents, hosts } = await agentsWithDisks(2)
  await untilWatched(hosts[1], 1)
  await agents[1].kill()
  await agents[0].event({ event: 'fail' })
  await until('it takes a condition', async () => (await add(agents[0])).ok)
})

it('a stopping agent exits with 0 if its only peer crashes during the handover', async () => {
  // The agent gives up on a silent peer after 5 s, which must not pass while this test stalls.
  const { agents, hosts } = await agentsWithDisks(2, new StallGroup().flags)
  const [goes, stays] = agents
  await untilWatched(hosts[1], 1)
  stays.signal('SIGSTOP')
  await call(goes, '/v1/kv/unsent', { method: 'PUT', body: '' })
  const stopped = goes.stop()
  await until('it is leaving', async () =>
    (await (await goes.fetch('/readyz')).text()).includes('leaving'),
  )
  await stays.kill()
  expect(await stopped).toBe(0)
})

it('no conditional write fails while the only other agent restarts', async () => {
  const { agents, start } = await agentsWithDisks(2)
  // A starting agent refuses conditions if a peer appears too late for its first copy. It creates an
  // absent key only once that copy is over.
  const create = { method: 'PUT', body: '', headers: { 'if-none-match': '*' } }
  await until('it has started', async () => (await call(agents[0], '/v1/kv/new', create)).ok)
  const outcomes = new Set()
  const client = { isOver: false }
  const adding = (async () => {
    while (!client.isOver) {
      const response = await add(agents[0])
      outcomes.add(response.status === 200 ? 200 : await response.text())
    }
  })()
  for (let round = 0; round < 2; round++) {
    await agents[1].stop()
    agents[1] = await start(1)
    await until('it is ready', async () => (await agents[1].fetch('/readyz')).ok)
  }
  client.isOver = true
  await adding
  expect([...outcomes]).toEqual([200])
})
