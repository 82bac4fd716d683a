// Searches all schedules of the lease protocol with up to `depth` faults.
//   npm run leases -- [--depth 1] [--with NAME]
import { parseArgs } from 'node:util'
import { scenarios } from './scenarios.ts'
import { search } from './search.ts'

const { values } = parseArgs({ options: { depth: { type: 'string' }, with: { type: 'string' } } })
const depth = Number(values.depth ?? 1)
if (!Number.isSafeInteger(depth) || depth < 0) {
  console.error('--depth takes a whole number from 0 on.')
  process.exit(2)
}
for (const scenario of scenarios.filter(({ name }) => name.includes(values.with ?? ''))) {
  const { schedules, counterexample } = search(scenario, depth)
  console.log(`${scenario.name}: ${schedules} schedules, ${counterexample ?? 'no violation'}`)
  if (counterexample !== undefined) process.exitCode = 1
}
