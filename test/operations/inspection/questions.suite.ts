// An operator's questions, each answered by one command on three hosts with a key and no agent.
import { randomBytes } from 'node:crypto'
import { expect, it } from 'vitest'
import {
  createNetwork,
  startAgent,
  startMember,
  startPostgres,
  startProgram,
  until,
} from '../../support/index.ts'
import { slowIt } from '../../support/variants.ts'
import { holdImport, shellOn } from './shell.ts'

it('the inspection commands work without an agent, and leave no trace in the cluster', async () => {
  const network = await createNetwork()
  const hosts = network.publish(network.hosts(3))
  const envOf = (index: number) => ({
    ...network.sharedFile,
    HEARSAY_NAME: `shop-${index}`,
    HEARSAY_BIND: '0.0.0.0:7000',
  })
  const shops = await Promise.all(
    hosts.map((host, index) =>
      startProgram(new URL('shop.mjs', import.meta.url), { host, env: envOf(index) }),
    ),
  )
  const [first, second, third] = shops
  await Promise.all(shops.map((shop) => shop.call('ready', 3)))
  const hearsay = shellOn({ host: hosts[0], env: envOf(0) })
  const rows = async (...words: string[]) => {
    const { code, rows, text } = await hearsay(...words, '-o', 'ndjson')
    expect(code, text).toBe(0)
    expect(text).not.toContain('No answer')
    return rows
  }

  const lock = 'invoice:\u001b[2J7'
  const token = await second.call('hold', lock)
  await Promise.all([first.call('wait', lock), third.call('wait', lock)])
  await Promise.all([
    second.call('schedule', 'report', 'done'),
    second.call('schedule', 'mail', 'failed'),
    third.call('schedule', 'import', 'running'),
  ])
  const home = await first.call('where', 'room-7')
  await first.call('hang', 'room-7')
  const seen = shops.map(({ events }) => events.length)

  expect(await rows('locks', 'invoice:')).toEqual([
    { name: lock, holder: 'shop-1', heldMs: expect.any(Number), token: String(token), waiting: 2 },
  ])
  expect(await rows('jobs')).toMatchObject([
    { name: 'import', runs: [{ member: 'shop-2', outcome: 'running' }] },
    {
      name: 'mail',
      runs: expect.arrayContaining([
        expect.objectContaining({ member: 'shop-1', outcome: 'failed' }),
      ]),
    },
    {
      name: 'report',
      runs: [{ member: 'shop-1', outcome: 'done', durationMs: expect.any(Number) }],
    },
    { name: 'outbox', holder: expect.stringMatching(/^shop-/) },
  ])

  const statuses = () => Promise.all(shops.map((shop) => shop.call('request')))
  await until('all refuse the client', async () => (await statuses()).every((each) => each === 429))
  expect(await rows('limit', 'get', 'api', 'ada')).toMatchObject([
    { allowed: false, remaining: 0, limit: 2 },
  ])
  await rows('limit', 'reset', 'api', 'ada')
  expect(await third.call('request')).toBe(200)

  await rows('map', 'set', 'shop:flags', 'checkout', 'false')
  await until('the flag arrives', async () => (await third.call('flag', 'checkout')) === false)
  expect(await hearsay('map', 'set', 'shop:flags', 'checkout', 'slow')).toMatchObject({ code: 2 })
  expect(await rows('map', 'list', 'shop:flags')).toEqual([{ key: 'checkout', value: false }])

  expect(await rows('objects', 'chat', 'room-7')).toMatchObject([
    { type: 'chat', id: 'room-7', member: home, stuck: true },
  ])

  await third.call('publish')
  const [busiest] = await rows('topics')
  expect(busiest).toMatchObject({ name: 'orders', subscribers: 3 })
  expect(busiest.perSecond).toBeGreaterThan(0)

  // Every visitor that a process has met has left in good order, and nothing else has happened.
  for (const [index, shop] of shops.entries()) {
    const count = (type: string) =>
      shop.events.slice(seen[index]).filter((each) => each.type === type).length
    await until('the visitors have left', () => count('leave') + count('fail') === count('join'))
    expect([count('fail'), count('rebalance')]).toEqual([0, 0])
    expect(count('join')).toBeGreaterThan(5)
  }

  await third.kill()
  await Promise.all([first, second].map((shop) => shop.event({ type: 'fail', name: 'shop-2' })))
  const { code, text } = await hearsay('doctor', '-o', 'table')
  expect(code).toBe(1)
  expect(text).toContain('shop-2 crashed.')
  expect(text).toContain('The last run of the job "import" was lost with shop-2.')
  expect(text).toContain('The last run of the job "mail" failed at shop-1.')
  expect(text).not.toContain('visitor')
  expect(text).toContain('$ hearsay forget shop-2')
  if (home !== 'shop-2') expect(text).toContain(`The object "chat/room-7" is stuck at ${home}.`)

  expect((await hearsay('forget', 'shop-2')).code).toBe(0)
  expect((await hearsay('doctor', '-o', 'table')).text).not.toContain('shop-2 crashed.')
  expect((await hearsay('forget', 'shop-2')).code).toBe(1)
})

