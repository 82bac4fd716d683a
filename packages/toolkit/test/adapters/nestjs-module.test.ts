import { expect, it, onTestFinished } from 'vitest'
import { HearsayModule } from '../../src/adapters/nestjs/module.ts'
import { joinCluster } from '../../src/index.ts'

it('the NestJS module accepts class instances as its options factory and as its options', async () => {
  class Options {
    join = []
    thread = false
    logger = false
    get meta() {
      return { zone: 'a' }
    }
  }
  class Factory {
    read() {
      return new Options()
    }
    useFactory() {
      return this.read()
    }
  }
  const cluster = await HearsayModule.forRootAsync(new Factory()).providers[0].useFactory()
  onTestFinished(() => cluster.leave())
  expect(cluster.self.meta).toEqual({ zone: 'a' })
})

it('the NestJS module uses the cluster of an earlier call that had no logger', async () => {
  const cluster = await joinCluster({ join: [], thread: false })
  onTestFinished(() => cluster.leave())
  expect(await HearsayModule.forRoot().providers[0].useFactory()).toBe(cluster)
})
