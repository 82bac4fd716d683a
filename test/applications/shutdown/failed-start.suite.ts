// A process that cannot join must end at its start, so that the deploy does not go live.
import { describe, expect, it } from 'vitest'
import { freePort, Process } from '../../support/index.ts'
import { variants } from '../../support/variants.ts'
import { blockOf, projectOf } from './pages.ts'

async function start(program: string, env: Record<string, string>) {
  const cwd = projectOf({ 'main.mjs': program })
  const child = new Process([process.execPath, 'main.mjs'], {
    cwd,
    env: { ...env, PORT: `${await freePort()}` },
  })
  return { code: await child.ended, output: child.output }
}

const SERVES = 'setInterval(() => undefined, 1_000)'

describe.each(
  variants(
    ['on a refused platform', { RENDER: 'true' }, 'Render'],
    ['after a failed join', { HEARSAY_KEY: 'short' }, 'ERR_KEY'],
  ),
)('%s', (_, env, reason) => {
  const failure = { code: 1, output: expect.stringContaining(reason) }

  it.each(
    variants(
      ['socket.io.md', 'createAdapter'],
      ['caches.md', 'bentocache'],
      ['caches.md', 'cacheable'],
      ['crossws.md', 'hearsaySync'],
      ['graphql.md', 'createSchema'],
      ['mqtt.md', 'Aedes'],
      ['node-cron.md', 'setRunCoordinator'],
      ['node-cron.md', 'noOverlap'],
      ['rate-limits.md', 'ExpressStore'],
      ['rate-limits.md', 'FastifyStore'],
      ['rate-limits.md', 'RateLimiterHearsay'],
    ),
  )('the program in %s that uses %s ends with the reason', async (page, having) => {
    expect(await start(blockOf(`adapters/${page}`, having), env)).toEqual(failure)
  })

  it.each([
    [
      'crossws',
      `import crossws from 'crossws/adapters/node'
      import { hearsaySync } from 'hearsay/crossws'
      crossws({ hooks: {}, sync: hearsaySync })`,
    ],
    [
      'cacheable',
      `import { Cacheable } from 'cacheable'
      import { inStep } from 'hearsay/cacheable'
      await inStep(new Cacheable()).set('price', 1)`,
    ],
    [
      'graphql-subscriptions',
      `import { HearsayPubSub } from 'hearsay/graphql-subscriptions'
      new HearsayPubSub().publish('started', 1).catch(() => undefined)`,
    ],
    [
      'GraphQL Yoga',
      `import { HearsayEventTarget } from 'hearsay/graphql-yoga'
      new HearsayEventTarget()`,
    ],
    [
      'mqemitter',
      `import { hearsayEmitter } from 'hearsay/mqemitter'
      hearsayEmitter()`,
    ],
    [
      'NestJS',
      `import { NestFactory } from '@nestjs/core'
      import { HearsayModule } from 'hearsay/nestjs'
      await NestFactory.createApplicationContext(HearsayModule.forRoot())`,
    ],
  ])('a program that lets the adapter for %s join ends with the reason', async (_, program) => {
    expect(await start(`${program}\n${SERVES}`, env)).toEqual(failure)
  })

  it.each([
    ['ends well if it has published nothing', '', 0],
    ['fails if it has published', "ws.publish('news', 'hello')", 1],
  ])('a script that closes its crossws adapter at once %s', async (_, step, code) => {
    const program = `import crossws from 'crossws/adapters/node'
      import { hearsaySync } from 'hearsay/crossws'
      const ws = crossws({ hooks: {}, sync: hearsaySync })
      ${step}
      await ws.close()`
    expect(await start(program, env)).toMatchObject({ code })
  })
})
