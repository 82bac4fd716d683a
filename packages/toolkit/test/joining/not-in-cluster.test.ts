// @module-tag slow
// @module-tag all-only
import { describe, expect, it, vi } from 'vitest'
import { Leasing } from '../../src/leases/leasing.ts'
import { Deployment } from '../../src/testing/deployment.ts'

const [oldKey, newKey] = [1, 2].map((byte) => Buffer.alloc(32, byte).toString('base64'))
const bootstrapTimeoutMs = 8_000
const withKey = (key) => ({ key, bootstrapTimeoutMs })
const isReady = ({ cluster }) => cluster.health().ready

describe('A new process whose key the running process refuses', () => {
  async function deployed(options = withKey(newKey)) {
    const world = new Deployment(1)
    const old = await world.join(withKey(oldKey))
    const fresh = world.start(options)
    await world.advance(3 * bootstrapTimeoutMs)
    return { world, old, fresh, [Symbol.asyncDispose]: () => world[Symbol.asyncDispose]() }
  }

  it('stays unready beyond bootstrapTimeoutMs', async () => {
    await using deploy = await deployed()
    expect([deploy.old, deploy.fresh].map(isReady)).toEqual([true, false])
  })

  it('stays unready if it has no key at all', async () => {
    await using deploy = await deployed({ insecure: true, bootstrapTimeoutMs })
    expect(deploy.fresh.cluster.health().reasons[0].code).toBe('key-refused')
    expect(isReady(deploy.fresh)).toBe(false)
  })

  it('grants no claim', async () => {
    await using deploy = await deployed()
    const claim = deploy.fresh.cluster.claim('job', { ttlMs: 600_000 })
    expect(await deploy.world.during(claim)).toBe(false)
  })

  it('says how to change a key on purpose', async () => {
    await using deploy = await deployed()
    const message = expect.stringContaining('HEARSAY_KEY=OLD,NEW')
    expect(deploy.fresh.cluster.health().reasons).toContainEqual({ code: 'key-refused', message })
    expect(deploy.fresh.warnings).toContainEqual(message)
  })

  it('says how to part two environments, which the same key would merge', async () => {
    await using deploy = await deployed()
    expect(deploy.fresh.warnings.join()).toMatch(/another environment.* its own HEARSAY_LABEL/)
  })

  it('names the reading of a key that has two', async () => {
    await using deploy = await deployed(withKey('0123456789abcdef'.repeat(2)))
    expect(deploy.fresh.warnings.join()).toContain('read as 16 bytes')
  })

  it('stays unready while the running process is briefly unreachable', async () => {
    await using deploy = await deployed({ key: newKey, bootstrapTimeoutMs: 20_000 })
    deploy.world.partition([deploy.old])
    await deploy.world.advance(14_000)
    expect(isReady(deploy.fresh)).toBe(false)
  })

  it('becomes ready once the running process has been stopped', async () => {
    await using deploy = await deployed()
    await deploy.old.stop()
    await deploy.world.advance(3_000)
    expect(isReady(deploy.fresh)).toBe(true)
  })
})

