// Each row breaks one thing in a cluster of real agents, or adds one harmless thing. `doctor` must
// then name the cause in its first two lines, or stay silent.
import { cpSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import { connect } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect as connectTls } from 'node:tls'
import { expect, it } from 'vitest'
import {
  createNetwork,
  defer,
  eventually,
  hearsayOf,
  Process,
  startAgent,
  temporaryFolder,
  until,
} from '../support/index.ts'
import { IS_ALL } from '../support/variants.ts'
import { Disk } from './chaos/world/disk.ts'

const TOKEN = 'a-token-for-the-tests-of-doctor'
const OTHER_KEY = Buffer.alloc(32, 7).toString('base64')
const headers = { authorization: `Bearer ${TOKEN}` }
/** Longer than a link may be lost, or a store be stalled, before that is a verdict. */
const WATCH_MS = IS_ALL ? 20_000 : 2_000

/** Three hosts with a key and a label. An agent has the name of its host: a, b or c. */
class Site {
  constructor(network) {
    this.network = network
    const [a, b, c] = network.hosts(3)
    this.hosts = { a, b, c }
    this.seed = ['--join', a.address]
  }

  start(name, flags = [], env = {}) {
    const options = { host: this.hosts[name], name }
    const variables = { HEARSAY_JOIN: undefined, HEARSAY_TOKEN: TOKEN, ...env }
    return startAgent(['--name', name, ...flags], { ...options, env: variables })
  }

  /** Starts a and b, and waits until both are ready. */
  async pair(flagsOf = () => []) {
    const a = await this.start('a', flagsOf('a'))
    const b = await this.start('b', [...this.seed, ...flagsOf('b')])
    await until('a and b hear each other', async () => (await viewOf(a)).members.length === 2)
    await until('b is ready', async () => (await b.fetch('/readyz')).ok)
    await until('a is ready', async () => (await a.fetch('/readyz')).ok)
    return [a, b]
  }
}

async function viewOf(agent) {
  return await (await agent.fetch('/v1/view', { headers })).json()
}

async function findingsOf(agent) {
  const { verdicts, notices } = await viewOf(agent)
  return [...verdicts, ...notices].map(({ text, why }) => `${text} ${why}`)
}

async function hearsay(agent, ...words) {
  const command = [...hearsayOf(), ...words, '--http', agent.http, '--output', 'table']
  const process = new Process(command, { env: { HEARSAY_TOKEN: TOKEN } })
  return { exitCode: await process.ended, lines: process.lines }
}

function disks() {
  const folder = temporaryFolder()
  return (name) => ['--data-dir', `${folder}/${name}`]
}

/** Both agents lose power, and only a comes back. */
async function afterPowerCut(site, disk = disks()) {
  const agents = await site.pair(disk)
  await Promise.all(agents.map((agent) => agent.kill()))
  const a = await site.start('a', disk('a'))
  await untilStarted(a)
  return a
}

/** An agent has a notice of its own during its first second. */
function untilStarted(agent) {
  const isStarting = async () => (await findingsOf(agent)).join().includes('not ready: joining')
  return until('the agent has started', async () => !(await isStarting()))
}

function untilClosed(socket) {
  return new Promise((resolve) =>
    socket
      .on('error', () => {})
      .on('close', resolve)
      .resume(),
  )
}

/**
 * `arrange` returns the agent to ask. Only the rows with `inCi` run without `--all`. The cause must
 * be the only finding, unless `hasSymptoms` allows further ones below it.
 */
