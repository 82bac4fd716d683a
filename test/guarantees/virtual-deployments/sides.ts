import { type Fleet, isAlive, isReady, type Replica } from './fleet.ts'
import { hostCount, lead, MOST_ACCEPTORS, PATIENCE_MS, type Roll } from './prices.ts'

/** A process needs up to this long to notice a cut, or the loss of a host. */
const NOTICE_MS = 3_500
/** A process that has become ready has its links and watches after this time. */
const MEET_MS = 1_000
/** After a cut or a stall, two processes have exchanged what they know within this time. */
const REUNITE_MS = 10_000
/** A side that goes on has new acceptors within this time, if it has as many hosts as before. */
const REPLACE_MS = 5_000
/** Otherwise it may wait for gossip's verdict, and for the default leases of the silent. */
const DROP_MS = 20_000

/** Why the manual lets a process grant nothing. Only `lastResortAwaited` ends by itself. */
export type Price = 'countLost' | 'lastResortAwaited' | 'strangersOutnumbered'

/** New hosts let a side go on, although live processes were out of its reach. */
export interface TakeOver {
  readonly at: number
  readonly side: readonly Replica[]
}

interface List extends Roll {
  readonly members: readonly Replica[]
  readonly dropped: readonly Replica[]
  /** Whether the cluster has ever had a third host. */
  readonly hasWitness: boolean
}

interface Contact {
  /** When the network last joined the two. */
  reachedAt: number
  /** From when each has certainly been told what the other knows. */
  steadyAt: number
  /** From when each would certainly see the other's crash. A stall does not end a watch. */
  watchedAt: number
}

/** What one process can have learned over the network. */
class Knowledge {
  readonly contacts = new Map<Replica, Contact>()
  /** The lists on which its epoch may rest, and when each has certainly been replaced. */
  readonly lists = new Map<List, number>()
  /** The processes of whose end it may have heard. */
  readonly rumours = new Set<Replica>()
  /** The processes whose end it must know, and the lists that it must know to be replaced. */
  readonly facts = new Set<Replica | List>()
  hasMetCluster = false
}

/**
 * Applies `prices.ts` to what was done to the hosts and the network. It never looks into the vote, so
 * it cannot know when the acceptors have changed. It keeps every list of processes that may be in
 * force: a side must go on if it wins by all of them, and may go on if it wins by any.
 */
export class Sides {
  readonly takeOvers: TakeOver[] = []
  private readonly fleet: Fleet
  private readonly known = new Map<Replica, Knowledge>()
  private readonly joined = new Set<Replica>()
  /** These closed their connections when they ended, so nobody took them for alive afterwards. */
  private readonly closed = new Set<Replica>()

  constructor(fleet: Fleet) {
    this.fleet = fleet
    // A new process can meet the others, and be cut off from them, between two regular ticks.
    fleet.on('started', () => this.tick())
    fleet.on('ended', (replicas) => {
      for (const each of replicas) this.noteEnd(each)
    })
  }

  tick(): void {
    const voters = this.fleet.alive.filter(({ keepsMajority }) => keepsMajority)
    for (const each of voters) if (!this.joined.has(each) && isReady(each)) this.joined.add(each)
    for (const one of voters) for (const other of voters) this.exchange(one, other)
    for (const each of voters) this.follow(each)
  }

  /** Says why the process may be granting nothing now, although there is no fault. */
  priceAt(replica: Replica): Price | undefined {
    if (!replica.keepsMajority) return undefined
    const side = this.sideOf(replica)
    const { lists, facts, hasMetCluster } = this.of(replica)
    if (!hasMetCluster && this.isOutnumbered(side, facts)) return 'strangersOutnumbered'
    const prices = [...lists.keys()].map((list): Price | undefined => {
      const silent = this.silent(list.members, side, facts)
      const margin = lead(list, side, silent)
      if (margin > 0) return undefined
      if (!this.hasNewHosts(list, side, silent, 'certainly')) return 'countLost'
      const oldestAt = Math.min(...side.map(({ startedAt }) => startedAt))
      const since = Math.max(this.reachedAt(side, silent), oldestAt)
      return margin < 0 && this.fleet.now < since + PATIENCE_MS ? 'lastResortAwaited' : undefined
    })
    return prices.includes('countLost') ? 'countLost' : prices.find(Boolean)
  }

  awaitLastResort(replicas: readonly Replica[]): boolean {
    return replicas.some((each) => this.priceAt(each) === 'lastResortAwaited')
  }

  /** Records that an operator has told every process to forget whatever it waits for. */
  forget(): void {
    const { alive } = this.fleet
    for (const each of alive) {
      this.of(each).lists.clear()
      this.of(each).hasMetCluster = true
      this.add(each, alive)
    }
  }

