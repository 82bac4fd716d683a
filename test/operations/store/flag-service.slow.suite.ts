// A service for feature flags: three agents with disks, and programs that embed the store.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import {
  type Agent,
  hearsayOf,
  Process,
  run,
  startAgent,
  temporaryFolder,
} from '../../support/index.ts'

type Flags = Record<string, string>
type Reader = Process<{ flags: Flags }>

const [OLD, NEW] = [1, 2].map((byte) => Buffer.alloc(32, byte).toString('base64'))
const AGENTS = ['agent-1', 'agent-2', 'agent-3']
const READERS = ['with-disk', 'in-memory']
const SEEDS = AGENTS.map((_, index) => `127.0.0.1:${7946 + index}`)
const READER = join(import.meta.dirname, 'fixtures/flag-reader.mjs')

/** Each release changes a flag, adds one and deletes one. A double cannot hold the channel's id. */
const fileOf = (release: number) =>
  `{"release": ${release}, "trial-${release}": "on", "channel": 1098765432109876543}`
const flagsOf = (release: number): Flags => ({
  'flags/channel': '1098765432109876543',
  'flags/release': String(release),
  [`flags/trial-${release}`]: 'on',
})

const hearsay = (agent: Agent, ...words: string[]) =>
  run([...hearsayOf(), ...words, '--http', agent.http, '-o', 'json'])

async function flagsAt(agent: Agent): Promise<Flags> {
  const { entries } = await (await agent.fetch('/v1/kv?prefix=flags/')).json()
  const read = async ({ key }) => [key, await (await agent.fetch(`/v1/kv/${key}`)).text()]
  return Object.fromEntries(await Promise.all(entries.map(read)))
}

class Service {
  readonly agents = new Map<string, Agent>()
  readonly readers = new Map<string, Reader>()
  /** Every reader that has run, including the stopped ones. */
  readonly allReaders: Reader[] = []
  private readonly folder = temporaryFolder()
  private release = 0

  async startAgent(name: string, key: string): Promise<Agent> {
    const flags = ['--name', name, '--label', 'flags', '--data-dir', join(this.folder, name)]
    const places = ['--bind', SEEDS[AGENTS.indexOf(name)], '--join', SEEDS.join()]
    const agent = await startAgent([...flags, ...places], { name, env: { HEARSAY_KEY: key } })
    this.agents.set(name, agent)
    return agent
  }

  /** The first flags that a reader serves must be the current ones. */
  async startReader(name: string, keys: readonly string[]): Promise<void> {
    const DATA_DIR = name === 'with-disk' ? join(this.folder, name) : ''
    const env = { NAME: name, KEYS: keys.join(), SEEDS: SEEDS.join(), DATA_DIR }
    const reader: Reader = new Process([process.execPath, READER], { name, env })
    this.readers.set(name, reader)
    this.allReaders.push(reader)
    expect((await reader.event(() => true)).flags, name).toEqual(flagsOf(this.release))
  }

  /** Applies the next release, at each agent in turn, and waits until every process serves it. */
  async publish(): Promise<void> {
    const release = ++this.release
    const agents = [...this.agents.values()]
    expect(await this.apply(agents[release % agents.length])).toMatchObject({
      deleted: release === 1 ? [] : [`flags/trial-${release - 1}`],
    })
    for (const agent of agents) await expect.poll(() => flagsAt(agent)).toEqual(flagsOf(release))
    for (const { events } of this.readers.values()) {
      await expect.poll(() => events.at(-1)?.flags).toEqual(flagsOf(release))
    }
  }

  async apply(agent: Agent): Promise<unknown> {
    const file = join(this.folder, 'flags.json')
    writeFileSync(file, fileOf(this.release))
    return JSON.parse(await hearsay(agent, 'kv', 'apply', file, '--prefix', 'flags/', '--prune'))
  }

  /** Restarts each reader. It misses a release meanwhile. */
  async deployReaders(...keys: string[]): Promise<void> {
    for (const name of READERS) {
      expect(await this.readers.get(name).stop(), name).toBe(0)
      this.readers.delete(name)
      await this.publish()
      await this.startReader(name, keys)
    }
  }

  /** Restarts each agent. It misses a release meanwhile, which its first answer must have. */
  async deployAgents(key: string): Promise<void> {
    for (const name of AGENTS) {
      expect(await this.agents.get(name).stop(), name).toBe(0)
      this.agents.delete(name)
      await this.publish()
      expect(await flagsAt(await this.startAgent(name, key)), name).toEqual(flagsOf(this.release))
    }
  }

  /** Runs one round of a rotation on the agents, with a release after each. */
  async changeKeys(verb: string, key: string): Promise<void> {
    for (const agent of this.agents.values()) {
      await hearsay(agent, 'keys', verb, key)
      await this.publish()
    }
  }
}

/** The states in which a reader went back to an older release, or regained a deleted flag. */
function relapsesOf({ events }: Reader): Flags[] {
  const states = events.map(({ flags }) => flags)
  return states.slice(1).filter((flags, index) => {
    const before = states[index]
    const release = Number(before['flags/release'])
    const isOld = (key: string) => !(key in before) && Number(key.split('-')[1]) < release
    return Number(flags['flags/release']) < release || Object.keys(flags).some(isOld)
  })
}

it('no flag is stale during a rotation of the key and a rolling restart of everything', async () => {
  const service = new Service()
  const [first] = await Promise.all(AGENTS.map((name) => service.startAgent(name, OLD)))
  await service.publish()
  await Promise.all(READERS.map((name) => service.startReader(name, [OLD])))

  await service.changeKeys('add', NEW)
  await expect(hearsay(first, 'keys', 'use', NEW)).rejects.toThrow('in-memory, with-disk')
  await service.deployReaders(OLD, NEW)
  await service.changeKeys('use', NEW)
  await service.deployReaders(NEW, OLD)
  await service.changeKeys('remove', OLD)
  await service.deployAgents(NEW)
  await service.deployReaders(NEW)
  await service.publish()

  expect(service.allReaders.flatMap(relapsesOf)).toEqual([])
  for (const agent of service.agents.values()) {
    expect(await service.apply(agent)).toMatchObject({ unchanged: 3, deleted: [] })
    await expect
      .poll(async () => (await (await agent.fetch('/v1/view')).json()).verdicts)
      .toEqual([])
  }
})
