// The peak memory of an agent that fills its store, and of its restart after a kill. After a build:
//   node --import ./scripts/typescript.mjs bench/agent-peak.ts [--max-bytes 64MiB] [--value-bytes 1]
// Node sizes its heap by the memory limit, so run this under the limit that your agents will have.
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { crc32 } from 'node:zlib'
import { keyOf } from './store/calls.ts'
import { at, start } from './store/servers.ts'
import { cpuSeconds, freePort } from './support/peers.mjs'

const FULL = 507
const { values } = parseArgs({
  options: {
    'max-bytes': { type: 'string', default: '64MiB' },
    'value-bytes': { type: 'string', default: '1' },
  },
})
const value = Buffer.alloc(Number(values['value-bytes']), 'v')
const folder = mkdtempSync(join(tmpdir(), 'hearsay-peak-'))
const address = `127.0.0.1:${await freePort()}`

async function statusOf(path: string, request?: RequestInit): Promise<number> {
  const answer = await fetch(`http://${address}${path}`, request)
  await answer.arrayBuffer()
  return answer.status
}

async function keyCount(): Promise<number> {
  const answer = await fetch(`http://${address}/v1/stats`)
  return ((await answer.json()) as { kv: { keys: number } }).kv.keys
}

/** Small values go in batches, since a request for each would take minutes. */
async function fill(): Promise<void> {
  const length = Math.min(1_000, Math.floor(1e6 / value.length))
  const write = (batch: number): Promise<number> => {
    if (length === 0) return statusOf(`/v1/kv/${keyOf('k', batch)}`, { method: 'PUT', body: value })
    const entries = Array.from({ length }, (_, place) => {
      const key = keyOf('k', batch * length + place)
      return { key, base64: value.toString('base64'), crc32: crc32(`${key}\n`, crc32(value)) }
    })
    return statusOf('/v1/import', { method: 'POST', body: JSON.stringify({ entries }) })
  }
  for (let batch = 0; ; batch++) {
    const status = await write(batch)
    if (status >= 300 && status !== FULL) throw new Error(`A write was answered with ${status}.`)
    // A batch is answered with 200 even if its keys did not fit.
    if ((await keyCount()) < (batch + 1) * Math.max(1, length)) return
  }
}

async function measure(label: string, work?: () => Promise<void>): Promise<void> {
  const child = start(process.execPath, [
    ...[at('packages/agent/bin/hearsay.js'), 'agent', '--name', 'peak', '--bind', '127.0.0.1:0'],
    ...['--http', address, '--data-dir', folder, '--kv-max-bytes', values['max-bytes']],
  ])
  child.stdout?.resume()
  while ((await statusOf('/readyz').catch(() => 0)) !== 200) {
    if ((child.exitCode ?? child.signalCode) !== null) throw new Error('The agent did not start.')
    await sleep(200)
  }
  await work?.()
  const keys = await keyCount()
  const peakKiB = /VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${child.pid}/status`, 'latin1'))?.[1]
  const [peak, cpu] = [Math.round(Number(peakKiB) / 1_024), cpuSeconds(child.pid ?? 0).toFixed(1)]
  console.log(`${label}: ${keys} keys, a peak of ${peak} MiB, ${cpu} CPU s`)
  child.kill('SIGKILL')
  await once(child, 'exit')
}

try {
  await measure('Filling', fill)
  await measure('Restart')
} finally {
  rmSync(folder, { recursive: true })
}
