// The peak memory of an agent that fills its store, and of its restart after a kill. After a build:
//   node --import ./scripts/typescript.mjs bench/agent-peak.ts [--max-bytes 64MiB] [--value-bytes 1]
// Node sizes its heap by the memory limit, so run this under the limit that your agents will have.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { crc32 } from 'node:zlib'
import { keyOf } from './store/calls.ts'
import { agentWith, peakMiB, started, stop } from './store/member.ts'

const FULL = 507
const { values } = parseArgs({
  options: {
    'max-bytes': { type: 'string', default: '64MiB' },
    'value-bytes': { type: 'string', default: '1' },
  },
})
if (!/^[1-9]\d{0,7}$/.test(values['value-bytes'])) {
  console.error('--value-bytes must be a number of bytes, such as 100.')
  process.exit(2)
}
const value = Buffer.alloc(Number(values['value-bytes']), 'v')
const folder = mkdtempSync(join(tmpdir(), 'hearsay-peak-'))

async function statusOf(url: string, request?: RequestInit): Promise<number> {
  const answer = await fetch(url, request)
  await answer.arrayBuffer()
  return answer.status
}

async function keyCount(url: string): Promise<number> {
  const answer = await fetch(`${url}/v1/stats`)
  return ((await answer.json()) as { kv: { keys: number } }).kv.keys
}

/** Small values go in batches, since a request for each would take minutes. */
async function fill(url: string): Promise<void> {
  const length = Math.min(1_000, Math.floor(1e6 / value.length))
  const write = (batch: number): Promise<number> => {
    if (length === 0)
      return statusOf(`${url}/v1/kv/${keyOf('k', batch)}`, { method: 'PUT', body: value })
    const entries = Array.from({ length }, (_, place) => {
      const key = keyOf('k', batch * length + place)
      return { key, base64: value.toString('base64'), crc32: crc32(`${key}\n`, crc32(value)) }
    })
    return statusOf(`${url}/v1/import`, { method: 'POST', body: JSON.stringify({ entries }) })
  }
  for (let batch = 0; ; batch++) {
    const status = await write(batch)
    if (status >= 300 && status !== FULL) throw new Error(`A write was answered with ${status}.`)
    // A batch is answered with 200 even if its keys did not fit.
    if ((await keyCount(url)) < (batch + 1) * Math.max(1, length)) return
  }
}

async function measure(label: string, work?: (url: string) => Promise<void>): Promise<void> {
  const member = await started(agentWith('--kv-max-bytes', values['max-bytes']), folder)
  const url = `http://127.0.0.1:${member.port}`
  await work?.(url)
  const [keys, peak] = [await keyCount(url), Math.round(peakMiB(member))]
  const cpu = (await stop(member)).toFixed(1)
  console.log(`${label}: ${keys} keys, a peak of ${peak} MiB, ${cpu} CPU s`)
}

try {
  await measure('Filling', fill)
  await measure('Restart')
} finally {
  rmSync(folder, { recursive: true })
}
