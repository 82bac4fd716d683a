import type { KeyValueStore } from '@hearsay/kv'
import type { Peers } from '../agent/links.ts'
import type { AgentMemberlist } from '../agent/memberlist-port.ts'
import { addressText } from '../configuration/address.ts'
import { Changes, toldChangesSchema } from './changes.ts'
import { Lateness } from './lateness.ts'
import type { Lost } from './lost.ts'
import { Namesakes } from './namesakes.ts'
import { figuresOf, type Picture } from './picture.ts'
import { Reach, type Reachability } from './reach.ts'
import { howThisRuns } from './runs.ts'
import { maxKnown, maxLostTold, maxRoundTrips, type Said, saidSchema } from './said.ts'
import type { ChangesJson, ViewJson } from './schemas.ts'
import { Strangers } from './strangers.ts'
import { TcpOnly } from './tcp-only.ts'
import { verdictsOf } from './verdicts.ts'
import { viewJson } from './view-json.ts'

const questions = { sees: 'hearsay:sees', changes: 'hearsay:changes' } as const

/** Members answer within a few ms, unless they stand still. */
const answerMs = 1_000
/** What a lost member is given to answer when its port is open. */
const greetMs = 1_500
/** A view is put together once in such a time, however many look. */
const freshMs = 1_000
/** So often it looks whether this member is the one that is cut off, while there is a sign of it. */
const watchMs = 1_000
/** If no member answers this many checks in a row, they all hang, or this member is cut off. */
const maxSilentChecks = 5
/** Members that are asked whether they are there: one is enough. */
const maxAskedAtOnce = 8
/** For metrics, each agent asks ten others a second on average, however many there are. */
const perMemberMs = 100
const maxObservers = 64

export interface SightParts {
  readonly list: AgentMemberlist
  readonly lost: Lost
  readonly store: KeyValueStore
  readonly peers: Peers
  readonly dataDir?: string | undefined
  readonly isDataGone: () => boolean
  readonly http: () => string | undefined
  /** This member is probably cut off from all others, or is not any more. */
  readonly onCutOff?: (isCutOff: boolean) => void
}

interface Heard {
  readonly said: Said
  readonly clock: { readonly aheadMs: number; readonly errorMs: number }
}

interface Latest {
  readonly at: number
  readonly forgottenCount: number
  readonly view: Promise<ViewJson>
}

/** Who sees whom: what this agent sees, what the others say that they see, and what follows. */
export class Sight implements Disposable {
  private readonly parts: SightParts
  private readonly ownChanges: Changes
  private readonly strangers: Strangers
  private readonly namesakes: Namesakes
  private readonly tcpOnly: TcpOnly
  private readonly reach: Reach
  private readonly lateness = new Lateness()
  private readonly startedAt = new Date()
  private readonly runs = howThisRuns()
  /** What the others said of their processes, for when they cannot be asked. Bound: the members. */
  private readonly told = new Map<string, Pick<Said, 'http' | 'runs'>>()
  private readonly watch: NodeJS.Timeout
  private isCutOff = false
  private silentChecks = 0
  private latest: Latest | undefined

  constructor(parts: SightParts) {
    this.parts = parts
    // Joining is what brings a member back whose network was cut.
    this.reach = new Reach(async ({ name, host, port }) => {
      const address = addressText(host, port)
      const where = name.includes('/') ? address : `${name}/${address}`
      await parts.list.join([where], { timeoutMs: greetMs, retry: false })
      return true
    })
    this.ownChanges = new Changes(parts.list)
    this.strangers = new Strangers(parts.list)
    this.namesakes = new Namesakes(parts.list)
    this.tcpOnly = new TcpOnly(parts.list)
    parts.peers.answer(questions.sees, () => {
      void this.namesakes.look()
      return this.says()
    })
    parts.peers.answer(questions.changes, () => this.ownChanges.told())
    parts.list.on('event', (event) => {
      if (parts.list.members.length > maxObservers) return
      // Those who came before this agent know who is missing.
      if (event.type === 'joined' || event.type === 'fail') void this.view()
      // When it hangs it is too late to ask how it runs.
      if (event.type === 'join') void this.meet(event.member.name)
    })
    this.watch = setInterval(() => {
      if (this.isCutOff || this.silentChecks > 0 || parts.lost.hearsNobody) void this.check()
    }, watchMs)
    this.watch.unref()
  }

  [Symbol.dispose](): void {
    clearInterval(this.watch)
    this.reach[Symbol.dispose]()
    this.namesakes[Symbol.dispose]()
    this.lateness[Symbol.dispose]()
  }

