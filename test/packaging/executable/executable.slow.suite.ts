// The executable, unpacked from the release's archive onto a machine without Node or our sources.
// EXECUTABLE_ARCHIVE names an archive to test. Without it, the suite builds one.
import { randomBytes } from 'node:crypto'
import { cpSync, existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { beforeAll, describe, expect, it } from 'vitest'
import { commands } from '../../../packages/agent/src/cli/commands/all.ts'
import { startKubernetes } from '../../guarantees/coordinators/local-kubernetes.ts'
import { LocalMongodb } from '../../guarantees/coordinators/local-mongodb.ts'
import { LocalMysql } from '../../guarantees/coordinators/local-mysql.ts'
import { holdImport } from '../../operations/inspection/shell.ts'
import {
  type Agent,
  createNetwork,
  type Environment,
  freePort,
  Process,
  root,
  run,
  startMember,
  startPostgres,
  temporaryFolder,
  until,
} from '../../support/index.ts'
import { slowIt } from '../../support/variants.ts'
import { BareMachine } from './bare-machine.ts'

const NAME = `hearsay-linux-${process.arch}`
const build = [process.execPath, join(root, 'scripts/packages/executable.ts'), '--archive']
const newKey = () => randomBytes(32).toString('base64')
let archive: string
let unpacked: string
let machine: BareMachine

async function buildArchive(): Promise<string> {
  const into = temporaryFolder()
  // Not every installation of Node has the licence file.
  writeFileSync(join(into, 'license'), 'Node.js is licensed for use as follows')
  await run([...build, '--into', into, '--node-license', join(into, 'license')])
  return join(into, `${NAME}.tar.gz`)
}

beforeAll(async () => {
  archive = resolve(root, process.env['EXECUTABLE_ARCHIVE'] ?? (await buildArchive()))
  const cwd = temporaryFolder()
  await run(['tar', '-xzf', archive], { cwd })
  unpacked = join(cwd, NAME)
  machine = await BareMachine.create(join(unpacked, 'hearsay'))
})

describe('the archive', () => {
  it('matches its checksum, and has the systemd unit and all licences', async () => {
    await run(['sha256sum', '--check', `${basename(archive)}.sha256`], { cwd: dirname(archive) })
    const read = (file: string) => readFileSync(join(unpacked, file), 'utf8')
    expect(read('systemd/hearsay.service')).toContain('\nExecStart=hearsay agent\n')
    expect(read('systemd/agent.env.example')).toContain('HEARSAY_JOIN=')
    expect(read('LICENSE')).toContain('Apache License')
    expect(read('licenses/node.txt')).toContain('Node.js is licensed')
    expect(read('licenses/dashboard.txt')).toContain('preact')
    const manifest = readFileSync(join(root, 'packages/agent/package.json'), 'utf8')
    // The command's devDependencies are bundled into it.
    const { dependencies, devDependencies } = JSON.parse(manifest)
    const libraries = Object.keys({ ...dependencies, ...devDependencies }).filter(
      (name) => !/^(hearsay$|@hearsay\/)/.test(name),
    )
    // bson comes only with mongodb, and pgpass has its licence only in its README.
    for (const name of [...libraries, 'bson', 'pgpass']) {
      expect(read('licenses/packages.txt')).toContain(`# ${name} `)
    }
  })

  it("is not built without Node's licence", async () => {
    const into = temporaryFolder()
    const builder = new Process([...build, '--into', into, '--node-license', join(into, 'none')])
    expect(await builder.ended).toBe(1)
    expect(builder.stderr).toContain("An archive needs Node's licence")
    expect(readdirSync(into)).toEqual([])
  })
})

it('every command works, with three agents that keep their keys on disk', async () => {
  const tried = new Set<string>()
  const env = { HEARSAY_LABEL: 'shop', HEARSAY_KEY: newKey() }
  const startAgent = (name: string, ...flags: string[]) =>
    machine.startAgent(['--name', name, '--data-dir', name, ...flags], env)
  const first = await startAgent('first')
  const [second, third] = await Promise.all(
    ['second', 'third'].map((name) => startAgent(name, '--join', first.gossip)),
  )
  tried.add('agent')
  const wordsOf = (line: string) => {
    const names = commands.map(({ name }) => name)
    tried.add(names.findLast((name) => `${line} `.startsWith(`${name} `)) ?? line)
    return line.split(' ')
  }
  const hearsay = (line: string, at = first) =>
    machine.run(wordsOf(line), { HEARSAY_HTTP: at.http })
  const start = (line: string, at = first) =>
    machine.start(wordsOf(line), { HEARSAY_HTTP: at.http })
  const shell = { hearsay, start }
  await until('all agents are ready', async () => {
    const answers = await Promise.all([first, second, third].map((each) => each.fetch('/readyz')))
    return answers.every(({ ok }) => ok)
  })

  await tryMembers(shell, second)
  await tryStore(shell, second)
  await tryApplication(shell, { ...env, HEARSAY_JOIN: first.gossip, HEARSAY_BIND: '127.0.0.1:0' })
  await tryGossipKeys(shell)
  await tryTools(shell)
  await tryDemo(shell)

  await hearsay('leave', third)
  expect(await third.ended).toBe(0)
  await first.event(({ event, member }) => event === 'leave' && member.name === 'third')
  expect(await hearsay('forget third')).toContain('third')
  expect(commands.map(({ name }) => name).filter((name) => !tried.has(name))).toEqual([])

  await Promise.all([first.kill(), second.kill()])
  const restarted = await startAgent('first')
  expect(await hearsay('kv get config/colour', restarted)).toBe('blue')
})

interface Shell {
  readonly hearsay: (line: string, at?: Agent) => Promise<string>
  readonly start: (line: string, at?: Agent) => Process
}

async function tryMembers({ hearsay, start }: Shell, second: Agent): Promise<void> {
  await hearsay(`join ${second.gossip}`)
  expect(await hearsay('members -o table')).toMatch(/first.*second.*third/s)
  await hearsay('doctor')
  expect(await hearsay('ping second')).toContain('second')
  const top = start('top')
  await top.printed('"third"')
  await top.kill()
  await hearsay('send second whisper --reliable')
  await hearsay('broadcast shout')
  const events = start('events --replay', second)
  await Promise.all(['whisper', 'shout'].map((text) => events.event({ bytes: btoa(text) })))
  expect(await events.stop('SIGINT')).toBe(130)
}

async function tryStore({ hearsay, start }: Shell, second: Agent): Promise<void> {
  await hearsay('kv put greeting hello --acks 2')
  expect(await hearsay('kv get greeting', second)).toBe('hello')
  await hearsay('kv export saved.ndjson')
  await hearsay('kv del greeting')
  expect(await hearsay('kv list')).not.toContain('greeting')
  await hearsay('kv import saved.ndjson')
  await start('kv watch --replay', second).printed('greeting')
  writeFileSync(machine.path('settings.json'), '{ "colour": "blue" }')
  await hearsay('kv apply settings.json --prefix config/')
}

async function tryApplication({ hearsay, start }: Shell, env: Environment): Promise<void> {
  const member = await startMember({ env, options: { name: 'web' } })
  await member.run(holdImport, 1)
  await member.run(async (cluster) => {
    await new Promise((runs) => cluster.singleton('outbox', () => new Promise(() => runs(true))))
    await cluster
      .objects('chat', { open: () => ({ touch: () => true }) })
      .get('lobby')
      .touch()
    await cluster.limiter('logins', { limit: 5, windowMs: 600_000 }).take('ada')
    await cluster.map('flags').set('checkout', true)
    cluster.handle('double', (number: number) => number * 2)
    cluster.topic('orders').subscribe(() => {})
  })
  await until('the agent reaches the application', async () =>
    (await hearsay('locks')).includes('import'),
  )
  expect(await hearsay('jobs')).toContain('outbox')
  expect(await hearsay('objects')).toContain('lobby')
  expect(await hearsay('limit get logins ada')).toMatch(/"remaining": ?4/)
  await hearsay('limit reset logins ada')
  await hearsay('map set flags search 7')
  expect(await hearsay('map get flags search')).toBe('7')
  await hearsay('map del flags search')
  expect(await hearsay('map list flags')).toContain('checkout')
  expect(await hearsay('ask web double 21')).toContain('42')
  const subscriber = start('sub orders --raw --count 1')
  await until('the subscriber has a message', async () => {
    await hearsay('pub orders pizza')
    return !subscriber.isRunning
  })
  expect(subscriber.output).toContain('pizza')
  expect(await hearsay('topics')).toContain('orders')
  await member.kill()
}

async function tryGossipKeys({ hearsay }: Shell): Promise<void> {
  const [{ id: oldId }] = JSON.parse(await hearsay('keys list -o json')).keys
  const { key, id } = JSON.parse(await hearsay('keygen -o json'))
  await hearsay(`keys add ${key}`)
  await hearsay(`keys use ${oldId}`)
  expect(await hearsay('keys list')).toContain(id)
  await hearsay(`keys remove ${id}`)
}

async function tryTools({ hearsay }: Shell): Promise<void> {
  expect(await hearsay('inspect 0082a44e6f6465a16ba55365714e6f01')).toContain('ping')
  expect(await hearsay('completion bash')).toContain('complete ')
  expect(await hearsay('sim list')).toContain('partition')
  await hearsay('sim --nodes 5 --seed 1 --runs 2 --workers 2 --report report.html')
  expect(readFileSync(machine.path('report.html'), 'utf8')).toContain('<svg')
  expect(await hearsay('sim replay 1 --nodes 5')).toContain('hash')
}

async function tryDemo({ start }: Shell): Promise<void> {
  const demo = start('cluster --nodes 2 --open always -o ndjson')
  const { agents } = await demo.event({ event: 'ready' })
  await demo.event({ event: 'shared' })
  // This machine has no browser, so the demo gets only as far as starting one.
  await demo.printed(/could not be opened in a browser.*xdg-open/)
  expect(await demo.stop('SIGINT')).toBe(0)
  for (const { pid } of agents) expect(existsSync(`/proc/${pid}`)).toBe(false)
}

describe('an agent', () => {
  it('serves every file of the page, and its metrics', async () => {
    const agent = await machine.startAgent([])
    const page = join(root, 'packages/dashboard/dist')
    const html = await (await agent.fetch('/')).text()
    expect(html).toBe(readFileSync(join(page, 'index.html'), 'utf8'))
    const files = Array.from(html.matchAll(/="\.(\/[^"]+)"/g), ([, file]) => file)
    expect(files).toContainEqual(expect.stringMatching(/\.js$/))
    for (const file of files) {
      expect(await (await agent.fetch(file)).text()).toBe(readFileSync(join(page, file), 'utf8'))
    }
    expect(await (await agent.fetch('/metrics')).text()).toContain('nodejs_heap_size_used_bytes')
  })

  it('takes the size of its heap from NODE_OPTIONS, without a warning from Node', async () => {
    const NODE_OPTIONS = '--max-old-space-size=200 --report-on-signal --report-filename=report.json'
    const agent = await machine.startAgent([], { NODE_OPTIONS })
    agent.signal('SIGUSR2')
    await agent.printed('report completed')
    const { javascriptHeap } = JSON.parse(readFileSync(machine.path('report.json'), 'utf8'))
    // V8 adds the young generation, which has at most 192 MiB.
    expect(javascriptHeap.memoryLimit / 2 ** 20).toBeLessThanOrEqual(200 + 192)
    expect(agent.stderr).not.toMatch(/\(node:\d+\)/)
  })

  it.each(['SIGTERM', 'SIGINT', 'SIGHUP'] as const)(
    'opens no debugger on SIGUSR1, and stops in good order on %s',
    async (signal) => {
      const agent = await machine.startAgent(['--data-dir', signal])
      agent.signal('SIGUSR1')
      await machine.run(['kv', 'put', 'a', 'b', '--http', agent.http])
      expect(await agent.stop(signal)).toBe(0)
      expect(agent.stderr).not.toContain('Debugger')
    },
  )
})

describe('the coordinators', () => {
  /** An agent and a command without an agent both find an application that only the URL leads to. */
  async function findThrough(url: string, urlOnMachine = url): Promise<void> {
    const shared = { HEARSAY_LABEL: 'shop', HEARSAY_KEY: newKey() }
    const own = { HEARSAY_COORDINATOR: url, HEARSAY_BIND: `127.0.0.1:${await freePort()}` }
    const member = await startMember({ env: { ...shared, ...own } })
    const holder = await member.run(holdImport, 1)
    const env = { ...shared, HEARSAY_COORDINATOR: urlOnMachine }
    const locks = await machine.run(['locks', '--timeout', '60s'], {
      ...env,
      HEARSAY_BIND: '127.0.0.1:0',
    })
    expect(locks).toContain(holder)
    const agent = await machine.startAgent([], env)
    await agent.event((each) => each.event === 'join' && each.member.name === holder)
  }

  it('PostgreSQL leads to the application', async () => findThrough((await startPostgres()).url))

  it('a SQLite file leads to the application', () =>
    findThrough(`sqlite:${machine.path('leases.db')}`, 'sqlite:/work/leases.db'))

  slowIt('MariaDB leads to the application', async () =>
    findThrough((await LocalMysql.create('MariaDB')).url),
  )

  slowIt('MongoDB leads to the application', async () =>
    findThrough((await LocalMongodb.create(1)).url),
  )

  it.each(['mysql', 'mongodb'])('the driver for %s is built in', async (scheme) => {
    const url = `${scheme}://127.0.0.1:${await freePort()}/shop`
    const env = { HEARSAY_LABEL: 'shop', HEARSAY_COORDINATOR: url }
    await machine
      .start(['agent', '--bind', '127.0.0.1:0', '--http', '127.0.0.1:0'], env)
      .printed(/ECONNREFUSED/)
  })

  slowIt('Kubernetes leads to the pods of a service', async () => {
    const network = await createNetwork()
    const host = network.host()
    const { access, admin } = await startKubernetes(network.gateway)
    await admin('POST', '/apis/discovery.k8s.io/v1/namespaces/shop/endpointslices', {
      metadata: { name: 'shop', labels: { 'kubernetes.io/service-name': 'shop' } },
      addressType: 'IPv4',
      endpoints: [{ addresses: [host.address] }],
    })
    const account = machine.path('/var/run/secrets/kubernetes.io/serviceaccount')
    cpSync(access.tokenFile, `${account}/token`)
    cpSync(access.caFile, `${account}/ca.crt`)
    writeFileSync(`${account}/namespace`, 'shop')
    const holder = await (await startMember({ host, options: { join: [] } })).run(
      (cluster) => cluster.self.name,
    )
    const agent = await machine.startAgent(['--bind', `${network.gateway}:7946`], {
      HEARSAY_LABEL: 'shop',
      HEARSAY_KEY: host.env['HEARSAY_KEY'],
      HEARSAY_COORDINATOR: 'kubernetes',
      KUBERNETES_SERVICE_HOST: network.gateway,
      KUBERNETES_SERVICE_PORT: '6443',
    })
    await agent.event((each) => each.event === 'join' && each.member.name === holder)
  })
})
