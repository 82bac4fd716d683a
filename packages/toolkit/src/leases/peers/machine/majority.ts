import type { Host, Peer } from './host.ts'
import type { SideReport, Voter } from './messages.ts'

/**
 * Where this process stands in a possible network split.
 *
 * - `majority`: its side outnumbers the silent processes, and their leases have run out.
 * - `new-majority`: the side grants, but does not recover. Silent processes may still hold leases,
 *   or the others have yet to take this process back.
 * - `new-minority`: the side grants nothing, but still renews, in case the outage is short.
 * - `minority`: the side renews nothing either.
 */
export type Side = 'majority' | 'new-majority' | 'new-minority' | 'minority'

/** A minority goes on renewing leases for this long, so that a short outage costs no lease. */
const GRACE_MS = 5_000
/** How long a process needs at most to notice that a link which is in use has been cut. */
const NOTICE_MS = 3_000
/** How long we remember the end of a process. Gossip has removed the process by then. */
const ENDED_MS = 120_000
/** The number of forgotten processes that stay on record. The oldest record goes first. */
const MAX_FORGOTTEN = 100

interface Entry extends Voter {
  /** The process's latest report. It is kept while the process is silent. */
  readonly report: SideReport | undefined
  /** A blocked process cannot answer, so it counts for neither side while gossip vouches for it. */
  readonly contact: 'reached' | 'blocked' | 'silent'
  /** When `contact` last changed. */
  readonly since: number
  /** The process that named this one as silent, if we have never seen it ourselves. */
  readonly source?: string
}

/**
 * Keeps the smaller side of a network split from deciding (invariant 8 of
 * docs/internals/leases.md).
 *
 * A process is silent if it has joined, runs on another host, no link reaches it, and nothing shows
 * that it has ended. A side grants only while it outnumbers the silent processes. Only such a side
 * forgets them, so a minority stays one for any length of time. A forgotten process adds nothing to
 * any side until a majority has taken it back. Otherwise, processes that were cut off one after
 * another could regroup and outnumber the rest.
 */
export class Majority {
  side: Side = 'majority'
  /** The ids of the silent processes. */
  silent: readonly string[] = []
  private readonly host: Host
  /** The other processes that have joined and are not known to have ended, in order of arrival. */
  private readonly census = new Map<string, Entry>()
  /** When we learned of each recent end, and whether we have to tell the others. */
  private readonly ended = new Map<string, { readonly at: number; readonly isOwn: boolean }>()
  private readonly forgotten = new Set<string>()
  /** Since when the side has, or has not, outnumbered the silent processes without a break. */
  private since: number
  private doubt: 'none' | 'counting' | 'settled' = 'none'
  /** Another process's unanswered addresses, which stand in until we have tried them ourselves. */
  private inherited: readonly string[] = []
  private announced = ''

  constructor(host: Host) {
    this.host = host
    this.since = host.now()
  }

  get mayGrant(): boolean {
    return this.side === 'majority' || this.side === 'new-majority'
  }

  /** The ids of all other processes that count, or that are silent. The newest comes last. */
  get ids(): string[] {
    return [...this.census.keys()]
  }

  /**
   * The listed addresses that may hide a process. They count like silent processes from when a join
   * times out, here or at a process that we joined, until the side has outnumbered them.
   */
  get unanswered(): readonly string[] {
    if (this.doubt !== 'counting') return []
    const { addresses, isComplete } = this.host.unanswered()
    return isComplete || addresses.length > this.inherited.length ? addresses : this.inherited
  }

  /** Records the end of a process that the others may have missed, and tells them. */
  end(id: string): void {
    this.ended.set(id, { at: this.host.now(), isOwn: true })
  }

  /** Records a goodbye, of which gossip tells every process. */
  remove(id: string): void {
    this.census.delete(id)
  }

  /** A busy process seems silent during each step, and must be served as soon as it speaks. */
  heard(id: string): void {
    if (!this.mayGrant && this.silent.includes(id)) this.update()
  }

  /** Call this after a long stall, because the links have yet to show what changed during it. */
  restart(): void {
    if (this.mayGrant) this.since = this.host.now()
  }

