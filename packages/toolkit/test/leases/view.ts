import { chooseVoters } from '../../src/leases/peers/machine/choose.ts'
import { NOTICE_MS } from '../../src/leases/peers/machine/liveness.ts'
import { Machine } from '../../src/leases/peers/machine/machine.ts'

export const split = (ids: string) => ids.split(' ').filter(Boolean)
/** The letter of an id names its host. A trailing + marks a later process at the same address. */
export const placeOf = (id: string) => ({ id, host: id[0], address: id.replace('+', '') })

/** The view of the first process, which at first reaches all that are given, oldest first. */
export class View {
  time = -50_000
  listed: string[]
  readonly statuses = {}
  readonly reports = {}
  readonly suspected = new Set()
  readonly joining = new Set()
  readonly leaving = new Set()
  readonly announced = {}
  readonly search = { addresses: [], isComplete: true, hasTimedOut: false }
  readonly sent = []
  readonly host
  readonly machine: Machine
  readonly epochs: Machine['epochs']
  readonly liveness: Machine['liveness']
  readonly electorate: Machine['electorate']

  constructor(ids: string, keepsMajority = true) {
    this.listed = split(ids)
    this.host = {
      self: this.listed[0],
      leaseMs: 6_000,
      keepsMajority,
      now: () => this.time,
      holderNow: () => this.time,
      wallNow: () => 0,
      minimum: () => 1,
      hasRoom: () => true,
      send: (_to, { type }) => this.sent.push(type),
      peers: () =>
        this.listed.map((id) => ({
          ...placeOf(id),
          isReady: !this.joining.has(id),
          isLeaving: this.leaving.has(id),
        })),
      statusOf: (id) => (this.listed.includes(id) ? (this.statuses[id] ?? 'up') : 'absent'),
      isSuspected: (id) => this.suspected.has(id),
      hasGivenUpJoining: () => this.search.hasTimedOut,
      unanswered: () => this.search,
      reportOf: (id) => ({
        leaseMs: 6_000,
        ended: [],
        silent: [],
        unanswered: [],
        ...this.reports[id],
      }),
      announceSide: (report) => (this.announced.report = report),
      announce: (history) => (this.announced.history = history),
    }
    this.machine = new Machine(this.host)
    this.epochs = this.machine.epochs
    this.liveness = this.machine.liveness
    this.electorate = this.machine.electorate
    // The given processes were met so long ago that they are no newcomers.
    this.time -= NOTICE_MS
    this.pass(NOTICE_MS)
  }

  get side() {
    return this.electorate.side
  }

  get mayRecover() {
    return this.electorate.mayRecover(this.epochs.current)
  }

  pass(durationMs: number) {
    for (const end = this.time + durationMs; ; this.time += 500) {
      this.liveness.observe(this.epochs.open)
      this.electorate.update()
      if (this.time >= end) return this
    }
  }

  epoch(acceptors: string, witness?: string, { hasBegun = true, hasPlaces = true } = {}) {
    const number = this.epochs.highest + 1
    const ids = split(acceptors)
    const epoch = { number, acceptors: ids, minimum: 1, lineage: 1 }
    if (hasPlaces)
      Object.assign(epoch, { places: ids.map(placeOf), witness: witness && placeOf(witness) })
    const current = hasBegun ? number : 0
    this.epochs.merge({ open: [epoch], current, established: current })
    return this.pass(0)
  }

  lose(ids: string) {
    this.listed = this.listed.filter((id) => !split(ids).includes(id))
    return this.pass(0)
  }

  meet(ids: string, report = {}) {
    this.listed.push(...split(ids))
    for (const id of split(ids)) this.reports[id] = report
    return this.pass(0)
  }

  set(id: string, status: string) {
    this.statuses[id] = status
    return this.pass(0)
  }

  choose() {
    const present = this.epochs.current?.acceptors ?? []
    const { acceptors, witness } = chooseVoters({ ...this, leaseLeftMs: () => 0 }, present)
    return { acceptors: acceptors.toSorted().join(' '), witness: witness?.id }
  }
}

export const pair = () => new View('a b').epoch('a b')