describe.each([
  ['without a coordinator', false],
  ['with a coordinator', true],
])('%s', (_, hasCoordinator) => {
  function deployment() {
    const world = new Deployment(1)
    const shared = hasCoordinator ? { coordinator: world.coordinator(), join: 'auto' } : {}
    const start = (key, options?, machine?) =>
      world.start({ ...withKey(key), ...shared, ...options }, machine)
    const run = async (key, options?) => {
      const process = start(key, options)
      await world.advance(bootstrapTimeoutMs)
      return process
    }
    const wins = ({ cluster }, job = 'job') =>
      world.during(cluster.claim(job, { ttlMs: 600_000, timeoutMs: 8_000 }))
    return { world, start, run, wins, [Symbol.asyncDispose]: () => world[Symbol.asyncDispose]() }
  }

  it.each([1, 2, 3])(
    '%i newcomers with a wrong key stay unready and win nothing',
    async (count) => {
      await using deploy = deployment()
      await deploy.run(oldKey)
      const fresh = Array.from({ length: count }, () => deploy.start(newKey))
      await deploy.world.advance(2 * bootstrapTimeoutMs)
      expect(fresh.filter(isReady)).toEqual([])
      expect(await deploy.wins(fresh[0])).toBe(false)
    },
  )

  it('a ready process goes on granting beside newcomers with a wrong key', async () => {
    await using deploy = deployment()
    const old = await deploy.run(oldKey)
    for (const _ of [1, 2]) await deploy.run(newKey)
    expect(await deploy.wins(old)).toBe(true)
  })

  it('a newcomer that meets a joined process is not held up by others with a wrong key', async () => {
    await using deploy = deployment()
    await deploy.run(oldKey)
    for (const _ of [1, 2]) await deploy.run(newKey)
    const late = await deploy.run(oldKey)
    expect(isReady(late)).toBe(true)
    expect(await deploy.wins(late)).toBe(true)
  })

  it('refused newcomers go on once the process with the other key has stopped', async () => {
    await using deploy = deployment()
    const old = await deploy.run(oldKey)
    const fresh = [await deploy.run(newKey), await deploy.run(newKey)]
    await old.stop()
    await deploy.world.advance(3_000)
    expect(fresh.map(isReady)).toEqual([true, true])
  })

  it('a dead address in the list does not hide the refusal', async () => {
    await using deploy = deployment()
    await deploy.run(oldKey)
    deploy.world.partition([await deploy.run(oldKey)])
    const fresh = deploy.start(newKey, { bootstrapTimeoutMs: 3_000 })
    await deploy.world.during(fresh.started)
    expect(await deploy.wins(fresh)).toBe(false)
    expect(isReady(fresh)).toBe(false)
  })

  it('a refused process gets no lock while it leaves', async () => {
    await using deploy = deployment()
    await deploy.run(oldKey)
    const fresh = await deploy.run(newKey)
    fresh.node.beginLeaving()
    expect(fresh.node.use(Leasing).backend.obstacle).toContain('refuses its key')
  })

  const open = (gossipVerifyOutgoing) => ({ gossipVerifyIncoming: false, gossipVerifyOutgoing })
  const rounds = {
    'changes a key': [[oldKey], [[oldKey, newKey]], [[newKey, oldKey]], [newKey]],
    'adds a key': [
      [undefined],
      [newKey, { settings: open(false) }],
      [newKey, { settings: open(true) }],
      [newKey],
    ],
  }

  it.each(Object.keys(rounds))('a deploy in three rounds %s without a refusal', async (name) => {
    await using deploy = deployment()
    let running = []
    for (const [key, options] of rounds[name]) {
      // All replicas of a round start at once, so that they also meet each other as newcomers.
      const fresh = [1, 2, 3].map(() => deploy.start(key, options))
      await deploy.world.advance(3_000)
      expect(fresh.map(isReady)).toEqual([true, true, true])
      for (const each of running) await each.stop()
      running = fresh
    }
    expect(await deploy.wins(running[0])).toBe(true)
    expect(deploy.world.processes.flatMap(({ warnings }) => warnings).join()).not.toMatch(/refus/)
  })
})

it('a script without the key shares the claims of a coordinator if it has `join: []`', async () => {
  await using world = new Deployment(1)
  const coordinator = world.coordinator()
  const app = await world.join({ key: oldKey, coordinator })
  await world.during(app.cluster.claim('taken', { ttlMs: 600_000 }))
  await world.advance(10_000)
  const script = await world.join({ coordinator, join: [] })
  const wins = (job) => world.during(script.cluster.claim(job, { ttlMs: 600_000 }))
  expect([await wins('taken'), await wins('free')]).toEqual([false, true])
})

it('a slow coordinator grants nothing before its list of processes has been tried', async () => {
  await using world = new Deployment(1)
  const coordinator = world.coordinator()
  await world.join({ ...withKey(oldKey), coordinator, join: () => [] })
  await world.advance(bootstrapTimeoutMs)
  const slow = {
    name: coordinator.name,
    async connect(context) {
      await Promise.resolve()
      const { discovery, ...rest } = await coordinator.connect(context, fresh.runtime)
      const lookup = async (self) => {
        await new Promise((resolve) => world.after(2_000, resolve))
        return await discovery.lookup(self)
      }
      return { ...rest, discovery: { ...discovery, lookup } }
    },
  }
  const fresh = world.start({ ...withKey(newKey), coordinator: slow, join: () => [] })
  await world.during(fresh.started)
  const claim = fresh.cluster.claim('job', { ttlMs: 600_000, timeoutMs: 8_000 })
  expect(await world.during(claim)).toBe(false)
})

it('a refusal at an address that is only suggested, as by a restored snapshot, holds up nothing', async () => {
  await using world = new Deployment(1)
  const production = await world.join(withKey(oldKey))
  const join = ({ host, port, suggest }) => {
    suggest([`${production.machine.host}:7946`])
    return [`${host}:${port}`]
  }
  const staging = world.start({ ...withKey(newKey), join })
  await world.advance(3_000)
  expect(isReady(staging)).toBe(true)
})

it('a newcomer stays unready if it lists only another newcomer, whose key is refused', async () => {
  await using world = new Deployment(1)
  await world.join(withKey(oldKey))
  const first = world.start(withKey(newKey))
  await world.advance(1_000)
  const second = world.start({ ...withKey(newKey), join: [`${first.machine.host}:7946`] })
  await world.advance(2 * bootstrapTimeoutMs)
  expect([first, second].map(isReady)).toEqual([false, false])
  expect(second.cluster.health().reasons[0].code).toBe('key-refused')
})

