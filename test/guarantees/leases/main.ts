// Searches all schedules of the lease protocol, and of locks on a coordinator, with up to `depth` faults.
//   npm run leases -- [--depth 1] [--with NAME]
import { parseArgs } from 'node:util'
import { lockScenarios, searchLocks } from './coordinator-search.ts'
import { scenarios } from './scenarios.ts'
import { search } from './search.ts'

const { values } = parseArgs({ options: { depth: { type: 'string' }, with: { type: 'string' } } })
const depth = Number(values.depth ?? 1)
if (!Number.isSafeInteger(depth) || depth < 0) {
  console.error('--depth takes a whole number from 0 on.')
  process.exit(2)
}
const searches = [
  ...scenarios.map((each) => ({ name: each.name, run: () => search(each, depth) })),
  ...lockScenarios.map((each) => ({ name: each.name, run: () => searchLocks(each, depth) })),
]
for (const { name, run } of searches.filter((each) => each.name.includes(values.with ?? ''))) {
  const { schedules, counterexample } = await run()
  console.log(`${name}: ${schedules} schedules, ${counterexample ?? 'no violation'}`)
  if (counterexample !== undefined) process.exitCode = 1
}
