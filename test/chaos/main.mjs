// Real agents under random faults, in rounds: npm run chaos [-- --seed N --for 2h], see docs/internals/chaos.md
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { rmSync } from 'node:fs'
import { join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { enter, obstacle } from './namespaces.mjs'

const UNITS_MS = { s: 1_000, m: 60_000, h: 3_600_000 }
const DEFAULT_ROUNDS = 5

const root = fileURLToPath(new URL('../..', import.meta.url))
const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: `${Math.floor(Math.random() * 1_000_000)}` },
    rounds: { type: 'string' },
    for: { type: 'string' },
    faults: { type: 'string' },
  },
})
const [, amount, unit] = /^(\d+)([smh])$/.exec(values.for ?? '0s') ?? []
const firstSeed = Number(values.seed)
const rounds = Number(values.rounds ?? (values.for === undefined ? DEFAULT_ROUNDS : Infinity))
if (amount === undefined || !Number.isSafeInteger(firstSeed) || !(rounds > 0)) {
  console.error('--seed and --rounds take a whole number, --for a time such as 90s, 10m or 2h.')
  process.exit(2)
}
const endsAt = values.for === undefined ? Infinity : Date.now() + Number(amount) * UNITS_MS[unit]

const reason = await obstacle()
if (reason !== undefined) {
  console.error(`The chaos suite cannot run: ${reason}`)
  process.exit(3)
}

// The round gets the signal, too, and ends us by its exit code.
process.on('SIGINT', () => {})
const failed = []
let done = 0
while (done < rounds && Date.now() < endsAt) {
  const seed = firstSeed + done++
  const code = await play(seed)
  if (code >= 128) process.exit(code)
  if (code !== 0) failed.push(seed)
}
for (const seed of failed) {
  const faults = values.faults === undefined ? '' : ` --faults ${values.faults}`
  console.log(`again: npm run chaos -- --rounds 1 --seed ${seed}${faults}`)
}
console.log(`${done - failed.length} passed, ${failed.length} failed`)
process.exitCode = failed.length === 0 ? 0 : 1

/** @returns the exit code of the round */
async function play(seed) {
  const logs = join(root, '.cache/chaos', `${seed}`)
  rmSync(logs, { recursive: true, force: true })
  console.log(`seed ${seed}, the agents write to ${relative(root, logs)}`)
  const program = join(root, 'test/chaos/round.ts')
  const words = ['--seed', `${seed}`, '--logs', logs]
  if (values.faults !== undefined) words.push('--faults', values.faults)
  const loader = join(root, 'scripts/typescript.mjs')
  const [command, ...args] = [...enter, process.execPath, '--import', loader, program, ...words]
  // It ends when its stdin does, so it never outlives us.
  const round = spawn(command, args, { cwd: root, stdio: ['pipe', 'inherit', 'inherit'] })
  const [code] = await once(round, 'exit')
  if (code === 0) rmSync(logs, { recursive: true, force: true })
  return code ?? 1
}
