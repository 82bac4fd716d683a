// The example against a real Redis, and under Redis' real clients.
import { createRequire } from 'node:module'
import { connect } from 'node:net'
import { dirname, join } from 'node:path'
import { expect, it } from 'vitest'
import { slotOf } from '../../../examples/hash-slots/slots.ts'
import {
  defer,
  installDebian,
  installNpm,
  Program,
  root,
  run,
  startServer,
  temporaryFolder,
  until,
} from '../../support/index.ts'

const server = await installDebian('redis-server')
const require = createRequire(
  `${await installNpm('redis-clients', 'ioredis@6.2.0', 'redis@6.4.0')}/`,
)
const [IoRedis, { createCluster }] = [require('ioredis'), require('redis')]
const REDIS = 6_390

const cli = (port, ...words) =>
  run([join(dirname(server), 'redis-cli'), '-c', '--no-raw', '-p', `${port}`, ...words])
const startRedis = () =>
  startServer([server, '--port', `${REDIS}`, '--cluster-enabled', 'yes'], REDIS, {
    cwd: temporaryFolder(),
  })

function closedLater(client) {
  defer(() => client.disconnect())
  return client
}

/** Two members, at the ports 7001 and 7002. */
async function startNodes() {
  const cwd = join(root, 'examples/hash-slots')
  const ports = [7_001, 7_002]
  const nodes = ports.map(
    (port) =>
      new Program(join(cwd, 'node.ts'), {
        cwd,
        args: [`${port}`],
        env: { HEARSAY_NAME: `at-${port}` },
      }),
  )
  for (const port of ports) {
    await until(`${port} knows both members`, async () => {
      const slots = await cli(port, 'cluster', 'slots').catch(() => '')
      return ports.every((each) => slots.includes(`at-${each}`))
    })
  }
  return nodes
}

it('the hash slot example puts every key into the same slot as Redis', async () => {
  await startRedis()
  const redis = closedLater(new IoRedis(REDIS, '127.0.0.1'))
  // Every key of up to five of these characters has every odd arrangement of braces.
  const keys = ['']
  for (const key of keys)
    if (key.length < 5) keys.push(...Array.from('{}\n键', (next) => key + next))
  for (let number = 0; number < 2_000; number++) keys.push(`key-${number}`)
  const slots = await Promise.all(keys.map((key) => redis.cluster('KEYSLOT', key)))
  expect(keys.filter((key, index) => slotOf(key) !== slots[index])).toEqual([])
})

it('the hash slot example serves redis-cli, ioredis and node-redis, rejects unsupported commands, and hands its slots over on SIGTERM', async () => {
  await startRedis()
  await cli(REDIS, 'cluster', 'addslotsrange', '0', '16383')
  const [leaving] = await startNodes()
  await until('Redis serves', async () =>
    (await cli(REDIS, 'cluster', 'info')).includes('state:ok'),
  )
  const lines = [
    'ping',
    'ping a',
    'get 键',
    '-3 get 键',
    'set 键 值',
    'get 键',
    'del 键',
    'del 键',
    'set a ',
    'get a',
    'cluster keyslot 键',
    'set a 1',
  ]
  for (const port of [7_001, 7_002]) {
    for (const words of lines.map((line) => line.split(' '))) {
      expect(await cli(port, ...words), String(words)).toBe(await cli(REDIS, ...words))
    }
  }
  for (const line of ['set a 2 nx', 'set a 2 ex 5', 'set a', 'del a {a}b', 'incr a']) {
    expect(await cli(7_001, ...line.split(' '))).toMatch(/^\(error\) ERR /)
  }
  for (const text of ['GET a\r\n', '*0\r\n', '*1\r\n$-5\r\n', '*1\r\n$999999\r\n']) {
    const socket = connect(7_001, '127.0.0.1')
    socket.write(text)
    expect(String(await socket.toArray())).toMatch(/^-ERR /)
  }
  expect(await cli(7_001, 'get', 'a')).toBe('"1"')

  const keys = Array.from({ length: 2_000 }, (_, number) => `key-${number}`)
  const bytes = Buffer.from([0xff, 0, 13, 10, 0xc3])
  const ioredis = closedLater(
    new IoRedis.Cluster([{ host: '127.0.0.1', port: 7_001 }], { slotsRefreshTimeout: 60_000 }),
  )
  await Promise.all([...keys, bytes].map((key) => ioredis.set(key, key)))
  expect(await ioredis.getBuffer(bytes)).toEqual(bytes)
  await ioredis.quit()
  for (const RESP of [2, 3]) {
    const rootNodes = [{ url: 'redis://127.0.0.1:7002' }]
    const client = await createCluster({ rootNodes, RESP, maxCommandRedirections: 0 }).connect()
    expect(await Promise.all(keys.map((key) => client.get(key)))).toEqual(keys)
    expect([await client.set('b', '1'), await client.del('b'), await client.get('b')]).toEqual([
      'OK',
      1,
      null,
    ])
    await client.close()
  }

  await leaving.stop()
  const last = closedLater(new IoRedis(7_002, '127.0.0.1'))
  expect(await Promise.all(keys.map((key) => last.get(key)))).toEqual(keys)
  expect(await last.getBuffer(bytes)).toEqual(bytes)
})
