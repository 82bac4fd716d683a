import 'reflect-metadata'
import { Global, Module } from '@nestjs/common'
import { NestFactory } from '@nestjs/core'
import { describe, expect, it, onTestFinished } from 'vitest'
import { ignoreStalls } from '../../../../test/support/stalls.ts'
import { hearsayEmitter } from '../../src/adapters/mqemitter.ts'
import { HearsayModule, InjectCluster } from '../../src/adapters/nestjs.ts'
import { createCoordinator } from '../../src/adapters/node-cron.ts'
import { internalsOf } from '../../src/adapters/support/internals.ts'
import { nextTurn } from '../../src/common/timing.ts'
import { joinCluster } from '../../src/index.ts'
import { next, Servers } from './socket.io-servers.ts'
import { virtualCluster } from './virtual.ts'

ignoreStalls()

const alone = { app: 'leaving', thread: false, logger: false, join: [] } as const
const KEY = 'report:2026-01-01T03:00:00.000Z'

describe('node-cron during a shutdown', () => {
  it("makes leave() wait for a running job, and records the job's outcome as done", {
    tags: 'slow',
  }, async () => {
    const { network, members, warnings } = await virtualCluster(2)
    const [old, stays] = members
    const coordinator = createCoordinator({ cluster: old })
    expect(await coordinator.shouldRun(KEY, 30_000)).toBe(true)
    const steps = []
    internalsOf(old).node.clock.after(20_000, () => {
      steps.push('finished')
      coordinator.onComplete(KEY)
    })
    await old.leave()
    expect(steps).toEqual(['finished'])
    await network.advance(100)
    expect((await stays.overview()).jobs[0].runs).toMatchObject([{ outcome: 'done' }])
    expect(warnings).toEqual([])
  })

  it('warns about a job that outlasts drainTimeoutMs, and stops waiting for it', async () => {
    const { members, warnings } = await virtualCluster(2)
    const { clock } = internalsOf(members[1]).node
    await createCoordinator({ cluster: members[0] }).shouldRun(KEY, 30_000)
    const startedAt = clock.now()
    await members[0].leave()
    expect(clock.now() - startedAt).toBeLessThan(26_000)
    expect(warnings).toEqual([expect.stringContaining('The job "report" is still running')])
  })

  it('runs a job that becomes due during the shutdown delay (`delayMs`), but only if no other process claims it', {
    tags: 'slow',
  }, async () => {
    const { network, members } = await virtualCluster(2)
    const [old, stays] = members.map((cluster) => createCoordinator({ cluster }))
    members[0].shutDownOnSignal([], { delayMs: 10_000 })
    const { shutdown } = internalsOf(members[0])
    shutdown.signalled(false, true)
    const stopped = shutdown.run('planned')
    const late = new Promise((resolve) =>
      internalsOf(members[1]).node.clock.after(500, () => resolve(stays.shouldRun(KEY, 30_000))),
    )
    expect(await Promise.all([old.shouldRun(KEY, 30_000), late])).toEqual([false, true])
    stays.onComplete(KEY)
    expect(await old.shouldRun(`other ${KEY}`, 30_000)).toBe(true)
    await network.advance(60_000)
    await stopped
    expect(shutdown.hasFailed).toBe(false)
  })
})

describe('the Socket.IO adapter', () => {
  it('sends a pending acknowledgement before a shutdown closes the connection', {
    tags: 'slow',
  }, async () => {
    const cluster = await joinCluster(alone)
    const servers = new Servers()
    onTestFinished(() => servers.close())
    const server = await servers.add(cluster)
    const [idle, asking] = [await servers.connect(server), await servers.connect(server)]
    const asked = new Promise<(answer: string) => void>((resolve) =>
      servers.socketOf(asking).on('save', resolve),
    )
    const answered = asking.emitWithAck('save')
    const answer = await asked
    const leaving = cluster.leave()
    expect(await next(idle, 'disconnect')).toBe('transport close')
    answer('saved')
    expect(await answered).toBe('saved')
    await leaving
    expect(server.sockets.size).toBe(0)
  })

  it.each([
    ['a client', (servers, server) => servers.connect(server)],
    ['a listener for serverSideEmit', (_, server) => server.on('invalidate', () => undefined)],
  ])('warns about missed broadcasts on a new server only if that server has %s', async (_, add) => {
    const warnings: string[] = []
    const logger = { info: () => undefined, warn: (text) => warnings.push(text) }
    const cluster = await joinCluster({ ...alone, logger })
    onTestFinished(() => cluster.leave())
    const servers = new Servers()
    onTestFinished(() => servers.close())
    const server = await servers.add(cluster)
    const miss = async () => {
      internalsOf(cluster)
        .topic(`socket.io:${server.name}`)
        .missed({ from: 'old', reason: 'missed' })
      await nextTurn(internalsOf(cluster).node.clock)
    }
    server.removeAllListeners('flush')
    await miss()
    expect(warnings).toEqual([])
    await add(servers, server)
    await miss()
    expect(warnings).toEqual([expect.stringContaining('may have been lost')])
  })
})

it('mqemitter reports an error for a message that is emitted after leave()', async () => {
  const cluster = await joinCluster(alone)
  const emitter = hearsayEmitter()
  const emit = () => new Promise((resolve) => emitter.emit({ topic: 'light' }, resolve))
  expect(await emit()).toBeFalsy()
  await cluster.leave()
  expect(await emit()).toMatchObject({ code: 'ERR_CLOSED' })
})

it("a NestJS app stays in the cluster until a global module's shutdown hook has run, even if that module is imported before HearsayModule", async () => {
  const published = []
  class Events {
    cluster
    constructor(cluster) {
      this.cluster = cluster
    }
    async onApplicationShutdown() {
      published.push(await this.cluster.topic('events').publish('bye'))
    }
  }
  InjectCluster()(Events, undefined, 0)
  class EventsModule {}
  Module({ providers: [Events] })(EventsModule)
  Global()(EventsModule)
  class App {}
  Module({ imports: [EventsModule, HearsayModule.forRoot(alone)] })(App)
  const app = await NestFactory.createApplicationContext(App, { logger: false })
  const { cluster } = app.get(Events)
  await app.close()
  expect(published).toEqual([{ receivers: 0 }])
  expect(internalsOf(cluster).node.isClosed).toBe(true)
})

it.each([
  [[{ close() {}, listen() {} }], 'takes a Node server'],
  [[null], 'takes a Node server'],
  [[[], () => undefined], 'must be an object such as'],
  [[[], { delay: 5 }], 'Did you mean delayMs?'],
  [[[], { delayMs: '5' }], 'delayMs must be a number'],
  [[[], { delayMs: Number.POSITIVE_INFINITY }], 'finite'],
  [[[], { afterLeave: Promise.resolve() }], 'afterLeave must be a function'],
])('shutDownOnSignal refuses the arguments %j', async (given, text) => {
  const [cluster] = (await virtualCluster(1)).members
  expect(() => Reflect.apply(cluster.shutDownOnSignal, cluster, given)).toThrow(text)
})
