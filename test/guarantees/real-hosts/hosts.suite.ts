// Real processes on several hosts, with a key, joined by DNS. Scenarios run side by side and get
// three times their time limits. With STRICT=1 they run one by one, and get the exact limits.
import { describe, it } from 'vitest'
import { createNetwork, defer } from '../../support/index.ts'
import { once } from './once.ts'
import { platforms } from './platforms.ts'
import { World } from './world.ts'

const isStrict = process.env.STRICT === '1'

describe('on several hosts', { concurrent: !isStrict }, () => {
  it.for(Object.entries({ ...once, ...platforms }))('%s', async ([, scenario]) => {
    const world = new World(await createNetwork(), isStrict ? 1 : 3)
    defer((hasFailed) => hasFailed && console.log(world.history.toString()))
    await scenario(world)
    await world.checkOnce()
  })
})