  private of(replica: Replica): Knowledge {
    const knowledge = this.known.get(replica) ?? new Knowledge()
    this.known.set(replica, knowledge)
    return knowledge
  }

  private reaches(one: Replica, other: Replica): boolean {
    const { fleet } = this
    const isWalled = ({ process }: Replica): boolean => process.machine.filteredPorts.size > 0
    if (one === other) return true
    return ![one, other].some(isWalled) && !fleet.isCut(one, other) && !fleet.isCut(other, one)
  }

  private sideOf(replica: Replica): Replica[] {
    return this.fleet.alive.filter((each) => this.reaches(replica, each))
  }

  private isStalled({ stall }: Replica): boolean {
    return stall.until > this.fleet.now
  }

  private noteEnd(ended: Replica): void {
    if (!ended.process.machine.hasPower) return
    this.closed.add(ended)
    for (const each of this.sideOf(ended)) {
      const { contacts, rumours, facts } = this.of(each)
      rumours.add(ended)
      if (this.fleet.now >= (contacts.get(ended)?.watchedAt ?? Infinity)) facts.add(ended)
    }
  }

  private exchange(one: Replica, other: Replica): void {
    const { now, troubles } = this.fleet
    const [ours, theirs] = [this.of(one), this.of(other)]
    const contact = ours.contacts.get(other) ?? {
      reachedAt: -Infinity,
      steadyAt: now + MEET_MS,
      watchedAt: now + MEET_MS,
    }
    ours.contacts.set(other, contact)
    const isReached = this.reaches(one, other)
    const isStalled = this.isStalled(one) || this.isStalled(other)
    if (!isReached || (isStalled && troubles.some(({ kind }) => kind === 'suspend'))) {
      contact.watchedAt = now + REUNITE_MS
    } else if (!this.joined.has(one) || !this.joined.has(other)) {
      contact.watchedAt = Math.max(contact.watchedAt, now + MEET_MS)
    }
    contact.steadyAt = Math.max(contact.steadyAt, isStalled ? now + REUNITE_MS : contact.watchedAt)
    if (!isReached) return
    contact.reachedAt = now
    for (const each of theirs.rumours) ours.rumours.add(each)
    for (const list of theirs.lists.keys()) {
      if (!ours.lists.has(list) && !ours.facts.has(list)) ours.lists.set(list, Infinity)
    }
    if (now < contact.steadyAt) return
    for (const each of theirs.facts) ours.facts.add(each)
    ours.hasMetCluster ||= theirs.hasMetCluster
  }

  /** Drops the lists that the side has had time to replace, and adds those that it may begin. */
  private follow(replica: Replica): void {
    const { now, extraLeaseMs, plan } = this.fleet
    const knowledge = this.of(replica)
    const { lists, facts, rumours, contacts } = knowledge
    const side = this.sideOf(replica)
    // The close of a connection may arrive when a cut has healed.
    for (const each of this.closed) {
      if (each.process.machine.hasPower && this.reaches(replica, each)) rumours.add(each)
    }
    const isSteady = side.every((each) => now >= (contacts.get(each)?.steadyAt ?? Infinity))
    const mustGoOn = isSteady && this.priceAt(replica) === undefined
    knowledge.hasMetCluster ||= mustGoOn
    for (const [list, replacedAt] of lists) {
      const missing = list.members.filter((each) => !side.includes(each))
      const isQuick = hostCount(side) >= hostCount(list.members) && lead(list, side, missing) > 0
      const takesMs = (isQuick ? REPLACE_MS : DROP_MS + extraLeaseMs) + 10 * plan.roundTripMs
      const isWon = mustGoOn && lead(list, side, this.silent(list.members, side, facts)) > 0
      const dueAt = now + (isWon ? takesMs : 2 * DROP_MS + extraLeaseMs)
      lists.set(list, mustGoOn ? Math.min(replacedAt, dueAt) : Infinity)
      if (mustGoOn && now >= replacedAt) facts.add(list)
      if (facts.has(list)) lists.delete(list)
    }
    if (!this.mayGoOn(replica, side)) return
    const unnoticed = [...contacts]
      .filter(([each, { reachedAt }]) => now < reachedAt + NOTICE_MS && !this.closed.has(each))
      .map(([each]) => each)
    const awake = side.filter((each) => !this.isStalled(each))
    for (const members of [side, unnoticed, awake]) this.add(replica, members)
  }

  private add(replica: Replica, members: readonly Replica[]): void {
    if (!members.includes(replica)) return
    const { lists } = this.of(replica)
    const earlier = [...lists.keys()]
    const isSame = (list: List): boolean =>
      list.members.length === members.length && list.members.every((each) => members.includes(each))
    const same = earlier.filter(isSame)
    for (const list of same.length > 0 ? same : [successor(earlier, members)])
      lists.set(list, Infinity)
  }

