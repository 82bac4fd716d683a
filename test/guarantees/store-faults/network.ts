// Links and membership, as the store sees them. Messages between two members keep their order. Each
// member learns of a start, a death or a cut in its own time, and may miss a quick restart.
import type { Write } from '../../../packages/kv/src/internal.ts'
import { Generator } from '../../../packages/virtual/src/generator.ts'
import type { Checker } from './checker.ts'
import { type Departure, MemberView } from './conditional/member-view.ts'
import { type Member, type MemberProcess, named } from './member.ts'
import { SlowLines } from './slow-lines.ts'
import type { World } from './world.ts'

/** How long a message waits for a process to deliver it to, or for the news that it is lost. */
const PATIENCE_MS = 1_000
/** The second byte of a message is its type. */
const STATUS = 0
const WITH_WRITES = [1, 7]

export class Network {
  lossShare = 0
  /** When a process or a link last changed, in the scheduler's `workedMs`. */
  changedAt = 0
  readonly lines: SlowLines | undefined
  private readonly world: World
  private readonly members: readonly Member[]
  private readonly checker: Checker
  private readonly random: Generator
  private readonly cuts = new Set<string>()
  /** Only plans with conditional writes tell a store why a member has gone. */
  private readonly views = new WeakMap<MemberProcess, MemberView>()
  private readonly lastArrivals = new Map<string, number>()

  constructor(world: World, members: readonly Member[], checker: Checker) {
    this.members = members
    this.checker = checker
    this.world = world
    this.random = new Generator(world.plan.seed, 'network')
    const { kbitPerPeer } = world.plan
    if (kbitPerPeer !== undefined) this.lines = new SlowLines(world.scheduler, members, kbitPerPeer)
  }

  isConnected(one: Member, other: Member): boolean {
    const isRunning = one.process?.store !== undefined && other.process?.store !== undefined
    return isRunning && !this.cuts.has(one.name + other.name)
  }

  /** A one-way message is lost with its link, while a request may cross the next one. */
  send(sender: MemberProcess, name: string, bytes: Uint8Array, isOneWay: boolean): Promise<void> {
    const { lines } = this
    const { process } = named(this.members, name)
    const isCut = (): boolean => this.cuts.has(sender.member.name + name)
    const wasCut = isCut()
    const isDropped = (): boolean =>
      isOneWay && (wasCut || !sender.isAlive || process?.isAlive !== true)
    const travel = (): Promise<void> => this.travel(sender, name, bytes, isDropped)
    if (lines === undefined || process === undefined) return travel()
    return new Promise((resolve) => {
      lines.carry(sender, process, bytes, isCut, (hasCrossed) => {
        if (hasCrossed) resolve(travel())
        else sender.after(PATIENCE_MS, resolve)
      })
    })
  }

  private travel(
    sender: MemberProcess,
    name: string,
    bytes: Uint8Array,
    isDropped: () => boolean,
  ): Promise<void> {
    const { random, world } = this
    const { scheduler, plan } = world
    const [from, to] = [sender.member, named(this.members, name)]
    const link = from.name + name
    const delayMs =
      plan.delayMs * random.between(0.5, 1.5) + (to.process === undefined ? PATIENCE_MS : 0)
    const arrival = Math.max(scheduler.now + delayMs, (this.lastArrivals.get(link) ?? 0) + 0.001)
    this.lastArrivals.set(link, arrival)
    const type = world.isTraced ? this.describe(sender, bytes) : ''
    const isCounted = bytes[1] !== STATUS
    return new Promise((resolve) => {
      if (!sender.isAlive) return
      const arrive = (): void => {
        if (isCounted) to.reached('message', `${type} from ${from.name}`)
        const { process } = to
        const isLost =
          process?.driver === undefined || this.cuts.has(link) || random.chance(this.lossShare)
        sender.after(isLost ? PATIENCE_MS : plan.delayMs, resolve)
        if (isLost || isDropped()) return
        process.after(0, () => {
          if (isCounted ? world.isTraced : world.isDetailed)
            to.log(`gets from ${from.name}: ${type}`)
          if (WITH_WRITES.includes(bytes[1]))
            this.checker.offered(to, this.decode(sender, bytes).writes)
          if (process.driver?.replica.peers.get(from.name)) process.heardFrom.add(from)
          if (process.driver?.isClosed === false) process.driver.heard(from.name, bytes)
        })
      }
      scheduler.after(arrival - scheduler.now, undefined, arrive)
      if (isCounted) sender.after(0, () => from.reached('message', `${type} to ${name}`))
    })
  }

