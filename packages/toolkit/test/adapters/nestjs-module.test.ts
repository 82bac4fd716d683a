import { expect, it, onTestFinished } from 'vitest'
import { HearsayModule } from '../../src/adapters/nestjs/module.ts'

it('the NestJS module takes a factory and options that are instances of classes', async () => {
  class Options {
    #zone
    join = []
    thread = false
    logger = false
    constructor(zone) {
      this.#zone = zone
    }
    get meta() {
      return { zone: this.#zone }
    }
  }
  class Factory {
    #zone = 'a'
    useFactory() {
      return new Options(this.#zone)
    }
  }
  const cluster = await HearsayModule.forRootAsync(new Factory()).providers[0].useFactory()
  onTestFinished(() => cluster.leave())
  expect(cluster.self.meta).toEqual({ zone: 'a' })
})
