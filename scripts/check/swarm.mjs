import { add, outcome, run, tool } from './commands.mjs'

/** A run with most faults in it. */
const REPEATED_SEED = 16

/** Seeds of the simulator; and one seed twice, in two processes, which must be one run. */
export async function swarm(from, count) {
  const seeds = await tool('scripts/testing/swarm.mjs', `--from=${from}`, `--seeds=${count}`)
  return add(seeds, outcome(await isRepeatable()))
}

async function isRepeatable() {
  const hashes = await Promise.all([hashOf(REPEATED_SEED), hashOf(REPEATED_SEED)])
  return hashes[0] !== undefined && hashes[0] === hashes[1]
}

async function hashOf(seed) {
  const program = `
    import { drawScenario, simulate } from '@hearsay/simulator'
    console.log('seed ${seed}:', simulate(drawScenario(${seed}), ${seed}).hash)`
  const { lines } = await run(process.execPath, ['--input-type=module', '--eval', program])
  return /: ([0-9a-f]{16})$/.exec(lines.at(-1) ?? '')?.[1]
}
