// What must hold for conditional writes over a cluster's life, with one fault at a time. A client at
// each store keeps adding to one number, with the default options.
//
//   stale      No write succeeds on a version that a successful write had replaced when it began.
//   twice      Of several writes on one version, at most one succeeds.
//   starved    After each deploy or fault, every store that runs takes a conditional write again.
//
// The last release does not promise the first two, so they are not checked beside that release.
import type { KvError, KvStore } from '../../../../packages/kv/src/index.ts'
import { Generator } from '../../../../packages/virtual/src/generator.ts'
import type { Cluster } from '../cluster.ts'
import { type Member, type MemberProcess, NAMES } from '../member.ts'
import type { Kind, Plan, Stop } from '../plan.ts'
import { FORGET_MS } from './member-view.ts'

const KEY = 'counter'
const EPISODES = [
  'deploy',
  'crash loop',
  'crash',
  'dead host',
  'dying hosts',
  'cut',
  'full stop',
] as const
/** Long enough for every member to notice a start, a stop or a cut. */
const NOTICE_MS = 9_000
const LIMIT_MS = 90_000
/** The first members only have maps. The others are stores, and most wait to replace one. */
const MAPS = 2

export function drawDeployPlan(seed: number, given?: Plan['versions']): Plan {
  const random = new Generator(seed, 'deploy plan')
  const sorts = random.pick<Kind[]>([['agent'], ['agent'], ['memory'], ['agent', 'memory']])
  const kinds = Array.from(NAMES, (_, index) => (index < MAPS ? 'map' : random.pick(sorts)))
  const drawn = random.chance(0.25) ? 'mixed' : 'today'
  return {
    seed,
    kinds,
    versions: given ?? drawn,
    storedBy: 'today',
    faults: [],
    keys: 0,
    delayMs: random.pick([1, 10, 150]),
    isInSmallParts: false,
    hasLargeValues: false,
    isConditional: true,
    isDeploying: true,
    firstWrites: [],
    steps: [],
  }
}

export class Deploys {
  private readonly cluster: Cluster
  private readonly random: Generator
  private readonly maps: readonly Member[]
  private readonly spares: Member[]
  private readonly stores: Member[]
  /** When the client of each process last succeeded. */
  private readonly succeededAt = new Map<MemberProcess, number>()
  /** The newest version that a client has been told it has written. */
  private newest = ''
  /** The member whose write has replaced each version. The empty text stands for the absent key. */
  private readonly winners = new Map<string, string>()

  constructor(cluster: Cluster) {
    this.cluster = cluster
    this.random = new Generator(cluster.world.plan.seed, 'deploys')
    this.maps = cluster.members.slice(0, this.random.pick([0, MAPS]))
    this.spares = cluster.members.slice(MAPS)
    this.stores = this.spares.splice(0, this.random.pick([2, 3, 3, 4]))
  }

  async run(): Promise<void> {
    const { cluster, random } = this
    for (const member of [...this.maps, ...this.stores]) this.start(member)
    await this.checkProgress()
    for (let count = 0; count < 4 && cluster.checker.violations.length === 0; count++) {
      const episode = random.pick(EPISODES)
      cluster.world.log(`> ${episode}`)
      await this.play(episode, random.pick(this.stores))
      await this.checkProgress()
    }
  }

  private async play(episode: (typeof EPISODES)[number], member: Member): Promise<void> {
    const { cluster, random, stores } = this
    switch (episode) {
      case 'deploy':
        for (const each of [...stores]) {
          await this.stop(each, 'close', NOTICE_MS)
          this.start(this.successorOf(each))
          await this.checkProgress()
        }
        return
      case 'crash loop':
        for (let [count, each] = [0, member]; count < 4; count++) {
          await this.stop(each, 'kill', NOTICE_MS)
          each = this.successorOf(each)
          this.start(each)
          await cluster.run(random.pick([100, 2_000]))
        }
        return
      case 'crash':
        await this.stop(member, 'kill', 0)
        await this.checkProgress()
        return this.start(member)
      case 'dead host':
        await this.stop(member, 'power loss', random.pick([NOTICE_MS, 2 * FORGET_MS]))
        this.start(this.replace(member))
        return cluster.run(FORGET_MS)
      case 'dying hosts':
        // Each host is replaced before it dies, and the next dies before gossip has forgotten it.
        for (const each of [...stores]) {
          this.start(this.replace(each))
          await cluster.run(NOTICE_MS)
          await this.stop(each, 'power loss', NOTICE_MS)
        }
        return cluster.run(FORGET_MS)
      case 'cut':
        return this.cutOff(member)
      case 'full stop':
        return this.stopAll()
    }
  }

