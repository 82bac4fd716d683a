// The state machine for switching between the peers' vote and a coordinator, as run by a process
// that has the coordinator configured. It does no I/O.
//
// It upholds invariant 7 of docs/internals/leases.md: two processes that gossip connects must have
// a store in common before both may win claims or leases. A "voter" is a process that has no
// coordinator configured and relies on the vote alone, whether or not it is an acceptor. While a
// voter runs, this process asks the peers as well as the coordinator, and the voter waits until
// this process has registered its leases with the peers. The "mark" is the flag `isEstablished` in
// the coordinator's record, which says that no voter runs.

/**
 * The states of a process that has a coordinator configured, as a deploy moves the cluster between
 * the peers' vote and that coordinator. With `asksPeers`, a name must be won and renewed at the
 * peers as well as at the coordinator. `reports` is the value that the process announces in its
 * member state. Every process that sees another one report `switching` asks the peers too.
 */
export const STATES = {
  /**
   * The initial state. This process uses only the coordinator. It has not yet seen the
   * coordinator's record confirm that all other processes use the coordinator too.
   */
  fresh: { asksPeers: false, reports: 'coordinator' },
  /**
   * A process with no coordinator configured runs, and the peers do not know all of this process's
   * leases yet.
   */
  registering: { asksPeers: true, reports: 'switching' },
  /**
   * This process holds all of its leases at the peers too, so processes with no coordinator
   * configured need not wait for those leases. It announces this (`StoreUse.harmless`) only in this
   * state.
   */
  registered: { asksPeers: true, reports: 'switching' },
  /**
   * The last process with no coordinator configured has left or failed, and its leases are given
   * time to expire.
   */
  draining: { asksPeers: true, reports: 'switching' },
  /**
   * Some of the peers' claims have yet to be copied to the coordinator. Copying runs in every
   * state, and this state waits for it to finish.
   */
  copying: { asksPeers: true, reports: 'switching' },
  /**
   * This process no longer needs the peers' vote itself, but keeps using it because other processes
   * still may, perhaps on the other side of a network split.
   */
  following: { asksPeers: true, reports: 'coordinator' },
  /** Only the coordinator is asked for claims and leases, and the peers' vote is not used. */
  settled: { asksPeers: false, reports: 'coordinator' },
} as const

export type State = keyof typeof STATES

/** The inputs of the state machine: this process's observations at one moment. */
export interface Facts {
  /** Gossip or the member state shows a process with no coordinator configured. */
  readonly hasVoter: boolean
  /**
   * Every lease that this process holds at the coordinator is also held at the peers, for at least
   * as long as the work relies on it.
   */
  readonly isRegistered: boolean
  /** Some member seems to have crashed, but may still refute that. */
  readonly hasProvisionalFailure: boolean
  /**
   * This process votes on leases, and stores an unexpired lease of a process that gossip no longer
   * lists.
   */
  readonly hasOrphanedLease: boolean
  readonly hasUncopiedClaims: boolean
  /**
   * Another process still uses the peers' vote: it has no coordinator configured, or reports
   * `switching`.
   */
  readonly othersSwitch: boolean
  /** The coordinator's record says that every process uses the coordinator. */
  readonly isMarked: boolean
  /**
   * Processes with no coordinator configured may be running on the other side of a network split.
   * This is assumed if we are a minority, or below `minimum`, while `isEstablished` is false in
   * the coordinator's record.
   */
  readonly isCutOff: boolean
  /** This process has joined, and is not leaving. */
  readonly isReady: boolean
}

type Guard = (facts: Facts, timerRuns: boolean) => boolean
type Transition = readonly [from: State | 'any', when: Guard, to: State, timer?: 'starts']

const always: Guard = () => true

/**
 * The transitions between the `STATES`. The first row that matches applies. To "ask the peers"
 * means to win each claim and lease by their vote as well as at the coordinator.
 */
