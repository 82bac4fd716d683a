// @module-tag slow
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'

const program = `
  const { heapLimit } = await import('${new URL('../src/heap.ts', import.meta.url).href}')
  console.log(JSON.stringify([heapLimit(), process.getBuiltinModule('v8').getHeapStatistics()]))`

// V8's own limit is the old generation and three semi-spaces.
const YOUNG_BYTES = 3 * 16 * 1024 * 1024

it.each([
  ['--max-old-space-size=64', ''],
  ['--max-old-space-size-percentage=10', ''],
  ['--max-old-space-size-percentage 12.5', ''],
  ['', '--max-old-space-size-percentage="10"'],
  ['--max-old-space-size-percentage=10', '--max-old-space-size-percentage=20'],
  ['--max-old-space-size=64', '--max-old-space-size-percentage=10'],
])(
  'heapLimit() is the old generation with the flags "%s" and NODE_OPTIONS=%s',
  async (flags, NODE_OPTIONS) => {
    const all = `--max-semi-space-size=16 --input-type=module ${flags}`.trim().split(' ')
    const env = { ...process.env, NODE_OPTIONS }
    const { stdout } = await promisify(execFile)(process.execPath, [...all, '-e', program], { env })
    const [limit, statistics] = JSON.parse(stdout)
    expect(limit).toBe(statistics.heap_size_limit - YOUNG_BYTES)
  },
)