  /** The processes that only have maps are on the member's side. */
  private async cutOff(member: Member): Promise<void> {
    const { cluster, random } = this
    for (const other of this.stores.filter((each) => each !== member)) {
      for (const each of [member, ...this.maps]) cluster.network.cut(each, other)
    }
    await cluster.run(random.pick([NOTICE_MS, 2 * FORGET_MS]))
    for (let left = member.kind === 'agent' ? random.below(3) : 0; left > 0; left--) {
      await this.stop(member, random.pick(['kill', 'close']), 100)
      this.start(member)
      await cluster.run(NOTICE_MS)
    }
    cluster.network.heal()
  }

  private async stopAll(): Promise<void> {
    const { cluster, random, stores } = this
    if (stores.some(({ kind }) => kind !== 'agent')) return
    for (const each of random.sample(stores, stores.length))
      await this.stop(each, 'close', NOTICE_MS)
    for (const each of random.sample(stores, stores.length)) {
      this.start(each)
      await cluster.run(NOTICE_MS)
    }
  }

  /** Returns the member itself, or one with a new name that may have its address and its disk. */
  private successorOf(member: Member): Member {
    const { random } = this
    if (random.chance(0.3)) return member
    const successor = this.replace(member)
    if (random.chance(0.5)) successor.host = member.host
    if (random.chance(0.5)) successor.disk.replaceData(member.disk.copyOfData())
    return successor
  }

  private replace(member: Member): Member {
    const [successor] = this.spares.splice(0, 1)
    this.stores[this.stores.indexOf(member)] = successor
    return successor
  }

  private start(member: Member): void {
    const { cluster, random } = this
    const { versions } = cluster.world.plan
    const version = versions === 'mixed' ? random.pick(['today', 'release'] as const) : versions
    // A directory of today's format does not open in the last release.
    if (version === 'release' && versions === 'mixed') member.disk.replaceData(new Map())
    cluster.start(member, { disk: 'own', version, isNoticed: false, diesAt: [] })
    const { process } = member
    if (process !== undefined && member.kind !== 'map') void this.add(process)
  }

  private async stop(member: Member, how: Stop['how'], waitMs: number): Promise<void> {
    this.cluster.stop(member, { how })
    await this.cluster.run(100 + waitMs)
  }

  private async add(process: MemberProcess): Promise<void> {
    const after = (ms: number): Promise<void> => new Promise((done) => process.after(ms, done))
    const rest = (): Promise<void> => after(process.member.random.between(200, 1_500))
    while (process.store?.native === undefined) await after(1)
    const store = process.store.native
    // A new store waits for `ready()`. One with keys on its disk cannot tell that it should.
    if (store.get(KEY) === undefined) while (!this.isReady(process, store)) await rest()
    for (; process.driver?.isClosed === false; await rest()) await this.addOnce(process, store)
  }

  private async addOnce(process: MemberProcess, store: KvStore): Promise<void> {
    const { checker, world } = this.cluster
    const { member } = process
    const entry = store.get(KEY)
    const expected = entry?.version ?? ''
    const isStale = expected < this.newest
    const condition = entry === undefined ? { ifAbsent: true } : { ifVersion: entry.version }
    try {
      const { version } = await store.put(KEY, String(Number(entry?.value ?? 0) + 1), condition)
      member.log(`adds to ${String(entry?.value)}`)
      this.succeededAt.set(process, world.scheduler.now)
      if (version > this.newest) this.newest = version
      if (world.plan.versions === 'mixed') return
      const [rival, deed] = [this.winners.get(expected), `added to ${String(entry?.value)}`]
      this.winners.set(expected, member.name)
      if (isStale) checker.report('stale', `${member.name} ${deed}, which was replaced`)
      else if (rival !== undefined)
        checker.report('twice', `${rival} and ${member.name} both ${deed}`)
    } catch (error) {
      member.log(`cannot add: ${(error as KvError).message}`)
    }
  }

  private isReady({ driver, member }: MemberProcess, store: KvStore): boolean {
    const isListed = (other: Member): boolean =>
      other === member ||
      other.process === undefined ||
      driver?.replica.peers.get(other.name) !== undefined
    return this.stores.every(isListed) && store.stats().peersAhead === 0
  }

  private async checkProgress(): Promise<void> {
    const { cluster } = this
    const { checker, world } = cluster
    await cluster.run(NOTICE_MS)
    const since = world.scheduler.now
    const starved = (): Member[] =>
      this.stores.filter(({ process }) => process && (this.succeededAt.get(process) ?? 0) < since)
    while (starved().length > 0 && world.scheduler.now < since + LIMIT_MS) await cluster.run(1_000)
    for (const { name } of starved())
      checker.report('starved', `${name} takes no conditional write`)
  }
}
