// On a cluster without faults, every member must end up with what the clients asked for. The suite
// reads no versions, and excuses nothing. With COMMIT=27149a2 it runs that commit, which fails it.
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { Generator } from '../../../packages/virtual/src/generator.ts'
import { build } from '../../compatibility/interop/support/go.ts'
import { buildRelease } from '../../compatibility/upgrade/release.ts'
import { hearsayOf, Process, startAgent, temporaryFolder, until } from '../../support/index.ts'
import { slowIt, variants } from '../../support/variants.ts'
import { type Asked, Backend, expectAsAsked, roundRobin } from './clients.ts'

const { COMMIT } = process.env
const hearsay = hearsayOf(COMMIT && (await buildRelease(COMMIT)))

/** A request, the statuses that it may get, and what the key has in the end if it is the last one. */
function drawWrite(random: Generator, key: string, name: string) {
  // Values over 96 KiB are fetched, so they arrive a round trip later.
  const body = name.padEnd(random.pick([0, 0, 5_000, 100_000]))
  const path = `/v1/kv/${key}`
  return random.pick([
    { path: `/add?key=${key}&val=${name}`, value: name },
    { method: 'PUT', path, body, value: body },
    { method: 'PUT', path: `${path}?ttl=1h`, body, value: body },
    { method: 'PUT', path: `${path}?ttl=200ms`, body },
    { method: 'DELETE', path, statuses: [200, 404] },
    { path: `/del?key=${key}` },
  ])
}

async function runClient(id: number, backends: Backend[], asked: Asked, goesOn: () => boolean) {
  const random = new Generator(id, 'client')
  const next = roundRobin(backends, id)
  for (let round = 0; goesOn(); round++) {
    // Most keys are left alone afterwards, since a later write would hide a lost one.
    const key = `${id}-${random.chance(0.2) ? random.below(round + 1) : round}`
    for (let left = random.whole(1, 4); left > 0; left--) {
      const { statuses = [200], value, ...call } = drawWrite(random, key, `${id}.${round}.${left}`)
      const { status, body } = await next().send(call)
      expect(statuses, `${call.path}: ${body}`).toContain(status)
      asked.set(key, value)
      // Two writes in one millisecond have no order.
      for (const now = Date.now(); Date.now() === now;) await nextTurn()
    }
    // This limits the number of keys on a fast machine.
    await sleep(20)
  }
}

async function readKey(backend: Backend, key: string) {
  const { status, body } = await backend.send({ path: `/v1/kv/${key}` })
  return status === 404 ? undefined : body
}

async function readAsInGo(backend: Backend, key: string) {
  const { body } = await backend.send({ path: `/get?key=${key}` })
  return body === '' ? undefined : body
}

it.for(variants([3, 'on disk', readKey], [2, 'in memory', readAsInGo]))(
  'a rolling restart loses no write while clients send requests to %i agents in turn (keys are stored %s)',
  async ([size, where, read]) => {
    const addresses = Array.from({ length: size }, (_, index) => `127.0.0.1:${7_950 + index}`)
    const disks = addresses.map(() =>
      where === 'on disk' ? ['--data-dir', temporaryFolder()] : [],
    )
    const [agents, backends] = [[], []]
    const start = async (index: number) => {
      const flags = ['--name', `n${index}`, '--bind', addresses[index], '--join', addresses.join()]
      agents[index] = await startAgent([...flags, ...disks[index]], { hearsay })
      await until('its readiness', async () => (await agents[index].fetch('/readyz')).ok)
      backends[index] = new Backend(agents[index].url)
    }
    await Promise.all(addresses.map((_, index) => start(index)))

    const clients = Array.from({ length: 8 }, (): Asked => new Map())
    const moreKeys = (count: number) => {
      const goals = clients.map((asked) => asked.size + count)
      return until('more keys', () => clients.every((asked, id) => asked.size >= goals[id]))
    }
    let isDone = false
    const restartEach = async () => {
      await moreKeys(40)
      for (const index of addresses.keys()) {
        await backends[index].drain()
        expect(await agents[index].stop()).toBe(0)
        await start(index)
        await moreKeys(20)
      }
      isDone = true
    }
    const running = clients.map((asked, id) => runClient(id, backends, asked, () => !isDone))
    await Promise.all([restartEach(), ...running])

    await expectAsAsked(backends, clients, read)
  },
)

// This wire has no order, so each key is written once.
slowIt(
  'an agent and a Go member both end up with every key that was written to either of them',
  async () => {
    const agent = await startAgent(['--kv', 'go-example'], { hearsay })
    const go = new Process([await build('example'), '-name=go', `-members=${agent.gossip}`])
    await go.printed(/^http /)
    await agent.printed(/"event":"join","member":{"name":"go"/)
    const [, address] = /^http (\S+)/m.exec(go.output)
    const backends = [new Backend(agent.url), new Backend(`http://${address}`)]

    const clients = Array.from({ length: 100 }, (): Asked => new Map())
    const running = clients.map(async (asked, id) => {
      const next = roundRobin(backends, id)
      for (let round = 0; round < 40; round++) {
        const key = `${id}-${round}`
        const isSmall = round < 2
        const value = key.padEnd(isSmall ? 0 : 2_000, 'v')
        // The Go example itself never sends a value that fits into no packet.
        const backend = isSmall ? next() : backends[0]
        const { status, body } = await backend.send(
          round % 4 === 3
            ? { method: 'PUT', path: `/v1/kv/${key}`, body: value }
            : { path: `/add?key=${key}&val=${value}` },
        )
        expect(status, body).toBe(200)
        asked.set(key, value)
      }
    })
    await Promise.all(running)

    await expectAsAsked(backends, clients, readAsInGo)
  },
)
