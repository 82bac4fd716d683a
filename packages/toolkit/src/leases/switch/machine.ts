// The switch between the peers and a coordinator, as a process with the coordinator sees it. It does no
// I/O. The rule is invariant 7 of docs/internals/leases.md: any two processes that gossip connects have
// a store in common before both decide. A "voter" is a process that has no coordinator and relies on the
// vote alone, whether or not it is an acceptor. So this process asks the peers too, and voters wait until
// it is `registered`.

/**
 * `asksPeers`: a name has to be won and renewed at the peers as well as at the coordinator.
 * `reports`: what its member state says. While that is `switching`, all others ask the peers too.
 */
export const STATES = {
  /** It has seen no switch, and the coordinator's record is not marked as established. */
  fresh: { asksPeers: false, reports: 'coordinator' },
  /** A voter runs, and the peers do not know all leases of this process yet. */
  registering: { asksPeers: true, reports: 'switching' },
  /** They know them all. Only in this state does it gossip `harmless`, which lets voters decide. */
  registered: { asksPeers: true, reports: 'switching' },
  /** The last voter has left or failed, and its leases get the time to run out. */
  draining: { asksPeers: true, reports: 'switching' },
  /** The peers' claims are copied in every state. This one waits for the last of them. */
  copying: { asksPeers: true, reports: 'switching' },
  /** Its own part is done, but a switch goes on elsewhere, perhaps beyond a split. */
  following: { asksPeers: true, reports: 'coordinator' },
  /** The coordinator decides alone. */
  settled: { asksPeers: false, reports: 'coordinator' },
} as const

export type State = keyof typeof STATES

/** What the process observes at one moment. */
export interface Facts {
  /** Gossip or the member state shows a voter. */
  readonly hasVoter: boolean
  /** Each lease of this process lasts at the peers as long as its work relies on it. */
  readonly isRegistered: boolean
  /** Some member seems to have crashed, and may yet refute that. */
  readonly hasProvisionalFailure: boolean
  /** As an acceptor, it knows a live lease of a process that gossip has dropped. */
  readonly hasOrphanedLease: boolean
  readonly hasUncopiedClaims: boolean
  /** Another process reports `switching`. */
  readonly othersSwitch: boolean
  /** The coordinator's record says that no voter runs. */
  readonly isMarked: boolean
  /** The record lacks that mark, and this process reaches fewer processes than `minimum`. */
  readonly isCutOff: boolean
  /** This process has joined, and is not leaving. */
  readonly isReady: boolean
}

type Guard = (facts: Facts, timerRuns: boolean) => boolean
type Transition = readonly [from: State | 'any', when: Guard, to: State, timer?: 'starts']

const always: Guard = () => true

/** The first row that matches applies. Each comment says what would go wrong without its rows. */
export const TRANSITIONS: readonly Transition[] = [
  // A voter would win at the peers what this process holds at the coordinator.
  ['any', (facts) => facts.hasVoter && facts.isRegistered, 'registered'],
  ['any', (facts) => facts.hasVoter, 'registering'],
  // A voter that gossip has dropped may only be paused, and still hold a lease. And a new voter may
  // act on our `harmless` before gossip has withdrawn it.
  ['registering', always, 'draining', 'starts'],
  ['registered', always, 'draining', 'starts'],
  // A voter that only seems to have crashed would renew its leases beyond the timer.
  [
    'draining',
    (facts, timerRuns) => timerRuns && facts.hasProvisionalFailure,
    'draining',
    'starts',
  ],
  // The timer lasts one of our leases, but the voter may have had a longer `leaseMs`.
  ['draining', (facts, timerRuns) => timerRuns || facts.hasOrphanedLease, 'draining'],
  // The acceptors that saw that voter go may leave, and hand its lease over to this process.
  ['copying', (facts) => facts.hasOrphanedLease, 'draining'],
  ['following', (facts) => facts.hasOrphanedLease, 'draining'],
  // The coordinator would let a voter's claim be won again.
  ['any', (facts) => facts.hasUncopiedClaims, 'copying'],
  // The same, for a voter or a claim that only the other process knows.
  ['any', (facts) => facts.othersSwitch, 'following'],
  // The next row would take a new record for one whose mark was cleared, and cost leases for nothing.
  ['fresh', (facts) => !facts.isMarked, 'fresh'],
  // Voters beyond a split would share our leases. Only the record shows them. Below `minimum` the peers
  // renew nothing, so asking them ends those leases.
  ['any', (facts) => facts.isCutOff, 'following'],
  ['any', always, 'settled'],
]

export class SwitchMachine {
  state: State = 'fresh'
  /** The last moment in a state that asks the peers. */
  askedPeersAt = Number.NEGATIVE_INFINITY
  /** The coordinator has decided alone, so a voter that returns from a split has missed claims. */
  hasDecidedAlone = false
  private timerEndsAt = Number.NEGATIVE_INFINITY
  private readonly drainMs: number

  constructor(drainMs: number) {
    this.drainMs = drainMs
  }

  /** A switch begins as soon as the facts show it, but ends only with a `step`. */
  asksPeers(now: number, facts: Facts): boolean {
    return STATES[this.state].asksPeers || STATES[this.match(now, facts)[2]].asksPeers
  }

  /** Returns whether the wait for the last voter's leases has just ended. */
  step(now: number, facts: Facts): boolean {
    const [, , to, timer] = this.match(now, facts)
    const hasDrained = this.state === 'draining' && to !== 'draining' && !facts.hasVoter
    if (this.asksPeers(now, facts)) this.askedPeersAt = now
    if (timer === 'starts') this.timerEndsAt = now + this.drainMs
    if (!STATES[to].asksPeers) this.hasDecidedAlone ||= facts.isReady
    // Here the voters went on without us, so telling them of missed claims would stop theirs.
    else if (facts.isCutOff) this.hasDecidedAlone = false
    this.state = to
    return hasDrained
  }

  private match(now: number, facts: Facts): Transition {
    const applies = ([from, when]: Transition): boolean =>
      (from === 'any' || from === this.state) && when(facts, now < this.timerEndsAt)
    return TRANSITIONS[TRANSITIONS.findIndex(applies)]
  }
}