slowIt(
  "the inspection commands find the processes through PostgreSQL, behind a firewall that opens only the processes' ports",
  async () => {
    const [network, postgres] = await Promise.all([createNetwork(), startPostgres()])
    const hosts = network.hosts(2)
    const env = {
      HEARSAY_JOIN: undefined,
      HEARSAY_COORDINATOR: postgres.url.replace('127.0.0.1', network.gateway),
    }
    for (const host of hosts)
      host.drop('ct state new meta l4proto { tcp, udp } th dport != { 7946, 8946 }')
    const members = await Promise.all(hosts.map((host) => startMember({ host, env })))
    const holder = await members[1].run(holdImport, 2)
    const hearsay = shellOn({ host: hosts[0], env })
    expect(await hearsay('locks', '-o', 'ndjson')).toMatchObject({
      code: 0,
      rows: [{ name: 'import', holder }],
    })
    const { code, text } = await hearsay('doctor', '-o', 'table')
    expect(code).toBe(0)
    expect(text.trim().split('\n').sort()).toEqual([
      'All 2 members are heard.',
      expect.stringMatching(/^Cluster ".+", joined at \S+:7946\.$/),
    ])
    const stranger = await shellOn({ host: hosts[0], env: { ...env, HEARSAY_LABEL: 'blog' } })(
      'locks',
    )
    expect(stranger).toMatchObject({
      code: 3,
      text: expect.stringContaining('No process of "blog" was found'),
    })
    for (const member of members) {
      await until('the visitors have gone', () =>
        member.run((cluster) => cluster.members.length === 2),
      )
      expect(member.events.filter(({ type }) => type === 'fail')).toEqual([])
    }
  },
)

it("the CLI commands use an agent at the default address, and that agent protects the application's maps from invalid writes", async () => {
  const network = await createNetwork()
  const [host, other] = network.publish(network.hosts(2))
  const member = await startMember({ host: other })
  await member.run((cluster) =>
    Promise.all([
      cluster.map('shop:flags').set('on', true),
      cluster.map('flags').set('mode', 'fast'),
    ]),
  )
  await startAgent(['--http', '0.0.0.0:4001', '--insecure'], { host })
  const put = async (key: string, body: string) =>
    (
      await fetch(`http://${host.address}:4001/v1/kv/${encodeURIComponent(key)}`, {
        method: 'PUT',
        body,
      })
    ).status
  const has = async (path: string) => (await fetch(`http://${host.address}:4001/v1/${path}`)).ok
  await until('the agent has the maps', () => has('kv/flags/mode'))
  // The entries can arrive before the agent knows the process that it has to ask about them.
  await until('the application answers the agent', () => has('maps/flags/mode'))
  expect([await put('shop:flags/on', 'false'), await put('flags/mode', 'slow')]).toEqual([409, 409])
  expect([
    await put('notes/a', '1'),
    await put('notes/a', 'text'),
    await put('flags/mode', '"slow"'),
  ]).toEqual([200, 200, 200])
  // Without the key, it could not join by itself.
  const hearsay = shellOn({ host, env: { HEARSAY_KEY: undefined } })
  expect(await hearsay('map', 'del', 'shop:flags', 'on', '-o', 'ndjson')).toMatchObject({
    rows: [{ previous: true }],
  })
  expect(await hearsay('map', 'get', 'shop:flags', 'on')).toMatchObject({ code: 1 })
})

it('the CLI commands ignore an agent that belongs to a different application than the one named in the environment variables', async () => {
  const network = await createNetwork()
  const [host] = network.hosts(1)
  const variablesOf = (label: string, port: number) => ({
    HEARSAY_LABEL: label,
    HEARSAY_KEY: randomBytes(32).toString('base64'),
    HEARSAY_JOIN: `${host.address}:${port}`,
    HEARSAY_BIND: `0.0.0.0:${port}`,
  })
  const envs = [variablesOf('production', 21_000), variablesOf('staging', 23_000)]
  const [production, staging] = await Promise.all(envs.map((env) => startMember({ host, env })))
  for (const member of [production, staging])
    await member.run((cluster) => cluster.map('flags').set('checkout', 'on'))
  await startAgent(['--http', '0.0.0.0:4001', '--insecure'], { host, env: envs[0] })
  const url = `http://${host.address}:4001/v1/maps/flags/checkout`
  await until('the application answers the agent', async () => (await fetch(url)).ok)
  const [inProduction, inStaging] = envs.map((env) => shellOn({ host, env }))

  expect(await inStaging('map', 'set', 'flags', 'checkout', '"off"', '-o', 'table')).toMatchObject({
    code: 0,
    text: expect.stringContaining(`Cluster "staging", joined at ${host.address}:23000.`),
  })
  expect((await inStaging('map', 'list', 'flags', '-o', 'ndjson')).rows).toEqual([
    { key: 'checkout', value: 'off' },
  ])
  for (const words of [['kv', 'put', 'flags/checkout', '"off"'], ['leave']]) {
    expect(await inStaging(...words)).toMatchObject({
      code: 3,
      text: expect.stringContaining('it has the label "production"'),
    })
  }
  const flagOf = (member) => member.run((cluster) => cluster.map('flags').get('checkout'))
  expect([await flagOf(production), await flagOf(staging)]).toEqual(['on', 'off'])

  expect(await inStaging('members', '--http', '127.0.0.1:4001')).toMatchObject({ code: 0 })
  expect(await inProduction('map', 'list', 'flags', '-o', 'table')).toMatchObject({
    code: 0,
    text: expect.stringContaining('Cluster "production", through the agent'),
  })
})
