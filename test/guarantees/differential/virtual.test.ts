// @module-tag simulation

import { Queue } from '@hearsay/memberlist/internal'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { Links } from '../../../packages/memberlist/src/links/links.ts'
import { Log } from '../../../packages/memberlist/src/links/topics/log.ts'
import { Publisher } from '../../../packages/memberlist/src/links/topics/publisher.ts'
import { Joining } from '../../../packages/toolkit/src/node/lifecycle/joining.ts'
import { Inbox } from '../../../packages/toolkit/src/node/messages/inbox.ts'
import { Outbox } from '../../../packages/toolkit/src/node/messages/outbox.ts'
import { PubSub } from '../../../packages/toolkit/src/node/messages/pubsub.ts'
import { Deployment } from '../../../packages/toolkit/src/testing/deployment.ts'
import { LoopQueue } from '../../../packages/toolkit/src/topics/loop-queue.ts'
import { keepBusy } from '../../../packages/toolkit/test/support/steps.ts'
import { IS_ALL, slowIt } from '../../support/variants.ts'
import { execute } from './execute.ts'
import { hearsayClient, nameOf } from './hearsay-client.ts'
import { type Act, generate, HEAP_MIB, HEAVY_ACTS, LIGHT_ACTS, PROCESSES } from './program.ts'
import { Runner } from './runner.ts'

const SEEDS = Number(process.env['SEEDS'] ?? (IS_ALL ? 12 : 1))

/** The states of a host. A busy one has to keep up within a few of its steps. */
const HOSTS = {
  idle: {},
  'busy in steps of 200 ms': {
    enter: (process) => keepBusy(process, () => 200),
    patienceMs: 1_000,
  },
  'still joining': {
    atStart: ({ node }) =>
      node.use(Joining).waitForCopy(
        () => 0,
        () => [],
      ),
    status: 'joining',
  },
  stopping: { enter: ({ node }) => node.drain(0), status: 'leaving' },
}

/** The last process is in the state `host`. */
async function violationsOf(
  seed: number,
  acts: readonly Act[],
  change = (_node) => undefined,
  host = HOSTS.idle,
) {
  await using world = new Deployment(seed, [0, 1, 20][seed % 3])
  const runners: Runner[] = []
  for (let number = 0; number < PROCESSES; number++) {
    const options = { name: nameOf(number), bootstrapTimeoutMs: 3_600_000 }
    const joined = world.start(options, { heapBytes: HEAP_MIB * 2 ** 20 })
    if (number === PROCESSES - 1) host.atStart?.(joined)
    await world.during(joined.started)
    await world.settle()
    const time = { work: (ms) => joined.runtime.clock.spend(ms), nextTurn: () => joined.turn() }
    runners.push(new Runner(hearsayClient(joined.cluster, time), number, seed))
  }
  await world.advance(1_000)
  for (const { node } of world.processes) change(node)
  const last = world.processes[PROCESSES - 1]
  await world.during(Promise.resolve(host.enter?.(last)))
  const sleep = (ms) => world.advance(ms)
  const found = await world.during(execute(generate(seed, acts), runners, sleep, host.patienceMs))
  if (host.status !== undefined) expect(last.cluster.health().status).toBe(host.status)
  return found
}

it.each(Array.from({ length: SEEDS }, (_, index) => index + 1))(
  'generated pub/sub program %i passes the same checks on hearsay as on Redis',
  async (seed) => {
    const more: readonly Act[] = seed % 4 === 0 ? [...HEAVY_ACTS, 'flood'] : LIGHT_ACTS
    expect((await violationsOf(seed, [...LIGHT_ACTS, ...more])).slice(0, 10)).toEqual([])
  },
)

describe.each(Object.entries(HOSTS).slice(1))('with a host that is %s', (_, host) => {
  it.each(Array.from({ length: Math.ceil(SEEDS / 4) }, (_, index) => index + 1))(
    'generated pub/sub program %i passes the checker',
    async (seed) => {
      const acts = [...LIGHT_ACTS, 'backlog', 'backlog'] as const
      expect((await violationsOf(seed, acts, undefined, host)).slice(0, 10)).toEqual([])
    },
  )
})