it('two newcomers stay unready if the process that refuses them is at a fallback port', async () => {
  await using world = new Deployment(1)
  const old = await world.join({ ...withKey(oldKey), bind: { port: 7_948 }, join: [] })
  const join = [old.machine.host, '10.0.0.2', '10.0.0.3']
  const fresh = [1, 2].map(() => world.start({ ...withKey(newKey), join }))
  await world.advance(4 * bootstrapTimeoutMs)
  expect(fresh.map(isReady)).toEqual([false, false])
})

it('a ready process scans a host with another key no more often than one with another `app`', async () => {
  async function connections(other) {
    await using world = new Deployment(1)
    const { host } = (await world.join({ ...other, bind: { port: 7_948 }, join: [] })).machine
    const first = await world.join({ key: newKey, join: [] })
    const ready = await world.join({ key: newKey, join: [host, first.machine.host] })
    await world.advance(20_000)
    const connect = vi.spyOn(ready.machine, 'connect')
    await world.advance(60_000)
    return connect.mock.calls.filter(([to]) => to.host === host && to.port === 7_947).length
  }
  expect(await connections({ key: oldKey })).toBe(await connections({ app: 'other' }))
})

it('a process with a coordinator stays unready if a process that only `join` lists refuses its key', async () => {
  await using world = new Deployment(1)
  await world.join(withKey(oldKey))
  const fresh = world.start({ ...withKey(newKey), coordinator: world.coordinator() })
  await world.advance(3 * bootstrapTimeoutMs)
  expect(isReady(fresh)).toBe(false)
})

it('an address that closes connections without a reply, like an idle sidecar, is no refusal', async () => {
  await using world = new Deployment(1)
  const other = await world.join({ ...withKey(oldKey), app: 'other' })
  const fresh = world.start({ ...withKey(newKey), join: [`${other.machine.host}:7946`] })
  await world.advance(2 * bootstrapTimeoutMs)
  expect(isReady(fresh)).toBe(true)
})

describe('A new process whose join address is a load balancer', () => {
  const BALANCER = '10.9.9.9'

  /** Starts a process whose connections to the balancer go to the process that `pick` returns. */
  function startBehind(world, pick, options = {}) {
    const process = world.start({ ...options, join: [`${BALANCER}:7946`] })
    const { machine } = process
    const connect = machine.connect.bind(machine)
    let turn = 0
    vi.spyOn(machine, 'connect').mockImplementation((request, done) => {
      const host = request.host === BALANCER ? pick(turn++).machine.host : request.host
      connect({ ...request, host }, done)
    })
    return process
  }

  async function withWonClaim(world) {
    const old = await world.join({ join: [] })
    await old.cluster.map('m').set('k', 1)
    await old.cluster.claim('job', { ttlMs: 600_000 })
    return old
  }

  it('has the maps when it is ready, although its first connections come back to it', async () => {
    await using world = new Deployment(1)
    const old = await withWonClaim(world)
    const fresh = startBehind(world, (turn) => (turn < 3 ? fresh : old))
    await world.during(fresh.cluster.ready({ members: 1 }))
    expect(fresh.cluster.map('m').get('k')).toBe(1)
  })

  it('has the maps when it is ready, although it first meets another newcomer', async () => {
    await using world = new Deployment(1)
    const old = await withWonClaim(world)
    const other = world.start({ join: ['nowhere.test'] })
    await world.advance(100)
    const fresh = startBehind(world, (turn) => (turn < 1 ? other : old))
    await world.during(fresh.cluster.ready({ members: 1 }))
    expect(fresh.cluster.map('m').get('k')).toBe(1)
  })

  it.each(['itself', 'another newcomer'])(
    'wins no taken claim if the balancer leads only to %s for 4 s',
    async (whom) => {
      await using world = new Deployment(1)
      const old = await withWonClaim(world)
      const until = world.now + 4_000
      const other = whom === 'itself' ? undefined : startBehind(world, () => fresh)
      const fresh = startBehind(world, () => (world.now < until ? (other ?? fresh) : old))
      await world.during(fresh.started)
      expect(await world.during(fresh.cluster.claim('job', { ttlMs: 600_000 }))).toBe(false)
    },
  )

  it('stays unready with a wrong key, although every second connection comes back to it', async () => {
    await using world = new Deployment(1)
    const old = await world.join({ ...withKey(oldKey), join: [] })
    const fresh = startBehind(world, (turn) => (turn % 2 === 0 ? fresh : old), withKey(newKey))
    await world.advance(3 * bootstrapTimeoutMs)
    expect(isReady(fresh)).toBe(false)
  })

  it('is ready within a second if it is the first, and wins a claim', async () => {
    await using world = new Deployment(1)
    const first = startBehind(world, () => first)
    await world.advance(1_000)
    expect(isReady(first)).toBe(true)
    expect(await world.during(first.cluster.claim('job', { ttlMs: 1_000 }))).toBe(true)
  })
})
