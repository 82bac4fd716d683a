// The Dockerfile and deploy/compose.yaml, on a real Docker engine.
import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, expect, it } from 'vitest'
import { defer, Process, until } from '../../support/index.ts'
import { nodeImage } from './base-image.ts'
import { type Engine, startEngine } from './engine.ts'

const [key, token] = [randomBytes(32).toString('base64'), randomBytes(16).toString('hex')]
const secrets = ['--env', `HEARSAY_KEY=${key}`, '--env', `HEARSAY_TOKEN=${token}`]
const PORTS = [4001, 4002, 4003]

let engine: Engine

beforeAll(async () => {
  engine = await startEngine([await nodeImage()])
  await engine.docker('build', '--tag', 'hearsay', '.')
}, 1_800_000)

async function call(port: number, path: string, init: RequestInit = {}) {
  const headers = { authorization: `Bearer ${token}` }
  const response = await fetch(`http://127.0.0.1:${port}${path}`, { ...init, headers })
  return { status: response.status, text: await response.text() }
}

async function ready(...ports: number[]): Promise<void> {
  const isReady = (port: number) =>
    call(port, '/readyz').then(
      ({ status }) => status === 200,
      () => false,
    )
  for (const port of ports) await until(`the agent at ${port} is ready`, () => isReady(port))
}

async function alive(port: number): Promise<{ name: string; host: string }[]> {
  const members = JSON.parse((await call(port, '/v1/members')).text)
  return members.filter(({ state }) => state === 'alive')
}

async function formed(): Promise<void> {
  await ready(...PORTS)
  for (const port of PORTS) {
    await until(`the agent at ${port} lists three`, async () => (await alive(port)).length === 3)
  }
}

async function put(port: number, name: string, acks = 0): Promise<void> {
  const init = { method: 'PUT', body: `value of ${name}` }
  const isStored = async () =>
    (await call(port, `/v1/kv/${name}?acks=${acks}`, init)).status === 200
  await until(`${name} is stored`, isStored)
}

async function expectKey(port: number, name: string): Promise<void> {
  const read = async () => (await call(port, `/v1/kv/${name}`)).text
  await expect.poll(read).toBe(`value of ${name}`)
}

/** Starts the image with its HTTP port at 4001, and returns the container. */
async function start(...flags: string[]): Promise<string> {
  const published = ['--publish', '127.0.0.1:4001:4001']
  const id = await engine.docker('run', '--detach', ...secrets, ...published, ...flags, 'hearsay')
  // It shows the container's output if the test fails.
  new Process(engine.command('logs', '--follow', id))
  defer(() => engine.docker('rm', '--force', id))
  await ready(4001)
  return id
}

it('the Compose cluster keeps its keys when one agent is killed, and when all are killed', async () => {
  const variables = `HEARSAY_KEY=${key}\nHEARSAY_TOKEN=${token}\n`
  writeFileSync(join(engine.checkout, 'deploy/.env'), variables)
  const compose = engine.compose('deploy/compose.yaml')
  await compose('up', '--build', '--detach', '--wait')
  await formed()
  await put(4001, 'before', 2)

  await compose('kill', 'agent-1')
  await put(4002, 'meanwhile', 1)
  await compose('start', 'agent-1')
  await formed()
  for (const name of ['before', 'meanwhile']) await expectKey(4001, name)

  // Alone in a new container, it has nothing but its volume.
  await put(4001, 'last', 2)
  await compose('kill')
  await compose('down')
  await compose('up', '--detach', 'agent-1')
  await until('the agent answers', () => call(4001, '/healthz').catch(() => undefined))
  for (const name of ['before', 'meanwhile', 'last']) await expectKey(4001, name)
  await compose('up', '--detach')
  await formed()
})

it("the agent's container serves the dashboard, advertises the host's address and stops cleanly", async () => {
  const id = await start('--env', 'HEARSAY_ADVERTISE=10.0.0.5', '--publish', '7946:7946/udp')
  expect((await call(4001, '/')).text).toContain('assets/')
  expect(await alive(4001)).toMatchObject([{ host: '10.0.0.5' }])
  await engine.docker('stop', '--time', '60', id)
  expect(await engine.docker('wait', id)).toBe('0')
})

it("the agent's container stores keys when it runs under an arbitrary user id in group 0", async () => {
  const id = await start('--user', '1000680000:0', '--read-only', '--cap-drop', 'ALL')
  await put(4001, 'kept')
  await engine.docker('restart', id)
  await ready(4001)
  await expectKey(4001, 'kept')
})

it.each(['native', 'none'])(
  'a second container refuses to start on a volume that is in use, with --kv %s',
  async (kv) => {
    const flags = ['--volume', `shared-${kv}:/data`, '--env', `HEARSAY_KV=${kv}`]
    const id = await start(...flags)
    const owner = () => engine.docker('exec', id, 'cat', '/data/agent.pid')
    const before = await owner()
    const second = new Process(engine.command('run', '--rm', ...secrets, ...flags, 'hearsay'))
    expect(await second.printed(/is ready|ERR_/)).toContain('another agent uses')
    expect(await second.ended).toBe(2)
    expect([await owner(), (await call(4001, '/readyz')).status]).toEqual([before, 200])
  },
)
