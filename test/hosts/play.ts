// Runs one scenario as the first process of new namespaces. Its end takes all hosts with it.
import assert from 'node:assert/strict'
import { scenarios } from './scenarios.ts'
import { World } from './world.ts'

assert.equal(process.pid, 1, 'This changes mounts and the network. Start it with `npm run hosts`.')
const [name, slack] = process.argv.slice(2)
const world = await World.create(Number(slack))
try {
  await scenarios[name](world)
  await world.checkOnce()
  process.exit(0)
} catch (error) {
  console.log(error)
  console.log(world.history.toString())
  process.exit(1)
}
