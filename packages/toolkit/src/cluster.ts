import { setTimeout as wait } from 'node:timers/promises'
import { type ClaimOptions, Claims } from './claims/claims.ts'
import { share } from './codec/values.ts'
import { checkKey, checkName, checkOptionsOf } from './common/checks.ts'
import { checkEvent, checkFunction, type Stop, stopOf } from './common/emitter.ts'
import { detailOf } from './common/errors.ts'
import type { ClusterSettings } from './config/settings.ts'
import type { Change, Directory, Statement } from './directory.ts'
import { Gathering, type ReadyOptions } from './gathering.ts'
import type { Limiter, LimiterOptions } from './limiter/limiter.ts'
import { Limiters } from './limiter/limiters.ts'
import { Maps } from './map/maps.ts'
import type { ReplicatedMap } from './map/replicated-map.ts'
import { Lag } from './node/lag.ts'
import type { Member, MemberEvent, MemberListener } from './node/membership.ts'
import type { AskOptions, Handler, Requests } from './node/requests.ts'
import { DIRECTORY, openDirectory } from './open-directory.ts'
import { PlugDoor } from './plug-door.ts'
import type { Presence, PresenceOptions } from './presence/presence.ts'
import { Presences } from './presence/presences.ts'
import { type Target, targetOf } from './requests/target.ts'
import { Road } from './road.ts'
import { Roster } from './roster.ts'
import type { Run } from './singleton/singleton.ts'
import { Singletons } from './singleton/singletons.ts'
import { type ClusterStats, STATISTICS, toldOf } from './statistics.ts'
import type { Topic } from './topics/topic.ts'
import { Topics } from './topics/topics.ts'

/** The longest time that joining takes … */
const JOIN_MS = 5_000
/** … but the directory and the maps of the others get at least this much. */
const MEET_MS = 2_000
/** How often it looks whether it has them. */
const LOOK_MS = 10
/** The longest time that leaving takes … */
const LEAVE_MS = 5_000
/** … including this much for handing over claims and singletons. */
const HAND_OVER_MS = 2_000

export interface OwnerOptions {
  /** Consider only processes that handle this question. */
  readonly handles?: string
}

/** This process as a member of the cluster. `joinCluster` returns it. */
export class Cluster implements AsyncDisposable {
  private readonly ended: () => void
  private readonly road: Road
  private readonly topics: Topics
  private readonly presences: Presences
  private readonly limiters: Limiters
  private readonly maps: Maps
  private readonly lag = new Lag()
  private readonly roster: Roster
  private readonly gathering: Gathering
  private readonly claims: Claims
  private readonly singletons: Singletons
  /** @internal */
  readonly ofPlug: PlugDoor
  private directory: Directory | undefined
  private left: Promise<void> | undefined
  private asked = 0
  private handled = 0

  /** @internal @param ended told when it leaves */
  constructor(settings: ClusterSettings, ended: () => void) {
    this.ended = ended
    this.road = new Road(settings, {
      deliver: (topic, from, value) => {
        if (topic === DIRECTORY) this.directory?.heard(from, share(value) as Change)
        else this.topics.deliver(topic, from, value)
      },
      gap: (topic, from, reason) => {
        if (topic === DIRECTORY) this.directory?.missed(from)
        else this.topics.missed(topic, from, reason)
      },
      present: (member) => {
        this.directory?.present(member.name)
        this.maps.present(member)
        this.roster.changed()
      },
      absent: (name) => {
        this.directory?.absent(name)
        this.maps.absent(name)
        this.roster.changed()
      },
      owns: (key, handler) => this.owner(key, { handles: handler })?.name === this.self.name,
    })
    const failed = (what: string, error: unknown): void => {
      settings.logger.warn(`${what} failed: ${detailOf(error)}`)
    }
    this.topics = new Topics(this.road, failed)
    this.presences = new Presences({
      say: (id, value) => {
        this.road.checkOpen('nobody can be tracked')
        this.directory?.set(id, value)
        return this.road.keepAlive.until(() => {
          this.directory?.set(id, undefined)
        })
      },
      failed,
    })
    const self = (): string => this.self.name
    const { requests, membership } = this.road
    this.roster = new Roster(
      {
        membership,
        lag: this.lag,
        minimum: settings.minimum,
        get: (member, id) => this.directory?.get(member, id),
        set: (id, value) => this.directory?.set(id, value),
      },
      (error) => failed('A listener for `rebalance`', error),
    )
    this.gathering = new Gathering(this.roster)
    const { roster, lag } = this
    const { logger } = settings
    this.claims = new Claims({ requests, roster, self, logger })
    this.singletons = new Singletons({ claims: this.claims, roster, lag, self, logger })
    this.maps = new Maps(requests, logger)
    this.limiters = new Limiters({
      requests,
      self,
      owner: (key) => roster.owner(key, undefined),
      processes: () => Math.max(1, roster.processes),
    })
    const { topics, presences, limiters, maps } = this
    this.ofPlug = new PlugDoor({ topics, presences, limiters, maps, logger })
  }