  started(member: Member, isNoticed: boolean): void {
    if (member.process !== undefined && this.world.plan.isConditional === true)
      this.views.set(member.process, new MemberView(member.process))
    for (const other of this.others(member)) {
      const { process } = other
      if (isNoticed) process?.after(0, () => this.unlist(process, member))
      this.review(member, other, this.random.chance(0.8) ? 1_000 : 8_000)
    }
  }

  stopped(member: Member): void {
    for (const other of this.others(member)) this.review(member, other, 6_000)
  }

  /** The others may declare a paused member failed. It learns nothing itself until it wakes. */
  pause(member: Member, ms: number): void {
    const { process } = member
    if (process === undefined) return
    process.pausedUntil = this.world.scheduler.now + ms
    for (const other of this.others(member)) {
      this.review(member, other, 6_000)
      process.after(ms, () => this.review(member, other, 2_000))
    }
  }

  cut(member: Member, other: Member): void {
    this.cuts.add(member.name + other.name).add(other.name + member.name)
    this.review(member, other, 6_000)
  }

  heal(): void {
    const cuts = [...this.cuts]
    this.cuts.clear()
    for (const link of cuts)
      this.review(named(this.members, link[0]), named(this.members, link[1]), 2_000)
  }

  /** Within this time, each of the two finds out whether the other is there. */
  private review(one: Member, other: Member, withinMs: number): void {
    this.changedAt = this.world.scheduler.workedMs
    for (const [observer, subject] of [
      [one, other],
      [other, one],
    ]) {
      const { process } = observer
      process?.after(1 + withinMs * this.random.share() ** 2, () => {
        const { driver } = process
        if (driver === undefined || driver.isClosed) return
        const { answersConditions, pausedUntil = -Infinity } = subject.process ?? {}
        const isThere =
          this.isConnected(observer, subject) && pausedUntil <= this.world.scheduler.now
        const peer = driver.replica.peers.get(subject.name)
        if (isThere && peer !== undefined) peer.claims = { answersConditions }
        if (isThere === (peer !== undefined)) return
        observer.log(`sees ${subject.name} ${isThere ? 'come' : 'go'}`)
        if (driver.replica.peers.all.length === 0) this.checker.metFirstPeer(observer)
        if (isThere) {
          this.views.get(process)?.came(subject)
          driver.present(subject.name, { answersConditions })
        } else this.unlist(process, subject)
      })
    }
  }

  private unlist(observer: MemberProcess, subject: Member): void {
    this.views.get(observer)?.went(subject, this.departureOf(subject, observer.member))
    observer.driver?.absent(subject.name)
  }

  /** A cut hides both a goodbye and a crash. */
  private departureOf({ lastStop, name, process }: Member, observer: Member): Departure {
    if (process !== undefined || this.cuts.has(name + observer.name)) return 'fail'
    if (lastStop === 'close') return 'leave'
    return lastStop === 'kill' ? 'crash' : 'fail'
  }

  private others(member: Member): Member[] {
    return this.members.filter((other) => other !== member)
  }

  private describe(sender: MemberProcess, bytes: Uint8Array): string {
    const { type, writes } = this.decode(sender, bytes)
    return [type, ...writes.map((write) => this.checker.nameOf(write))].join(' ')
  }

  private decode(
    { version }: MemberProcess,
    bytes: Uint8Array,
  ): { type: string; writes: readonly Write[] } {
    const decoded = this.world.builds[version].decodeMessage(bytes)
    return { writes: [], ...('refusal' in decoded ? { type: decoded.refusal } : decoded.message) }
  }
}