  update(): void {
    const { host } = this
    if (!host.keepsMajority) return
    const peers = host.peers()
    const self = peers.find(({ id }) => id === host.self)
    if (self === undefined) return
    this.observe(peers)
    const witnesses = this.entries.filter(
      ({ id, contact }) => contact !== 'silent' && !this.forgotten.has(id),
    )
    const unreached = this.entries.filter(({ contact }) => contact === 'silent')
    for (const witness of witnesses) this.follow(witness, unreached, !self.isReady)
    if (this.doubt === 'none' && host.hasGivenUpJoining()) this.doubt = 'counting'
    const listed = new Set(peers.map(({ address }) => address))
    const silent = this.findSilent(peers, witnesses, self.host)
    this.judge(silent, witnesses)
    if (this.mayGrant && host.now() >= this.since + NOTICE_MS) {
      if (this.doubt === 'counting') this.doubt = 'settled'
      this.takeBack()
      if (!witnesses.some((each) => this.hasForgottenUs(each)))
        this.forget(silent.filter(({ address }) => !listed.has(address)))
    }
    this.announce(silent)
  }

  private get entries(): Entry[] {
    return [...this.census.values()]
  }

  /** Adds the processes that have joined, and notes which processes we reach. */
  private observe(peers: readonly Peer[]): void {
    const { host, census } = this
    const now = host.now()
    const addresses = new Set(this.entries.map(({ address }) => address))
    for (const { id, address, isReady, ...peer } of peers) {
      const known = census.get(id)
      // A process that vanishes while it joins is not silent, or a crash loop could stop the vote.
      if (id === host.self || (known === undefined && !isReady)) continue
      const contact = this.contactWith(id)
      // Until a link works, a process that gossip lists again has no instance in its id.
      if (known === undefined && contact === 'silent' && addresses.has(address)) continue
      const report = host.reportOf(id) ?? known?.report
      const since = known?.contact === contact ? known.since : now
      const leaseMs = report?.leaseMs ?? host.leaseMs
      census.set(id, { id, host: peer.host, address, leaseMs, report, contact, since })
    }
    for (const entry of this.entries) {
      if (entry.contact !== 'silent' && this.contactWith(entry.id) === 'silent')
        census.set(entry.id, { ...entry, contact: 'silent', since: now })
    }
  }

  private contactWith(id: string): Entry['contact'] {
    const status = this.host.statusOf(id)
    if (status === 'up') return 'reached'
    return status === 'stuck' && !this.host.isSuspected(id) ? 'blocked' : 'silent'
  }

  /**
   * Takes over another process's list of the silent, if we are new or it has forgotten us. A
   * newcomer must not take a minority for the whole cluster. And a process that returns must not
   * wait for processes that have left while it was cut off.
   */
  private follow(witness: Entry, unreached: readonly Entry[], isJoining: boolean): void {
    const { host, census, forgotten } = this
    const { id: source, report } = witness
    if (report === undefined) return
    const isReturning = this.hasForgottenUs(witness)
    const isNamed = (id: string): boolean => report.silent.some((each) => each.id === id)
    for (const { id, source: namedBy } of unreached) {
      const isStale = namedBy === source || (isReturning && host.statusOf(id) === 'absent')
      if (isStale && !isNamed(id)) census.delete(id)
    }
    if (!isJoining && !isReturning) return
    if (report.unanswered.length > 0 && this.doubt === 'none') {
      this.doubt = 'counting'
      this.inherited = report.unanswered
    }
    for (const id of report.forgotten) {
      const isNews = id !== host.self && host.statusOf(id) !== 'up'
      if (isNews && forgotten.size < MAX_FORGOTTEN) forgotten.add(id)
    }
    const addresses = new Set(this.entries.map(({ address }) => address))
    for (const { id, host: machine, address, leaseMs } of report.silent) {
      if (id === host.self || census.has(id) || addresses.has(address)) continue
      const voter = { id, host: machine, address, leaseMs }
      census.set(id, { ...voter, report: undefined, contact: 'silent', since: host.now(), source })
    }
  }

  private hasForgottenUs({ report }: Entry): boolean {
    return report?.forgotten.includes(this.host.self) === true
  }

