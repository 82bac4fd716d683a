// Backup, restore and restart of one member with many keys, beside etcd's.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempDisposableSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import { buildPeer, freePort } from '../support/peers.mjs'
import { median, progress, whole } from '../support/report.mjs'
import { type Call, calls, hasValue, keyOf, send, VALUE } from './calls.ts'
import {
  agentWith,
  cli,
  cpuOf,
  type Member,
  type Program,
  peakMiB,
  started,
  stop,
} from './member.ts'
import { start } from './servers.ts'

interface Contender extends Program {
  readonly read: Call
  fill(keys: readonly string[]): Call
  backUp(member: Member, file: string): Promise<void>
  /** Returns the CPU seconds of the server that count towards the restore. */
  restore(file: string, directory: string): Promise<number>
}

export const BACKUPS = 3
const BATCH_KEYS = 1_000
const url = (port: number): string => `http://127.0.0.1:${port}`
const base64 = btoa(VALUE)

const hearsay: Contender = {
  ...agentWith(),
  read: calls.kvGet,
  fill: (keys) =>
    post('/v1/import', {
      entries: keys.map((key) => ({ key, base64, crc32: crc32(`${key}\n`, crc32(VALUE)) })),
    }),
  backUp: ({ port }, file) => run(process.execPath, cli, 'kv', 'export', file, '--http', url(port)),
  restore: async (file, directory) => {
    const member = await started(hearsay, directory)
    await run(process.execPath, cli, 'kv', 'import', file, '--http', url(member.port))
    return await stop(member)
  },
}

const [server, etcdctl, etcdutl] = (['etcd', 'etcdctl', 'etcdutl'] as const).map(buildPeer)
const peer = url(await freePort())
const cluster = ['--initial-advertise-peer-urls', peer, '--initial-cluster', `default=${peer}`]
const etcd: Contender = {
  read: calls.etcdGet,
  ready: post('/v3/kv/range', { key: keyOf('k', 0) }),
  fill: (keys) =>
    post('/v3/kv/txn', { success: keys.map((key) => ({ requestPut: { key, value: base64 } })) }),
  start: (directory, port) =>
    start(server, [
      ...['--data-dir', directory, '--max-txn-ops', `${BATCH_KEYS}`, '--listen-peer-urls', peer],
      ...['--listen-client-urls', url(port), '--advertise-client-urls', url(port), ...cluster],
    ]),
  backUp: ({ port }, file) => run(etcdctl, '--endpoints', url(port), 'snapshot', 'save', file),
  restore: async (file, directory) => {
    await run(etcdutl, 'snapshot', 'restore', file, '--data-dir', directory, ...cluster)
    // Like an import, it ends with a server that has the keys.
    return await stop(await started(etcd, directory))
  },
}

/** Returns the head and the rows of a table. */
export async function backupTable(
  folder: string,
  sizes: readonly number[],
): Promise<[string[], string[][]]> {
  const head = ['One member']
  const rows = [
    ['Back up, CPU s'],
    ['Restore, CPU s'],
    ['Restart, CPU s'],
    ['Restart, peak MiB'],
    ["A newcomer's first copy, CPU s"],
    ["A newcomer's first copy, peak MiB"],
  ]
  for (const keys of sizes) {
    for (const [name, contender] of Object.entries({ hearsay, etcd })) {
      const title = `${whole(keys)} keys, ${name}`
      progress(`backup and restart of ${title}`)
      using own = mkdtempDisposableSync(join(folder, 'backup-'))
      const cells = await measure(contender, own.path, keys)
      head.push(title)
      for (const [place, row] of rows.entries()) row.push(cells.at(place) ?? '')
    }
  }
  return [head, rows]
}

async function measure(contender: Contender, folder: string, keys: number): Promise<string[]> {
  const [original, file, restored] = ['original', 'backup', 'restored'].map((name) =>
    join(folder, name),
  )
  const source = await started(contender, original)
  for (let from = 0; from < keys; from += BATCH_KEYS) {
    const length = Math.min(BATCH_KEYS, keys - from)
    await send(
      source.port,
      contender.fill(Array.from({ length }, (_, place) => keyOf('k', from + place))),
    )
  }
  const backups: number[] = []
  while (backups.length < BACKUPS) {
    rmSync(file, { force: true })
    const before = cpuOf(source) + commandsCpu
    await contender.backUp(source, file)
    backups.push(cpuOf(source) + commandsCpu - before)
  }
  await stop(source)
  const backup = median(backups)
  const beforeRestore = commandsCpu
  const restore = (await contender.restore(file, restored)) + commandsCpu - beforeRestore
  const again = await started(contender, restored)
  const cells = [backup.toFixed(1), restore.toFixed(1), ...(await costsOf(again, contender, keys))]
  if (contender === hearsay) {
    const { gossip } = JSON.parse(
      await send(again.port, { method: 'GET', path: '/v1/config' }),
    ) as { gossip: string }
    const newcomer = await started(agentWith('--join', gossip), '')
    cells.push(...(await costsOf(newcomer, hearsay, keys)))
    await stop(newcomer)
  }
  await stop(again)
  return cells
}

/** CPU seconds and peak memory of a member so far. It must have the last key. */
async function costsOf(member: Member, { read }: Contender, keys: number): Promise<string[]> {
  if (!hasValue(await send(member.port, read, keyOf('k', keys - 1))))
    throw new Error('A member lacks the last key.')
  return [cpuOf(member).toFixed(1), whole(peakMiB(member))]
}

/** The CPU seconds of all commands that have run. */
let commandsCpu = 0

async function run(program: string, ...words: string[]): Promise<void> {
  const before = endedChildrenCpu()
  const [code] = (await once(spawn(program, words, { stdio: 'ignore' }), 'exit')) as unknown[]
  if (code !== 0) throw new Error(`${program} ${words.join(' ')} failed.`)
  commandsCpu += endedChildrenCpu() - before
}

/** The kernel adds a child's time to its parent's when the child ends, in hundredths of a second. */
function endedChildrenCpu(): number {
  const stat = readFileSync('/proc/self/stat', 'latin1')
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  return (Number(fields[13]) + Number(fields[14])) / 100
}

function post(path: string, json: object): Call {
  return { method: 'POST', path, body: JSON.stringify(json) }
}