  /** @internal @throws HearsayError ERR_START, ERR_NAME_TAKEN, with nothing left open */
  async open(): Promise<void> {
    try {
      await this.road.keepAlive.during(this.begin())
    } catch (error) {
      await this.leave()
      throw error
    }
  }

  get self(): Member {
    return this.road.self
  }

  /**
   * All present processes, this one included, sorted by name. The same array until something
   * changes.
   */
  get members(): readonly Member[] {
    return this.road.membership.members
  }

  /** How long the main thread is blocked, or was last, in ms. 0 means that it keeps up. */
  get lagMs(): number {
    return this.lag.ms
  }

  /** Figures on what this process does in the cluster. */
  stats(): ClusterStats {
    const { asked, handled, lagMs, road, roster } = this
    return {
      members: this.members.length,
      lagMs,
      links: road.linkStates,
      topics: this.topics.stats(),
      handlers: roster.handling,
      asked,
      handled,
    }
  }

  /** `rebalance` means that keys may have new owners: check again what this process `owns`. */
  on(event: 'rebalance', listener: () => unknown): Stop
  on(event: MemberEvent, listener: MemberListener): Stop
  on(event: MemberEvent | 'rebalance', listener: MemberListener & (() => unknown)): Stop {
    checkEvent(event, 'join', 'leave', 'fail', 'rebalance')
    if (event === 'rebalance') return stopOf(this.roster.on(event, listener))
    return stopOf(this.road.membership.on(event, listener))
  }

  /**
   * Resolves once `joinCluster` has resolved at so many processes, this one included. What they
   * subscribed to and handle since then, before they awaited anything else, can be reached from here.
   * Agents and other programs do not count.
   * @throws HearsayError ERR_TIMEOUT, ERR_CLOSED
   */
  async ready(wanted: ReadyOptions): Promise<void> {
    this.road.checkOpen('nobody else joins it')
    await this.gathering.ready(wanted)
  }

  /** A topic, to tell everyone something. The same name gives the same object. */
  topic<Data = unknown>(name: string): Topic<Data> {
    checkName(name)
    return this.topics.get(name)
  }

  /**
   * Answers questions that others `ask` by this name. A second handler of a name replaces the
   * first.
   */
  handle<Data, Result>(name: string, handler: Handler<Data, Result>): Stop {
    checkName(name)
    checkFunction(handler, 'A handler')
    this.road.checkOpen(`"${name}" cannot be handled`)
    const end = this.road.requests.handle<Data, Result>(name, (...given) => {
      this.handled++
      return handler(...given)
    })
    this.roster.setHandling(name, true)
    return this.road.keepAlive.until(() => {
      if (end()) this.roster.setHandling(name, false)
    })
  }

  /**
   * Asks another process or this one, and returns the result of its handler. The handler never runs
   * twice.
   * @throws HearsayError ERR_MEMBER_GONE, ERR_UNKNOWN_MEMBER, ERR_NO_HANDLER, ERR_HANDLER, ERR_OVERLOAD, ERR_TIMEOUT,
   * ERR_ABORTED, ERR_DATA, ERR_CLOSED
   */
  async ask<Asked extends Handler = Handler<unknown>>(
    to: Target,
    name: string,
    data: Parameters<Asked>[0],
    options?: AskOptions,
  ): Promise<Awaited<ReturnType<Asked>>> {
    this.road.checkOpen(`"${name}" cannot be asked`)
    if (options !== undefined) checkOptionsOf('ask', options, 'timeoutMs', 'signal')
    const { requests, membership } = this.road
    const { key, target } = targetOf(to, name, membership, this.roster)
    this.asked++
    const answer = await requests.ask({ target, key, name, data }, options ?? {})
    return answer as Awaited<ReturnType<Asked>>
  }

  /**
   * The process that owns a key. All processes give the same answer without sending a message, and
   * few keys move when one joins or leaves. For a moment after that, answers may differ, so this is
   * not a lock. With `handles`, only processes that handle that question are considered.
   */
  owner(key: string, { handles }: OwnerOptions = {}): Member | undefined {
    checkKey(key)
    const name = this.roster.owner(key, handles)
    return this.members.find((member) => member.name === name)
  }

  owns(key: string): boolean {
    return this.owner(key)?.name === this.self.name
  }

  /**
   * The owner of a key and the next in rank, up to `count`: for copies that must survive a crash. When
   * one of them leaves, the next one moves up, and the others stay.
   */
  owners(key: string, count: number, { handles }: OwnerOptions = {}): readonly Member[] {
    const names = this.roster.owners(key, count, handles)
    return names.flatMap((name) => this.members.find((member) => member.name === name) ?? [])
  }

