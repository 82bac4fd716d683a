import { describe, it } from 'vitest'
import { Deployment } from '../../../packages/toolkit/src/testing/deployment.ts'
import { promises } from './promises.ts'
import { STORES, settingIn } from './virtual.ts'

describe.each(STORES)('with %s', (store) => {
  it.each(Object.entries(promises))('%s', { tags: 'slow' }, async (_name, check) => {
    await using world = new Deployment(1)
    await world.during(check(settingIn(world, store)))
  })
})