  /** The same for all that ask within a second. */
  view(): Promise<ViewJson> {
    const now = performance.now()
    const { forgottenCount } = this.parts.lost
    const isSame = this.latest?.forgottenCount === forgottenCount
    if (this.latest !== undefined && isSame && now - this.latest.at < freshMs) {
      return this.latest.view
    }
    const view = this.picture().then((picture) => viewJson(picture, verdictsOf(picture)))
    this.latest = { at: now, forgottenCount, view }
    void view.then(({ verdicts }) => this.noteCutOff(verdicts))
    return view
  }

  /** For those who ask again and again, such as Prometheus: in a large cluster, not always new. */
  async verdicts(): Promise<ViewJson['verdicts']> {
    const freshMs = this.parts.list.members.length * perMemberMs
    const { latest } = this
    const isFresh = latest !== undefined && performance.now() - latest.at < freshMs
    return (await (isFresh ? latest.view : this.view())).verdicts
  }

  /** Somebody did not answer a probe, and nobody has since: is it one of them, or this one? */
  private async check(): Promise<void> {
    const isAnswered = await this.isAnybodyThere()
    // The loss of an only peer leaves a member ready, so a silence can begin only with two peers.
    const hasPeers = this.parts.peers.names.length > (this.silentChecks > 0 ? 0 : 1)
    const isSilent = !isAnswered && hasPeers && this.parts.lost.hearsNobody
    this.silentChecks = isSilent ? this.silentChecks + 1 : 0
    this.reportCutOff()
    if (this.isCutOff || !isAnswered) await this.view()
  }

  private async isAnybodyThere(): Promise<boolean> {
    const names = this.parts.peers.names
    const first = Math.floor(Math.random() * names.length)
    const some = [...names.slice(first), ...names.slice(0, first)].slice(0, maxAskedAtOnce)
    const answers = some.map(async (name) => {
      if ((await this.hear(name)) === undefined) throw new Error(`${name} does not answer.`)
    })
    return await Promise.any(answers).then(
      () => true,
      () => false,
    )
  }

  private noteCutOff(verdicts: ViewJson['verdicts']): void {
    const self = this.parts.list.local.name
    this.isCutOff = verdicts.some(({ code, members }) => code === 'cut-off' && members[0] === self)
    this.reportCutOff()
  }

  private reportCutOff(): void {
    this.parts.onCutOff?.(this.isCutOff || this.silentChecks >= maxSilentChecks)
  }

  /** What this agent answers when another one asks what it sees. */
  says(): Said {
    const { http, list, lost, store } = this.parts
    const now = Date.now()
    const others = list.members.filter(({ local }) => !local)
    const failed = lost.failed
    const { refusal } = store
    const { full } = store.stats()
    const doubted = list.allMembers.filter(({ state }) => state === 'suspect' || state === 'left')
    const heard = (name: string) => {
      const at = lost.heardAt(name)
      return at === undefined ? {} : { heardMs: Math.max(0, now - at) }
    }
    const known = new Set([...list.allMembers, ...failed].map(({ name }) => name))
    return {
      now,
      ...(http() !== undefined && { http: http() }),
      runs: this.runs,
      sees: [
        ...doubted.map(({ name, since, state, suspicion }) => ({
          name,
          state: state === 'left' ? state : ('suspect' as const),
          sinceMs: Math.max(0, now - since),
          ...(suspicion !== undefined && { by: suspicion.from.slice(0, 64) }),
          ...heard(name),
        })),
        ...failed.map(({ name, since = '', lastSeen }) => ({
          name,
          state: 'failed' as const,
          sinceMs: Math.max(0, now - Date.parse(since)),
          ...(lastSeen !== undefined && { heardMs: Math.max(0, now - Date.parse(lastSeen)) }),
        })),
      ].slice(0, 4_096),
      ...(known.size <= maxKnown && { knows: [...known] }),
      roundTrips:
        others.length < maxRoundTrips
          ? others.flatMap(({ name }) => {
              const roundTripMs = list.member(name)?.roundTripMs
              return roundTripMs === undefined ? [] : [[name, roundTripMs] as [string, number]]
            })
          : [],
      lost: failed.slice(-maxLostTold),
      flapping: this.ownChanges.flapping(),
      tcpOnly: this.tcpOnly.told(),
      ...(list.nameTakenBy !== undefined && {
        nameTakenBy: `${list.nameTakenBy.host}:${list.nameTakenBy.port}`,
      }),
      ...((refusal !== undefined || full) && {
        store: {
          isFull: refusal === undefined,
          text: refusal?.message ?? 'It holds as much as --kv-max-bytes allows.',
          path: this.parts.dataDir,
        },
      }),
      unreadable: store.unreadableMembers?.slice(0, 64),
      overloadMs: this.lateness.overloadMs,
      ...(this.parts.isDataGone() && { isDataGone: true }),
      namesakes: this.namesakes.told(),
      strangers: this.strangers.told(({ host, lastAt, ports }) => {
        // A stream comes from any port. Who joined from there since is taken for the stranger.
        const there = others.filter(
          (other) => other.host === host && (ports.includes(other.port) || other.since > lastAt),
        )
        return Math.max(0, ...there.map(({ name }) => lost.heardAt(name) ?? 0))
      }),
    }
  }