  /**
   * Runs something once: the first process that claims the key gets true, and all others get false
   * until `ttlMs` is over. The claim survives the crash of any single process. It is not a lock: in
   * a partition, each side can get true once, unless `minimum` prevents it.
   * @throws HearsayError ERR_CONFIG
   */
  async claim(key: string, options: ClaimOptions): Promise<boolean> {
    checkName(key)
    return await this.road.keepAlive.during(this.claims.claim(key, options))
  }

  /**
   * Keeps `run` running at exactly one of the processes that call this. It stays there until that
   * process leaves, fails or hangs. Then `signal` aborts, and the process that joined last takes
   * over. If `run` throws, it starts again after a pause. If it returns, it is done until another
   * process takes over.
   * @throws HearsayError ERR_SINGLETON, ERR_CLOSED
   */
  singleton(name: string, run: Run): Stop {
    checkName(name)
    this.road.checkOpen(`"${name}" cannot run here`)
    return this.road.keepAlive.until(this.singletons.start(name, run))
  }

  /** Who is online, at any process. The same name gives the same object. */
  presence<Meta = unknown>(name: string, options: PresenceOptions = {}): Presence<Meta> {
    checkName(name)
    checkOptionsOf('presence', options, 'graceMs')
    return this.presences.get(name, options)
  }

  /** A rate limit for each key, counted over all processes. The same name gives the same object. */
  limiter(name: string, options: LimiterOptions): Limiter {
    checkName(name)
    return this.limiters.get(name, options)
  }

  /** Shared state that every process has in memory. The same name gives the same object. */
  map<Value = unknown>(name: string): ReplicatedMap<Value> {
    checkName(name)
    return this.maps.get(name) as ReplicatedMap<Value>
  }

  /** Sends what is queued, says goodbye and closes everything, within 5 s. Never rejects. */
  leave(): Promise<void> {
    if (this.left === undefined) {
      // From now on, `joinCluster` makes a new member.
      this.ended()
      this.lag.end()
      this.gathering.end()
      this.left = this.road.keepAlive.during(this.depart()).then(() => {
        this.road.keepAlive.end()
        this.directory?.end()
        this.topics.end()
      })
    }
    return this.left
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.leave()
  }

  /** @internal Questions outside of applications, such as those between agents. */
  get requests(): Requests {
    return this.road.requests
  }

  /** @internal What all members say about themselves under ids with this prefix. */
  said(prefix: string): Statement[] {
    return this.directory?.statements(prefix) ?? []
  }

  /** @internal Something that was written has not left this process. */
  get isSending(): boolean {
    return this.road.linkStates.some(({ waitingBytes }) => waitingBytes > 0)
  }

  /** @internal Leaves while the process is exiting. */
  leaveNow(withinMs: number): void {
    this.maps.flush()
    this.road.leaveNow(withinMs)
  }

  /** @internal Called at SIGTERM. Subscriptions and handlers no longer keep the process alive. */
  async ending(withinMs: number): Promise<void> {
    this.road.keepAlive.ending()
    await this.handOver(withinMs)
  }

  /** Hands over what this process owns and ends what others asked it, in so long. It stays a member. */
  private async handOver(withinMs: number): Promise<void> {
    this.roster.retire()
    await Promise.all([
      this.singletons.stop(withinMs),
      this.claims.settled(withinMs),
      this.road.requests.settled(withinMs),
    ])
  }

  private async depart(): Promise<void> {
    const until = performance.now() + LEAVE_MS
    if (this.directory !== undefined) await this.handOver(HAND_OVER_MS)
    this.claims.end()
    await this.maps.close()
    await this.road.leave(until - performance.now())
  }

  private async begin(): Promise<void> {
    this.claims.keep()
    await this.maps.load()
    await this.connect()
    const until = performance.now() + JOIN_MS
    this.maps.start(this.self.name, this.road.membership.others)
    await this.road.findOthers(JOIN_MS - MEET_MS)
    const { isLost } = this.road
    const hasAll = (): boolean =>
      this.directory?.isComplete(isLost) === true && this.maps.isComplete(isLost)
    while (!hasAll() && performance.now() < until) await wait(LOOK_MS)
    this.roster.enter()
  }

  /**
   * @internal Becomes a member that can hear and ask the others, but owns no keys and has no maps.
   * @throws HearsayError ERR_START
   */
  async connect(): Promise<void> {
    const { requests } = this.road
    this.road.setListening(DIRECTORY, true)
    requests.handle(DIRECTORY, (after: string) => this.directory?.listing(after))
    requests.handle(STATISTICS, () => toldOf(this.stats()))
    await this.road.open()
    this.directory = openDirectory(this.road, (...entry) => {
      if (!this.presences.entered(...entry)) this.roster.changed()
    })
  }
}