const faults = [
  {
    name: 'the link ports are closed',
    inCi: true,
    exitCode: 1,
    cause: /link port of b cannot be reached.*:8946/,
    arrange: async (site) => {
      for (const host of Object.values(site.hosts)) host.drop('tcp dport 8946')
      const a = await site.start('a')
      await site.start('b', site.seed)
      return a
    },
  },
  {
    name: 'the advertised link ports are wrong',
    exitCode: 1,
    cause: /link port of b cannot be reached.*:9999/,
    arrange: async (site) => {
      const wrong = ['--advertise-link-port', '9999']
      const a = await site.start('a', wrong)
      await site.start('b', [...site.seed, ...wrong])
      return a
    },
  },
  {
    name: 'the gossip port is closed for UDP',
    exitCode: 1,
    cause: /over TCP, but not over UDP/,
    arrange: async (site) => {
      const [a] = await site.pair()
      site.hosts.b.drop('udp dport 7946')
      return a
    },
  },
  {
    name: 'the gossip port is closed for TCP',
    exitCode: 1,
    cause: /^b answers over UDP, but not over TCP/,
    arrange: async (site) => {
      site.hosts.b.drop('tcp dport 7946')
      return (await site.pair(() => ['--set', 'pushPullIntervalMs=2000']))[0]
    },
  },
  {
    name: 'nothing listens at the join address',
    inCi: true,
    exitCode: 0,
    cause: /^b has reached none of the join addresses.*:7999/,
    arrange: (site) => site.start('b', ['--join', `${site.hosts.a.address}:7999`]),
  },
  {
    name: 'the join address does not resolve',
    exitCode: 0,
    cause: /^b has reached none of the join addresses.*typo\.internal/,
    arrange: (site) => site.start('b', ['--join', 'typo.internal']),
  },
  {
    name: 'the join address has the HTTP port',
    inCi: true,
    exitCode: 1,
    cause: /none of the join addresses.*is not a member.*port may be wrong/,
    arrange: async (site) => site.start('b', ['--join', (await site.start('a')).http]),
  },
  {
    name: 'the join address has the link port',
    exitCode: 0,
    cause: /none of the join addresses.*gossip port/,
    arrange: async (site) => {
      await site.start('a')
      return await site.start('b', ['--join', `${site.hosts.a.address}:8946`])
    },
  },
  {
    name: "the seed's name in --bind resolves to 127.0.1.1",
    exitCode: 1,
    cause: /none of the join addresses.*loopback address 127\.0\.1\.1.*--bind/,
    arrange: async (site) => {
      site.network.zone.hosts['own.internal'] = ['127.0.1.1']
      await site.start('a', ['--bind', 'own.internal'])
      return await site.start('b', [...site.seed, '--bind', 'own.internal'])
    },
  },
  {
    name: "a newcomer's name in --bind resolves to 127.0.1.1",
    exitCode: 1,
    cause: /cannot reach b at the advertised address.*127\.0\.1\.1/,
    hasSymptoms: true,
    arrange: async (site) => {
      site.network.zone.hosts['own.internal'] = ['127.0.1.1']
      await site.start('a')
      return await site.start('b', [...site.seed, '--bind', 'own.internal'])
    },
  },
  {
    name: '--advertise is wrong',
    exitCode: 1,
    cause: /cannot reach b at the advertised address/,
    hasSymptoms: true,
    arrange: async (site) => {
      await site.start('a')
      return await site.start('b', [...site.seed, '--advertise', `${site.network.subnet}.9.9`])
    },
  },
  {
    name: 'the name is taken',
    exitCode: 1,
    cause: /^Two processes are called b/,
    arrange: async (site) => {
      await site.pair()
      return await site.start('c', [...site.seed, '--name', 'b'])
    },
  },
  {
    name: 'the key is wrong',
    exitCode: 1,
    cause: /another gossip key/,
    arrange: async (site) => {
      await site.start('a')
      return await site.start('b', site.seed, { HEARSAY_KEY: OTHER_KEY })
    },
  },
  {
    name: 'the label is wrong, and the newcomer is asked',
    exitCode: 0,
    cause: /none of the join addresses.*another label/,
    arrange: async (site) => {
      await site.start('a')
      return await site.start('b', site.seed, { HEARSAY_LABEL: 'other' })
    },
  },
  {
    name: 'the label is wrong, and the cluster is asked',
    exitCode: 1,
    cause: /another gossip label/,
    arrange: async (site) => {
      const [a] = await site.pair()
      await site.start('c', site.seed, { HEARSAY_LABEL: 'other' })
      return a
    },
  },
  {
    name: "a newcomer's protocol versions do not fit",
    exitCode: 1,
    cause: /^a has logged the warning version/,
    arrange: async (site) => {
      const a = await site.start('a')
      const flags = ['Min', 'Max', 'Version'].flatMap((each) => [
        '--set',
        `delegateProtocol${each}=9`,
      ])
      await site.start('b', [...site.seed, ...flags])
      return a
    },
  },
  {
    name: 'the disk is full',
    exitCode: 1,
    cause: /^The store of b takes no writes/,
    arrange: async (site) => {
      const disk = new Disk(`${site.hosts.b.folder}-disk`)
      const [a, b] = await site.pair((name) => (name === 'b' ? ['--data-dir', disk.data] : []))
      disk.fill()
      await b.fetch('/v1/kv/key', { method: 'PUT', headers, body: 'x'.repeat(100_000) })
      return a
    },
  },
  {
    name: 'the data directory was deleted',
    exitCode: 1,
    cause: /deleted the data directory of b/,
    arrange: async (site) => {
      const disk = disks()
      const [a] = await site.pair(disk)
      rmSync(disk('b')[1], { recursive: true })
      return a
    },
  },
  {
    name: 'the data directory is a copy',
    exitCode: 1,
    cause: /^c runs alone on a copy/,
    arrange: async (site) => {
      const disk = disks()
      await site.pair(disk)
      const filter = (path) => !/agent\.(pid|lock)$/.test(path)
      cpSync(disk('b')[1], disk('c')[1], { recursive: true, filter })
      return await site.start('c', disk('c'))
    },
  },
  {
    name: 'a saved member has not come back after a power cut',
    exitCode: 1,
    cause: /^a refuses conditional writes.*hearsay forget b/,
    arrange: afterPowerCut,
  },
  {
    name: 'a member has crashed',
    exitCode: 1,
    cause: /^b crashed/,
    arrange: async (site) => {
      const [a, b] = await site.pair()
      await b.kill()
      return a
    },
  },
  {
    name: 'a member is frozen',
    exitCode: 1,
    cause: /^b hangs/,
    arrange: async (site) => {
      const [a, b] = await site.pair()
      b.signal('SIGSTOP')
      return a
    },
  },
]

