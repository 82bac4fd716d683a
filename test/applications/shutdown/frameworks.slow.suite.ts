import { cpSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { io } from 'socket.io-client'
import { describe, expect, it } from 'vitest'
import WebSocket from 'ws'
import { defer, installNpm, root, run, until } from '../../support/index.ts'
import { variants } from '../../support/variants.ts'
import { blockOf, more, projectOf, repeat, startPair, startReplica } from './pages.ts'

/** A project with a copy of hearsay, which finds the frameworks that are installed in `parent`. */
function projectWithHearsay(files: Record<string, string>, parent: string): string {
  const folder = projectOf(files, parent)
  for (const part of ['package.json', 'dist']) {
    const copy = join(folder, 'node_modules/hearsay', part)
    cpSync(join(root, 'packages/toolkit', part), copy, { recursive: true })
  }
  return folder
}

const ending = (response: Response) => response.text().catch(() => 'broken off')

it.each(variants(16, 15, 14))(
  'on shutdown, Next.js %i finishes its requests and after() callbacks, saves its objects, and then exits',
  async (major) => {
    const react = major === 14 ? 18 : 19
    const packages = [`next@${major}`, `react@${react}`, `react-dom@${react}`]
    const installed = await installNpm(`shutdown-next-${major}`, ...packages)
    const later =
      major === 14 ? 'const after = (work) => work()' : "import { after } from 'next/server'"
    const cwd = projectWithHearsay(
      {
        'next.config.js': blockOf('adapters/next.md', 'next.config.js'),
        'app/changed/route.js': blockOf('adapters/next.md', 'app/changed/route.js'),
        'app/game/route.js': `import { joinCluster } from 'hearsay'
          ${later}
          export const dynamic = 'force-dynamic'
          const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms))
          export async function POST() {
            const cluster = await joinCluster()
            const close = () => sleep(1_500).then(() => console.log('saved'))
            await cluster.objects('game', { open: () => ({ move: () => 1 }), close }).get('a').move()
            console.log('began')
            while (cluster.health().ready) await sleep(20)
            after(() => sleep(300).then(() => cluster.topic('a').publish(1)).then(() => console.log('published')))
            return new Response('moved')
          }
          export function GET() {
            const body = new ReadableStream({ start: (stream) => stream.enqueue(':\\n\\n') })
            return new Response(body, { headers: { 'content-type': 'text/event-stream' } })
          }`,
      },
      installed,
    )
    const next = join(installed, 'node_modules/next/dist/bin/next')
    const env = { NEXT_TELEMETRY_DISABLED: '1' }
    await run([process.execPath, next, 'build'], { cwd, env })
    const stays = await startReplica(cwd, [next, 'start'], env)
    const old = await startReplica(cwd, [next, 'start'], env)
    let { port } = old
    const statuses = []
    const stop = repeat(async () => {
      const response = await fetch(`http://127.0.0.1:${port}/changed`, { method: 'POST' })
      await response.text()
      statuses.push(response.status)
    })
    await more(statuses)
    const game = `http://127.0.0.1:${old.port}/game`
    const events = ending(await fetch(game))
    const move = fetch(game, { method: 'POST' }).then(ending)
    await old.child.printed('began')
    port = stays.port
    await more(statuses, 2)
    expect([0, 143]).toContain(await old.child.stop())
    expect([await move, await events]).toEqual(['moved', 'broken off'])
    expect(old.child.lines).toEqual(expect.arrayContaining(['saved', 'published']))
    expect(old.child.output).not.toContain('exits before')
    await more(statuses)
    await stop()
    expect(new Set(statuses)).toEqual(new Set([200]))
  },
)

describe.each(variants([12, 12], [11, 6]))('NestJS %i', (major, schedule) => {
  it.each([
    ['with', 'app.enableShutdownHooks()', 'SIGTERM'],
    ['without', '', 143],
  ])(
    'finishes running work during a shutdown, and its clients recover (%s enableShutdownHooks())',
    async (_, hooks, code) => {
      const own = ['common', 'core', 'platform-express', 'platform-socket.io', 'websockets']
      const nest = [...own.map((name) => `${name}@${major}`), `schedule@${schedule}`, 'throttler@6']
      const others = ['reflect-metadata', 'rxjs', 'esbuild@0.28']
      const packages = [...nest.map((each) => `@nestjs/${each}`), ...others]
      const installed = await installNpm(`shutdown-nestjs-${major}`, ...packages)
      // Build an application from the fragments on the page, with a job that is changed to run often
      // and slowly.
      const main = `import { setTimeout as sleep } from 'node:timers/promises'
      import { Controller, Get, Injectable, Module, Sse } from '@nestjs/common'
      import { NestFactory } from '@nestjs/core'
      import { Cron, ScheduleModule } from '@nestjs/schedule'
      import { ThrottlerModule } from '@nestjs/throttler'
      import { WebSocketGateway, WebSocketServer } from '@nestjs/websockets'
      import { CLUSTER_TOKEN, HearsayIoAdapter } from 'hearsay/nestjs'
      import { from, interval, map } from 'rxjs'
      const throttlers = [{ ttl: 60_000, limit: 100 }]
      ${blockOf('adapters/nestjs.md', "@Cron('0 3 * * *')")
        .replace('0 3 * * *', '* * * * * *')
        .replace(
          /await this.*/,
          "console.log('began'); await sleep(1_500); $&; console.log('ended')",
        )}
      ${blockOf('adapters/nestjs.md', 'class AppModule')}
      @WebSocketGateway({ connectionStateRecovery: {} })
      class Chat {
        @WebSocketServer() server
        afterInit() { let count = 0; if (process.env.SENDS) setInterval(() => this.server.emit('count', count++), 10) }
      }
      @Controller()
      class Routes {
        @Sse('events') events() { return interval(100) }
        @Get('produce') async produce() {
          const released = new Promise((resolve) => process.once('SIGWINCH', resolve))
          await app.get(CLUSTER_TOKEN).streams('answers').start('a', async function* () {
            yield 'first'
            await released
            yield await sleep(1_000, 'last')
          })
        }
        @Sse('relay') async relay() {
          const chunks = await app.get(CLUSTER_TOKEN).streams('answers').read('a')
          return from(chunks).pipe(map(({ data }) => ({ data })))
        }
        @Get('slow') async slow() {
          console.log('requested')
          while (app.get(CLUSTER_TOKEN).health().ready) await sleep(20)
          return sleep(2_500, 'finished')
        }
      }
      @Module({ imports: [AppModule], providers: [Chat], controllers: [Routes] })
      class Root {}
      const app = await NestFactory.create(Root)
      ${blockOf('adapters/nestjs.md', 'useWebSocketAdapter')}
      ${hooks}
      await app.listen(process.env.PORT)`
      const tsconfig = '{ "compilerOptions": { "experimentalDecorators": true } }'
      const cwd = projectWithHearsay({ 'main.ts': main, 'tsconfig.json': tsconfig }, installed)
      const esbuild = join(installed, 'node_modules/.bin/esbuild')
      await run([esbuild, 'main.ts', '--target=node26', '--outfile=main.mjs'], { cwd })
      const old = await startReplica(cwd)
      await old.child.printed('began')
      const stays = await startReplica(cwd, undefined, { SENDS: '1' })
      const socket = io(`http://127.0.0.1:${old.port}`, { transports: ['websocket'] })
      defer(() => socket.close())
      const heard = []
      socket.on('count', (count) => heard.push(count))
      socket.on('disconnect', () => {
        Object.assign(socket.io, { uri: `http://127.0.0.1:${stays.port}` })
        Object.assign(socket.io.opts, { port: stays.port })
      })
      await more(heard, 200)
      const events = ending(await fetch(`http://127.0.0.1:${old.port}/events`))
      const slow = fetch(`http://127.0.0.1:${old.port}/slow`).then(ending)
      await old.child.printed('requested')
      await fetch(`http://127.0.0.1:${stays.port}/produce`)
      const relayed = ending(await fetch(`http://127.0.0.1:${old.port}/relay`))
      const stopped = old.child.stop()
      // The streamed answer outlasts every ordinary request, so only its reader keeps the process
      // running.
      expect(await slow).toBe('finished')
      stays.child.signal('SIGWINCH')
      expect([await stopped, await events]).toEqual([code, 'broken off'])
      expect(await relayed).toMatch(/data: first.*data: last/s)
      const count = (text: string) => old.child.lines.filter((line) => line === text).length
      expect(count('ended')).toBe(count('began'))
      await more(heard)
      expect(socket.recovered).toBe(true)
      expect(heard).toEqual(heard.map((_, index) => heard[0] + index))
    },
  )
})

it('graphql-ws and graphql-sse subscriptions continue on the other server after a deploy', async () => {
  const installed = await installNpm(
    'shutdown-graphql',
    ...['graphql@17', 'graphql-yoga@6', 'graphql-ws@6', 'graphql-sse@2', 'ws@8'],
  )
  const program = `${blockOf('adapters/graphql.md', 'createSchema')}
    const { useServer } = await import('graphql-ws/use/ws')
    useServer({ schema }, new (await import('ws')).WebSocketServer({ server }))
    setInterval(() => prices.publish(1), 20)`
  const { balancer, deploy } = await startPair(program, installed)
  const require = createRequire(join(installed, 'package.json'))
  const url = (scheme: string) => () => `${scheme}://127.0.0.1:${balancer.port}/graphql`
  const wait = () => sleep(100)
  const clients = [
    require('graphql-ws').createClient({
      url: url('ws'),
      webSocketImpl: WebSocket,
      retryWait: wait,
    }),
    require('graphql-sse').createClient({ url: url('http'), retry: wait }),
  ]
  const endings = []
  const lists = clients.map((client) => {
    const prices = []
    const end = (error) => endings.push(error ?? 'complete')
    const sink = { next: (price) => prices.push(price), complete: end, error: end }
    defer(client.subscribe({ query: 'subscription { price }' }, sink))
    return prices
  })
  await Promise.all(lists.map((prices) => more(prices)))
  await deploy()
  await Promise.all(lists.map((prices) => more(prices)))
  expect(endings).toEqual([])
})

it.each([
  [
    'the former recipe',
    `process.once('SIGTERM', async () => {
      await new Promise((resolve) => { server.close(resolve); setTimeout(resolve, 5_000) })
      await finish()
      process.exit()
    })`,
  ],
  [
    'close-with-grace',
    `(await import('close-with-grace')).default(async () => {
      await new Promise((resolve) => server.close(resolve))
      await finish()
    })`,
  ],
  [
    'terminus',
    `(await import('@godaddy/terminus')).default.createTerminus(server, { timeout: 60_000, useExit0: true, onSignal: finish })`,
  ],
])('a signal handler that uses %s still decides when the process exits', async (_, handler) => {
  const installed = await installNpm(
    'shutdown-handlers',
    'close-with-grace@2',
    '@godaddy/terminus@4',
  )
  const program = `import { createServer } from 'node:http'
    import { setTimeout as sleep } from 'node:timers/promises'
    import { joinCluster } from 'hearsay'
    const cluster = await joinCluster()
    const server = createServer(async (_request, response) => {
      console.log('requested')
      while (cluster.health().ready) await sleep(20)
      await sleep(500)
      await cluster.topic('orders').publish(1)
      response.setHeader('connection', 'close').end('finished')
    });
    const finish = () => cluster.leave().then(() => sleep(300)).then(() => console.log('cleaned up'));
    ${handler}
    server.listen(process.env.PORT)`
  const { old, deploy } = await startPair(program, installed)
  const slow = fetch(`http://127.0.0.1:${old.port}/`).then(ending)
  await until('the request begins', () => old.child.lines.includes('requested'))
  await deploy()
  expect([await slow, old.child.lines.at(-1)]).toEqual(['finished', 'cleaned up'])
})