function changeArguments(prototype, name, change) {
  const original = prototype[name]
  vi.spyOn(prototype, name).mockImplementation(function (...given) {
    return original.apply(this, change.apply(this, given))
  })
}

/** Makes the inbox serve the values of one field of its entries in turn. */
function takeTurns(field) {
  vi.spyOn(Queue.prototype, 'firstPlace', 'get').mockImplementation(function () {
    const places = [...this.places()]
    const next = places.find(({ item }) => item[field] !== this.served) ?? places[0]
    this.served = next?.item[field]
    return next
  })
}

describe('the pub/sub checker reports a violation when', () => {
  afterEach(() => vi.restoreAllMocks())

  async function expectBroken(rule: string, act: Act, change = undefined, host = undefined) {
    const rules = new Set()
    for (let seed = 1; seed <= 12 && !rules.has(rule); seed++) {
      for (const text of await violationsOf(seed, [act], change, host))
        rules.add(text.split(':')[0])
    }
    expect([...rules]).toContain(rule)
  }

  it('a backlog is delivered round-robin by topic', async () => {
    takeTurns('receiver')
    await expectBroken('order', 'backlog')
  })

  it('a backlog is delivered round-robin by publisher', async () => {
    takeTurns('from')
    await expectBroken('arrival', 'backlog')
  })

  it('the messages of one event loop turn are grouped by topic', async () => {
    changeArguments(Links.prototype, 'publish', (now, publications) => [
      now,
      publications.toSorted((one, other) => one.topic.localeCompare(other.topic)),
    ])
    await expectBroken('order', 'chatter')
  })

  it('a new subscription gets older messages after newer ones', async () => {
    changeArguments(Publisher.prototype, 'subscribe', (now, link, announcement) => [
      now,
      Object.assign(link, { lastSerial: 0 }),
      announcement,
    ])
    await expectBroken('order', 'churn')
  })

  slowIt('a message overtakes an earlier map write', async () => {
    await expectBroken('stale', 'writes', ({ pubsub }) => (pubsub.beforeSend = undefined))
  })

  it('a busy host gives its listeners only the minimum time in each turn', async () => {
    const shorten = ({ slices }) => vi.spyOn(slices.limit, 'spareMs').mockReturnValue(0)
    await expectBroken('lost', 'backlog', shorten, HOSTS['busy in steps of 200 ms'])
  })

  it('ready() resolves before the subscription is known to the peers', async () => {
    vi.spyOn(PubSub.prototype, 'ready').mockResolvedValue()
    await expectBroken('receivers', 'join')
  })

  slowIt('the log drops messages that a connected peer has not read', async () => {
    vi.spyOn(Log.prototype, 'firstUnread').mockReturnValue(Number.POSITIVE_INFINITY)
    await expectBroken('lost', 'burst')
  })

  slowIt('an overflow also drops the messages of quiet topics', async () => {
    vi.spyOn(Inbox.prototype, 'overflow').mockImplementation(function () {
      for (const { item } of this.entries.places()) this.release(item)
    })
    await expectBroken('gap', 'flood')
  })

  it('messages are limited to 1 MiB', async () => {
    await expectBroken('refused', 'large', ({ pubsub }) => {
      pubsub.outbox.host.messageBytes = 2 ** 20
    })
  })

  it('a message counts against the memory budget once for each reader', async () => {
    changeArguments(LoopQueue.prototype, 'hold', function (data, delivery, bytes) {
      return [data, delivery, bytes * this.readers.size]
    })
    await expectBroken('loops', 'readers')
  })

  it('an object with toJSON is sent as plain JSON', async () => {
    changeArguments(Outbox.prototype, 'add', (topic, value, ...rest) => {
      const document = value.document && JSON.parse(JSON.stringify(value.document))
      return [topic, document ? { ...value, document } : value, ...rest]
    })
    await expectBroken('changed', 'chatter')
  })
})