const harmless = [
  {
    name: 'HTTP and TLS clients call the gossip port and the link port',
    inCi: true,
    arrange: async (site) => {
      const [a] = await site.pair()
      for (const port of [7946, 8946]) {
        const to = { host: site.hosts.a.address, port }
        await untilClosed(connect(to).end('GET /metrics HTTP/1.1\r\nHost: a\r\n\r\n'))
        await untilClosed(connectTls(to))
        await untilClosed(connect(to).end())
      }
      return a
    },
  },
  {
    name: 'one of two join addresses is a web server',
    arrange: async (site) => {
      const server = createServer().listen(80, site.network.gateway)
      defer(() => server.close())
      const both = ['--join', `${site.hosts.a.address},${site.network.gateway}:80`]
      return (await site.pair((name) => (name === 'b' ? both : [])))[1]
    },
  },
  {
    name: 'the only join address is the agent itself',
    arrange: (site) => site.start('a', site.seed),
  },
  {
    name: 'the seed has left',
    arrange: async (site) => {
      const [a, b] = await site.pair()
      await a.stop()
      return b
    },
  },
  {
    name: 'a saved member left while the agent was down',
    arrange: async (site) => {
      const disk = disks()
      const [a, b] = await site.pair(disk)
      const c = await site.start('c', site.seed)
      await b.event(({ event, member }) => event === 'join' && member.name === 'c')
      await b.stop()
      await c.stop()
      await a.event(({ event, member }) => event === 'leave' && member.name === 'c')
      return await site.start('b', disk('b'))
    },
  },
  {
    name: 'an absent member was dismissed, also after another restart',
    inCi: true,
    arrange: async (site) => {
      const disk = disks()
      const a = await afterPowerCut(site, disk)
      expect((await hearsay(a, 'doctor')).lines[0]).toMatch(/^✗ a refuses conditional writes/)
      expect(await hearsay(a, 'forget', 'b')).toEqual({ exitCode: 0, lines: ['b is forgotten.'] })
      expect((await findingsOf(a)).join()).not.toContain('come back')
      await a.kill()
      return await site.start('a', disk('a'))
    },
  },
  {
    name: 'the link ports were closed, and are open again',
    arrange: async (site) => {
      const a = await faults[0].arrange(site)
      await until('a verdict', async () => (await viewOf(a)).verdicts.length > 0)
      for (const host of Object.values(site.hosts)) host.heal()
      return a
    },
  },
]

const selected = (rows) => rows.filter(({ inCi }) => IS_ALL || inCi).map((row) => [row.name, row])

/** Watches for a while, because a further finding may take its time. */
async function expectFindings(agent, count) {
  for (const end = performance.now() + WATCH_MS; performance.now() < end; await sleep(1_000)) {
    // On a busy test machine, an agent may really be overloaded for a moment.
    const found = (await findingsOf(agent)).filter((text) => !/ (is|are) overloaded\./.test(text))
    expect(found, found.join('\n')).toHaveLength(count)
  }
}

it.concurrent.for(selected(faults))('`hearsay doctor` names the cause if %s', async ([, row]) => {
  const agent = await row.arrange(new Site(await createNetwork()))
  const isNamed = async () => {
    expect((await findingsOf(agent))[0]).toMatch(row.cause)
    const { exitCode, lines } = await hearsay(agent, 'doctor')
    expect(`${lines[0].slice(2)} ${lines[1]}`).toMatch(row.cause)
    return [exitCode, lines[0][0]]
  }
  const expected = [row.exitCode, row.exitCode === 0 ? '!' : '✗']
  expect(await eventually('the cause', isNamed, 90_000)).toEqual(expected)
  if (row.hasSymptoms) return
  await untilStarted(agent)
  await expectFindings(agent, 1)
})

it.concurrent.for(selected(harmless))(
  '`hearsay doctor` reports no problem if %s',
  async ([, row]) => {
    const agent = await row.arrange(new Site(await createNetwork()))
    const isSilent = async () => {
      expect(await findingsOf(agent)).toEqual([])
      const calm = expect.stringMatching(/are heard\.$|nothing is wrong\.$/)
      expect(await hearsay(agent, 'doctor')).toEqual({ exitCode: 0, lines: [calm] })
    }
    // A starting agent gets a notice until it is ready.
    await eventually('silence', isSilent, 30_000)
    await expectFindings(agent, 0)
  },
)