  private mayGoOn(replica: Replica, side: readonly Replica[]): boolean {
    const { now, alive } = this.fleet
    const { lists, rumours } = this.of(replica)
    const areStrangers = side.every((each) => !this.of(each).hasMetCluster)
    let isTakeOver = areStrangers && hostCount(side) > this.unanswered(side).length
    let mayWin = alive.some((each) => each.process.machine.rejects !== undefined)
    for (const list of lists.keys()) {
      const silent = this.silent(list.members, side, rumours)
      const theirLead = silent.length === 0 ? -Infinity : lead(list, silent, side)
      const mayBeWitness = list.hasWitness && theirLead === 0
      mayWin ||= theirLead < 0 || mayBeWitness
      const isDue = theirLead < 1 || now >= this.reachedAt(side, silent) + PATIENCE_MS - NOTICE_MS
      const mayLose = lead(list, side, silent) <= 0
      isTakeOver ||= mayLose && isDue && this.hasNewHosts(list, side, silent, 'possibly')
    }
    if (isTakeOver && side.length < alive.length) this.takeOvers.push({ at: now, side })
    return mayWin || isTakeOver
  }

  /** The last resort, apart from its wait. */
  private hasNewHosts(
    list: List,
    side: readonly Replica[],
    silent: readonly Replica[],
    how: 'certainly' | 'possibly',
  ): boolean {
    const { members, hasWitness } = list
    const others = members.filter((each) => !silent.includes(each))
    // While most acceptors are silent, a restart on the host of another acceptor brings no new host.
    // Among more hosts than seats, the model cannot tell whether that host had an acceptor.
    const excludesRestarts =
      how === 'certainly'
        ? lead(list, others, silent) < 0
        : lead(list, silent, others) >= 1 && hostCount(members) <= MOST_ACCEPTORS
    const isRestart = ({ host }: Replica): boolean =>
      others.some((each) => each.host === host) && silent.every((each) => each.host !== host)
    // A process that reached the silent only just after its start may not have met them.
    const meetMs = how === 'certainly' ? 0 : REUNITE_MS
    const isNew = (one: Replica): boolean =>
      members.every((each) => each.host !== one.host || !side.includes(each)) &&
      !(excludesRestarts && isRestart(one)) &&
      (!hasWitness || this.reachedAt([one], silent) < one.startedAt + meetMs)
    return side.some(isNew) && hostCount(side) > hostCount(silent)
  }

  private silent(
    members: readonly Replica[],
    side: readonly Replica[],
    ends: ReadonlySet<unknown>,
  ): Replica[] {
    return members.filter(
      (one) =>
        !side.includes(one) &&
        !ends.has(one) &&
        side.some(({ host }) => host !== one.host) &&
        (isAlive(one) || side.every((each) => addressOf(each) !== addressOf(one))),
    )
  }

  private reachedAt(side: readonly Replica[], silent: readonly Replica[]): number {
    const times = side.flatMap((one) =>
      silent.map((other) => this.of(one).contacts.get(other)?.reachedAt ?? -Infinity),
    )
    return Math.max(...times)
  }

  /** The rule for processes without an epoch. */
  private isOutnumbered(side: readonly Replica[], ends: ReadonlySet<unknown>): boolean {
    const met = this.fleet.replicas.filter((each) => this.reachedAt(side, [each]) > -Infinity)
    const silent = this.silent(met, side, ends).map(({ host }) => host)
    return hostCount(side) <= new Set([...this.unanswered(side), ...silent]).size
  }

  /** The hosts in DNS that neither answer nor refuse. */
  private unanswered(side: readonly Replica[]): string[] {
    const { replicas, world } = this.fleet
    const listed = [...world.dns.records.values()].flatMap((hosts) => [...hosts])
    const answers = (each: Replica | undefined): boolean =>
      each?.process.machine.hasPower === true && this.reaches(side[0], each)
    return listed.filter((host) => !answers(replicas.findLast((each) => each.host === host)))
  }
}

function addressOf({ host, process }: Replica): string {
  return `${host}:${process.runtime.transport?.local.port}`
}

function successor(earlier: readonly List[], members: readonly Replica[]): List {
  const former = new Set(earlier.flatMap((list) => [...list.members, ...list.dropped]))
  const hosts = hostCount(members)
  return {
    members,
    dropped: hosts === 2 ? [...former].filter((each) => !members.includes(each)) : [],
    hasWitness: hosts > 2 || earlier.some(({ hasWitness }) => hasWitness),
  }
}