  async changes(): Promise<ChangesJson> {
    const { list, peers } = this.parts
    const own = { observer: list.local.name, told: this.ownChanges.told() }
    const asked = peers.names.slice(0, maxObservers - 1).map(async (observer) => {
      const answer = await peers.ask(observer, questions.changes, undefined, answerMs)
      const told = toldChangesSchema.safeParse(answer)
      return { observer, told: told.success ? told.data : [] }
    })
    const now = Date.now()
    const changes = [own, ...(await Promise.all(asked))].flatMap(({ observer, told }) =>
      told.map(({ ageMs, ...change }) => ({ at: now - ageMs, observer, ...change })),
    )
    return {
      startedAt: this.startedAt.toISOString(),
      changes: changes
        .sort((a, b) => a.at - b.at)
        .map(({ at, ...change }) => ({ time: new Date(at).toISOString(), ...change })),
    }
  }

  private async picture(): Promise<Picture> {
    const { list, lost, peers } = this.parts
    const self = list.local.name
    const names = peers.names
    const answers = await Promise.all(names.map((name) => this.hear(name)))
    const heard = new Map(
      names.flatMap((name, index) => {
        const answer = answers[index]
        return answer === undefined ? [] : [[name, answer] as const]
      }),
    )
    for (const [name, { said }] of heard) this.learn(name, said)
    const now = Date.now()
    const figures = figuresOf(list, lost, now)
    const known = new Set(figures.map(({ name }) => name))
    for (const name of this.told.keys()) if (!known.has(name)) this.told.delete(name)
    // Where nobody answers, it is not about the one that a probe missed: all of them are in doubt.
    const isSilence = names.length > 1 && heard.size === 0
    const unheard = figures.filter(
      ({ isUnheard, name }) =>
        !heard.has(name) && (isUnheard || (isSilence && names.includes(name))),
    )
    const [reach] = await Promise.all([this.reach.look(unheard), this.namesakes.look()])
    const said = this.says()
    const doubted = isSilence ? silentOnes(said, reach) : []
    const own: Heard = {
      said: { ...said, sees: [...said.sees, ...doubted] },
      clock: { aheadMs: 0, errorMs: 0 },
    }
    this.told.set(self, { http: own.said.http, runs: own.said.runs })
    const all = new Map([[self, own], ...heard])
    return {
      now,
      self,
      members: new Map(
        figures.map(({ name, isUnheard: _, ...figure }) => [
          name,
          { ...figure, ...this.told.get(name) },
        ]),
      ),
      said: new Map([...all].map(([name, { said }]) => [name, said])),
      reach,
      clocks: new Map([...all].map(([name, { clock }]) => [name, clock])),
    }
  }

  private async meet(name: string): Promise<void> {
    const heard = await this.hear(name)
    if (heard !== undefined) this.learn(name, heard.said)
  }

  private async hear(name: string): Promise<Heard | undefined> {
    const sentAt = Date.now()
    const answer = await this.parts.peers.ask(name, questions.sees, undefined, answerMs)
    const roundTripMs = Date.now() - sentAt
    const { data: said } = saidSchema.safeParse(answer)
    if (said === undefined) return undefined
    const aheadMs = said.now - sentAt - roundTripMs / 2
    return { said, clock: { aheadMs, errorMs: roundTripMs } }
  }

  /** Who is missing, and who saw it last: others may know what this agent does not. */
  private learn(name: string, { http, lost, runs, sees }: Said): void {
    this.told.set(name, { http, runs })
    const now = Date.now()
    for (const member of lost) {
      const seen = sees.find((each) => each.name === member.name && each.state === 'failed')
      if (seen === undefined) continue
      const { heardMs, sinceMs } = seen
      const sighting =
        heardMs === undefined ? undefined : { by: member.lastSeenBy ?? name, at: now - heardMs }
      this.parts.lost.adopt(member, now - sinceMs, sighting)
    }
  }
}

/** Members that this one does not doubt yet, though not even their machines answer. */
function silentOnes({ sees }: Said, reach: ReadonlyMap<string, Reachability>): Said['sees'] {
  const told = new Set(sees.map(({ name }) => name))
  return [...reach].flatMap(([name, result]) =>
    result === 'silent' && !told.has(name) ? [{ name, state: 'suspect', sinceMs: 0 }] : [],
  )
}