const TRANSITIONS: readonly Transition[] = [
  // Ask the peers while a process with no coordinator configured (a voter) runs. Otherwise it could
  // win a name at the peers that this process holds at the coordinator.
  ['any', (facts) => facts.hasVoter && facts.isRegistered, 'registered'],
  ['any', (facts) => facts.hasVoter, 'registering'],
  // Keep asking the peers for a while after the last process with no coordinator configured has
  // gone. It may only be paused, and still hold a lease.
  //
  // Also, we may have gossiped that the peers know all our leases (`harmless`). Withdrawing that
  // takes time, and meanwhile a new process with no coordinator configured may rely on it.
  ['registering', always, 'draining', 'starts'],
  ['registered', always, 'draining', 'starts'],
  // Restart the timer while some member's failure is unconfirmed. That member may still be running,
  // and have no coordinator configured. It would keep renewing its leases at the peers, so they
  // would outlast the timer.
  [
    'draining',
    (facts, timerRuns) => timerRuns && facts.hasProvisionalFailure,
    'draining',
    'starts',
  ],
  // Wait for the leases of departed processes to expire. The timer covers leases that are as long
  // as our own. A departed process may have had a longer `leaseMs`, so also wait while we know that
  // one of its leases is still valid.
  ['draining', (facts, timerRuns) => timerRuns || facts.hasOrphanedLease, 'draining'],
  // Go back to waiting if this process learns late that a departed process still has a lease. That
  // happens when the acceptors that stored the lease leave, and hand their records over to this
  // process.
  ['copying', (facts) => facts.hasOrphanedLease, 'draining'],
  ['following', (facts) => facts.hasOrphanedLease, 'draining'],
  // Keep asking the peers until the claims won by their vote have been copied to the coordinator.
  // Otherwise the coordinator would let those claims be won again.
  ['any', (facts) => facts.hasUncopiedClaims, 'copying'],
  // Keep asking the peers while another process is switching, because it may know more than we do.
  // It may have seen a process with no coordinator configured, or a claim that still has to be
  // copied.
  ['any', (facts) => facts.othersSwitch, 'following'],
  // Stay `fresh` until we have seen `isEstablished` set in the coordinator's record. The next row
  // treats a cleared flag as a sign that processes with no coordinator configured have appeared,
  // and can end our leases. But the flag is also false in a new record, where it means no such
  // thing.
  ['fresh', (facts) => !facts.isMarked, 'fresh'],
  // During a network split, processes with no coordinator configured may start on the other side
  // and take the leases that we hold. We cannot see them. But a process on their side that has the
  // coordinator configured clears `isEstablished` in the coordinator's record. While cut off, we
  // read that record every second.
  //
  // If the flag is cleared, require the peers' vote too. Our side is a minority, or below
  // `minimum`, so the vote renews nothing and our leases end.
  ['any', (facts) => facts.isCutOff, 'following'],
  ['any', always, 'settled'],
]

export class SwitchMachine {
  state: State = 'fresh'
  /** The last time at which this process needed the peers' vote as well as the coordinator. */
  askedPeersAt = Number.NEGATIVE_INFINITY
  /**
   * True if this process has relied on the coordinator alone since it joined. A process with no
   * coordinator configured may then have missed claims during a network split. The flag is reset
   * when this process is itself cut off (`isCutOff`).
   */
  hasDecidedAlone = false
  private timerEndsAt = Number.NEGATIVE_INFINITY
  private readonly drainMs: number

  constructor(drainMs: number) {
    this.drainMs = drainMs
  }

  /**
   * Whether claims and leases must be won by the peers' vote as well as at the coordinator. This is
   * true if either the current state or the next one requires it. So it becomes true as soon as the
   * facts call for it, but only becomes false after a `step`.
   */
  asksPeers(now: number, facts: Facts): boolean {
    return STATES[this.state].asksPeers || STATES[this.match(now, facts)[2]].asksPeers
  }

  /**
   * Applies one transition. Returns true if `draining` has just finished: the processes with no
   * coordinator configured are gone, and their leases have had time to expire.
   */
  step(now: number, facts: Facts): boolean {
    const [, , to, timer] = this.match(now, facts)
    const hasDrained = this.state === 'draining' && to !== 'draining' && !facts.hasVoter
    if (this.asksPeers(now, facts)) this.askedPeersAt = now
    if (timer === 'starts') this.timerEndsAt = now + this.drainMs
    if (!STATES[to].asksPeers) this.hasDecidedAlone ||= facts.isReady
    // We are the side that a network split has cut off, and we now need the peers' vote. Processes
    // with no coordinator configured may keep winning claims on the other side. Reset the flag, or
    // we would tell them after the split that they have missed claims. They would then stop
    // claiming for no reason.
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
