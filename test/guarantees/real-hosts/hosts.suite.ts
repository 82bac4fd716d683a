// Real processes on several hosts, with a key, joined by DNS. Scenarios run side by side and get
// three times their time limits. With STRICT=1 they run one by one, and get the exact limits.
import { describe, it } from 'vitest'
import { createNetwork, defer } from '../../support/index.ts'
import { IS_ALL } from '../../support/variants.ts'
import { once } from './once.ts'
import { platforms } from './platforms.ts'
import { World } from './world.ts'

const isStrict = process.env.STRICT === '1'

/** Further variants of other scenarios, and one that needs many thousands of claims. */
const SLOW = /with a minimum$|advertised address|^many live claims/
const scenarios = Object.entries({ ...once, ...(IS_ALL && platforms) }).filter(
  ([name]) => IS_ALL || !SLOW.test(name),
)

describe('on several hosts', { concurrent: !isStrict }, () => {
  it.for(scenarios)('%s', async ([, scenario]) => {
    const world = new World(await createNetwork(), isStrict ? 1 : 3)
    defer((hasFailed) => hasFailed && console.log(world.history.toString()))
    await scenario(world)
    await world.checkOnce()
  })
})
