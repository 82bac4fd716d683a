// The stores that are compared, each by default as three processes on loopback.
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { startAgents } from '../support/agents.mjs'
import { buildPeer, freePort } from '../support/peers.mjs'
import { type Call, calls, send, VALUE } from './calls.ts'

export interface Server {
  /** The load goes to the first. */
  readonly ports: readonly number[]
  readonly pids: readonly number[]
  stop(): Promise<unknown>
}

export interface Store extends Server {
  readonly name: string
  readonly write: Call
  /** Reads a member's own copy. */
  readonly read: Call
}

const MEMBERS = 3
const START_MS = 60_000
export const at = (path: string): string => join(import.meta.dirname, '../..', path)

/** @param folder for data directories; without it, the agents keep their keys in memory */
export async function startHearsay(folder?: string, count = MEMBERS): Promise<Store> {
  const agents = await startAgents(count, (number) =>
    folder === undefined ? [] : ['--data-dir', join(folder, `hearsay-${number}`)],
  )
  return {
    name: folder === undefined ? 'hearsay in memory' : 'hearsay on disk',
    write: folder === undefined ? calls.add : calls.kvPutDurably,
    read: calls.get,
    ports: agents.map(({ port }) => port),
    pids: agents.map(({ pid }) => pid),
    stop: () => Promise.all(agents.map((agent) => agent.stop())),
  }
}

export async function startGoExample(): Promise<Store> {
  const program = at('.cache/bench/go-example')
  const build = ['build', '-buildvcs=false', '-o', program, './example']
  execFileSync('go', build, { cwd: at('interop'), stdio: 'inherit' })
  const children: ChildProcess[] = []
  const ports: number[] = []
  const seeds: string[] = []
  for (let number = 1; number <= MEMBERS; number++) {
    const child = start(program, ['--name', `go-${number}`, '--members', seeds.join()])
    const [gossip, port] = await printed(child, /^gossip (\S+)\nhttp \S+:(\d+)$/m)
    children.push(child)
    seeds.push(gossip)
    ports.push(Number(port))
  }
  return { name: 'The Go example', write: calls.add, read: calls.get, ...serverOf(children, ports) }
}

export async function startEtcd(folder: string, count = MEMBERS): Promise<Store> {
  const url = (port: number): string => `http://127.0.0.1:${port}`
  const members: { name: string; port: number; peer: string }[] = []
  for (let number = 1; number <= count; number++) {
    members.push({ name: `etcd-${number}`, port: await freePort(), peer: url(await freePort()) })
  }
  const program = buildPeer('etcd')
  const children = members.map(({ name, port, peer }) =>
    start(program, [
      ...['--name', name, '--data-dir', join(folder, name)],
      ...['--listen-peer-urls', peer, '--initial-advertise-peer-urls', peer],
      ...['--listen-client-urls', url(port), '--advertise-client-urls', url(port)],
      ...['--initial-cluster', members.map((each) => `${each.name}=${each.peer}`).join()],
    ]),
  )
  const ports = await leaderFirst(members.map(({ port }) => port))
  return { name: 'etcd', write: calls.etcdPut, read: calls.etcdGet, ...serverOf(children, ports) }
}

export async function startBare(): Promise<Server> {
  const child = start(process.execPath, [at('bench/support/bare-server.mjs'), `${VALUE.length}`])
  const [port] = await printed(child, /^(\d+)$/m)
  return serverOf([child], [Number(port)])
}

/** A follower would forward each write, which costs etcd more. */
async function leaderFirst(ports: readonly number[]): Promise<number[]> {
  const status = { method: 'POST', path: '/v3/maintenance/status', body: '{}' }
  for (const until = performance.now() + START_MS; performance.now() < until; await sleep(100)) {
    const answers = await Promise.all(ports.map((port) => send(port, status))).catch(() => [])
    const place = answers.findIndex((answer) => {
      const said = JSON.parse(answer) as { header: { member_id: string }; leader?: string }
      return said.leader === said.header.member_id
    })
    if (place >= 0) return [...ports.slice(place), ...ports.slice(0, place)]
  }
  throw new Error('etcd has elected no leader.')
}

export function start(program: string, flags: readonly string[]): ChildProcess {
  const child = spawn(program, flags, { stdio: ['ignore', 'pipe', 'ignore'] })
  // Before its data directory is removed.
  process.prependOnceListener('exit', () => child.kill('SIGKILL'))
  return child
}

/** The groups of the pattern, once the output has it. */
function printed(child: ChildProcess, pattern: RegExp): Promise<string[]> {
  return new Promise((resolve, reject) => {
    let output = ''
    child.once('exit', () => reject(new Error(`${child.spawnfile} ended at its start.`)))
    if (child.stdout === null) return
    createInterface({ input: child.stdout }).on('line', (line) => {
      if (!line.startsWith('joined')) output += `${line}\n`
      const match = pattern.exec(output)
      if (match !== null) resolve(match.slice(1))
    })
  })
}

function serverOf(children: readonly ChildProcess[], ports: readonly number[]): Server {
  const kill = async (child: ChildProcess): Promise<void> => {
    if (child.kill('SIGKILL')) await once(child, 'exit')
  }
  return {
    ports,
    pids: children.flatMap(({ pid }) => pid ?? []),
    stop: () => Promise.all(children.map(kill)),
  }
}