  /** Returns the silent processes, and drops those that cannot be on the other side of a split. */
  private findSilent(
    peers: readonly Peer[],
    witnesses: readonly Entry[],
    ownHost: string,
  ): Entry[] {
    const { host, census, ended } = this
    const now = host.now()
    for (const [id, { at }] of ended) {
      // A tunnel that restarts looks like a crash, until the link works again.
      if (now >= at + (host.statusOf(id) === 'up' ? NOTICE_MS : ENDED_MS)) ended.delete(id)
    }
    const hasEnded = ({ id, address }: Entry): boolean =>
      ended.has(id) ||
      peers.some((each) => each.address === address && host.statusOf(each.id) === 'up')
    const silent: Entry[] = []
    for (const entry of census.values()) {
      if (entry.contact !== 'silent') continue
      if (!ended.has(entry.id) && witnesses.some(({ report }) => report?.ended.includes(entry.id)))
        ended.set(entry.id, { at: now, isOwn: false })
      if (entry.host === ownHost || hasEnded(entry)) census.delete(entry.id)
      else silent.push(entry)
    }
    return silent
  }

  private judge(silent: readonly Entry[], witnesses: readonly Entry[]): void {
    const { host, forgotten } = this
    const now = host.now()
    // A silent process's last report still counts: it may go on without those that it forgot.
    const reports = this.entries.flatMap(({ id, report }) => (!forgotten.has(id) && report) || [])
    const counts = (id: string): boolean =>
      !forgotten.has(id) && !reports.some((each) => each.forgotten.includes(id))
    const others = Math.max(silent.length, this.unanswered.length)
    const reached = witnesses.filter(({ contact }) => contact === 'reached').map(({ id }) => id)
    this.silent = silent.map(({ id }) => id)
    const outnumbers = others === 0 || [host.self, ...reached].filter(counts).length > others
    if (outnumbers !== this.mayGrant) this.since = now
    if (outnumbers) {
      const isReturning = witnesses.some((each) => this.hasForgottenUs(each))
      const haveStopped = silent.every((each) => now >= stopsAt(each))
      this.side = haveStopped && !isReturning ? 'majority' : 'new-majority'
    } else this.side = now < this.since + GRACE_MS ? 'new-minority' : 'minority'
  }

  /** Counts forgotten processes again, once we are sure that they have come back to a majority. */
  private takeBack(): void {
    const before = this.host.now() - NOTICE_MS
    for (const { id, contact, since } of this.census.values()) {
      if (contact === 'reached' && since <= before) this.forgotten.delete(id)
    }
  }

  /**
   * Forgets in two steps. Our side first hears that the process no longer counts, and only later do
   * we stop counting it as silent. A process that is cut off in between may join the forgotten
   * ones, and then either has the news, or is silent here too.
   */
  private forget(unlisted: readonly Entry[]): void {
    const { census, forgotten } = this
    const now = this.host.now()
    for (const entry of unlisted) {
      if (now < stopsAt(entry) - NOTICE_MS) continue
      if (!forgotten.has(entry.id)) {
        forgotten.add(entry.id)
        this.since = now
      } else if (now >= Math.max(stopsAt(entry), this.since + NOTICE_MS)) census.delete(entry.id)
    }
    for (const id of forgotten) if (forgotten.size > MAX_FORGOTTEN) forgotten.delete(id)
  }

  /** Each announcement also uses every link, so that a cut shows on the idle ones too. */
  private announce(silent: readonly Entry[]): void {
    const report: SideReport = {
      leaseMs: this.host.leaseMs,
      silent: silent.map(({ id, host, address, leaseMs }) => ({ id, host, address, leaseMs })),
      forgotten: [...this.forgotten],
      ended: [...this.ended].flatMap(([id, { isOwn }]) => (isOwn ? id : [])),
      unanswered: this.unanswered,
    }
    const text = JSON.stringify(report)
    if (text !== this.announced) this.host.announceSide(report)
    this.announced = text
  }
}

/** When a silent process has noticed that it is in a minority, and its leases have run out. */
function stopsAt({ since, leaseMs }: Entry): number {
  return since + NOTICE_MS + GRACE_MS + leaseMs
}
