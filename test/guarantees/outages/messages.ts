import { Server } from 'socket.io'
import { createAdapter } from '../../../packages/toolkit/src/adapters/socket.io.ts'
import type { VirtualProcess } from '../../../packages/toolkit/src/testing/virtual-process.ts'
import { adapters } from '../../applications/load/adapters.mjs'
import { expectSame, perProcess, type Scene, type Use, type Uses } from './scene.ts'

/** No process takes more steps than this, its probe included. */
const MAX_MESSAGES = 40

interface Carrier {
  listen(at: VirtualProcess, hear: (from: string, number: number) => void): void
  send(from: VirtualProcess, number: number): unknown
  /** Whether the process has been told that it may have missed messages of that publisher. */
  wasTold(at: VirtualProcess, from: string): boolean
}

/**
 * Messages arrive once and in order, and a loss is reported. A message that is published after the
 * recovery always arrives.
 */
function messages(scene: Scene, carrier: Carrier): Use {
  const { all, world, fail } = scene
  const sent = new Map<string, number>()
  const heardAt = perProcess(all, (process) => {
    const heard = new Map<string, number>()
    carrier.listen(process, (from, number) => {
      const last = heard.get(from) ?? 0
      if (number <= last || (number > last + 1 && !carrier.wasTold(process, from))) {
        fail(`${process.name} got message ${number} of ${from} after message ${last}`)
      }
      heard.set(from, number)
    })
    return heard
  })
  const step = (process: VirtualProcess): unknown => {
    const number = (sent.get(process.name) ?? 0) + 1
    sent.set(process.name, number)
    return carrier.send(process, number)
  }
  const missing = (mayBeLost: boolean): string | undefined => {
    for (const process of all) {
      for (const [from, number] of sent) {
        if (from === process.name || heardAt(process).get(from) === number) continue
        if (mayBeLost && carrier.wasTold(process, from)) continue
        return `${process.name} lacks message ${number} of ${from}`
      }
    }
    return undefined
  }
  // To a subscriber whose clock has stopped, a publisher's first message can look older than the
  // subscription, and is then lost without a gap. See docs/internals/links.md.
  if (scene.stopsClock) for (const process of all) void step(process)
  return {
    step,
    unsettled: () => missing(true),
    probe: async () => {
      await Promise.all(all.map(step))
      await world.advance(100)
      expectSame(scene, 'after the recovery', missing(false), undefined)
    },
  }
}

function topic({ all }: Scene, name: string, isLoop: boolean): Carrier {
  type Message = readonly [from: string, number: number]
  const gapsAt = perProcess(all, () => new Set<string>())
  return {
    listen: (at, hear) => {
      const news = at.cluster.topic<Message>(name)
      const read = async (): Promise<void> => {
        for await (const { data } of news) hear(...data)
      }
      if (isLoop) void read()
      else news.subscribe((message) => hear(...message))
      news.on('gap', ({ from }) => gapsAt(at).add(from))
    },
    send: (from, number) =>
      from.cluster.topic(name).publish([from.name, number], { self: !isLoop }),
    wasTold: (at, from) => gapsAt(at).has(from),
  }
}

/** Subscriptions that begin and end during the outage become known to every publisher. */
function subscriptions(scene: Scene): Use {
  const { all } = scene
  const ignore = (): undefined => undefined
  const unsubscribeAt = perProcess(all, ({ cluster }) => cluster.topic('old').subscribe(ignore))
  return {
    once: (process) => {
      unsubscribeAt(process)()
      process.cluster.topic('new').subscribe(ignore)
      return process.cluster.topic('new').ready()
    },
    probe: async () => {
      for (const { cluster } of all) {
        expectSame(scene, 'the old topic', await cluster.topic('old').publish(0), { receivers: 0 })
        expectSame(scene, 'the new topic', await cluster.topic('new').publish(0), {
          receivers: all.length,
        })
      }
    },
  }
}

/** The load tests' listeners get no data, so each message has a name of its own. */
function adapter(name: string): Uses[string] {
  const { covers, serve, use } = adapters[name]
  const start = (scene: Scene): Use => {
    return messages(scene, {
      listen: (at, hear) => {
        for (const { name: from } of scene.all) {
          for (let number = 1; number <= MAX_MESSAGES; number++) {
            serve(at.cluster, `${from}-${number}`, () => hear(from, number))
          }
        }
      },
      send: (from, number) => use(from.cluster, `${from.name}-${number}`, { data: 0 }),
      // Adapters share one warning a minute, which may name another adapter and publisher.
      wasTold: (at) => at.warnings.some((text) => text.includes('may have been lost')),
    })
  }
  return { covers, start }
}

/**
 * Every Socket.IO server counts all the others again. A client recovers with every event that it
 * missed or not at all, and always recovers if it left after the outage.
 */
async function socketIoRecovery(scene: Scene): Promise<Use> {
  const { all, world } = scene
  const serverAt = perProcess(
    all,
    ({ cluster }) => new Server({ adapter: createAdapter(cluster), connectionStateRecovery: {} }),
  )
  const adapterAt = (process: VirtualProcess) => serverAt(process).of('/recovery').adapter
  let emitted: number[] = []
  const step = (process: VirtualProcess): void => {
    emitted.push(emitted.length)
    serverAt(process)
      .of('/recovery')
      .emit('news', emitted.length - 1)
  }
  const disconnectClients = async (suffix: string): Promise<string> => {
    step(all[0])
    await world.advance(100)
    for (const process of all) {
      const pid = process.name + suffix
      adapterAt(process).persistSession({ sid: pid, pid, rooms: [pid], data: {} })
    }
    emitted = []
    return adapterAt(all[0]).recovery.log.lastOffset([])
  }
  const expectRecovery = async (
    suffix: string,
    offset: string,
    mayFail: boolean,
  ): Promise<void> => {
    for (const at of all) {
      for (const { name } of all) {
        const session = await adapterAt(at).restoreSession(name + suffix, offset)
        if (session === undefined && mayFail) continue
        const missed = session?.missedPackets.map(([, number]) => number).sort((a, b) => a - b)
        expectSame(scene, `the client of ${name} recovers at ${at.name} with`, missed, emitted)
      }
    }
  }
  for (const process of all) adapterAt(process)
  await world.advance(2_000)
  const offset = await disconnectClients(' before')
  return {
    step,
    probe: async () => {
      await expectRecovery(' before', offset, true)
      const laterOffset = await disconnectClients(' after')
      for (const process of all) step(process)
      await world.advance(100)
      await expectRecovery(' after', laterOffset, false)
      for (const process of all) {
        expectSame(
          scene,
          `the servers at ${process.name}`,
          await adapterAt(process).serverCount(),
          all.length,
        )
      }
      for (const process of all) {
        for (const name of ['/', '/recovery']) await serverAt(process).of(name).adapter.close()
      }
    },
  }
}

const CARRIERS = ['socket.io', 'crossws', 'mqemitter', 'graphql-subscriptions', 'graphql-yoga']
for (const name of CARRIERS) await adapters[name].load()

export const messageUses: Uses = {
  topics: { covers: ['topic'], start: (scene) => messages(scene, topic(scene, 'news', false)) },
  'topic loops': { covers: [], start: (scene) => messages(scene, topic(scene, 'loop', true)) },
  subscriptions: { covers: [], start: subscriptions },
  ...Object.fromEntries(CARRIERS.map((name) => [name, adapter(name)])),
  'socket.io with recovery': { covers: [], start: socketIoRecovery },
}
