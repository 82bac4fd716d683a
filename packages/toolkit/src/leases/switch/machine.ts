// The state machine for switching between the peers' vote and a coordinator, as run by a process
// that has the coordinator. It does no I/O.
//
// It upholds invariant 7 of docs/internals/leases.md: any two processes that gossip connects have a
// store in common before both decide. A "voter" is a process that has no coordinator and relies on
// the vote alone, whether or not it is an acceptor. While a voter runs, this process asks the peers
// as well as the coordinator, and the voter waits until this process has registered its leases with
// the peers. The "mark" is the flag `isEstablished` in the coordinator's record, which says that no
// voter runs.

/**
 * The states of the switch. With `asksPeers`, a name must be won and renewed at the peers as well
 * as at the coordinator. `reports` is the value that the process announces in its member state.
 * While any process reports `switching`, all others ask the peers too.
 */
export const STATES = {
  /** This process has seen no switch, and the coordinator's record is not marked as established. */
  fresh: { asksPeers: false, reports: 'coordinator' },
  /**
   * A process without the coordinator runs, and the peers do not know all of this process's leases
   * yet.
   */
  registering: { asksPeers: true, reports: 'switching' },
  /**
   * The peers know all of this process's leases. Only in this state does it gossip `harmless`,
   * which lets processes without the coordinator win claims and leases.
   */
  registered: { asksPeers: true, reports: 'switching' },
  /**
   * The last process without the coordinator has left or failed, and its leases are given time to
   * expire.
   */
  draining: { asksPeers: true, reports: 'switching' },
  /**
   * Some of the peers' claims have yet to be copied to the coordinator. Copying runs in every
   * state, and this state waits for it to finish.
   */
  copying: { asksPeers: true, reports: 'switching' },
  /**
   * This process has finished switching, but other processes have not, perhaps on the other side of
   * a network split.
   */
  following: { asksPeers: true, reports: 'coordinator' },
  /** Only the coordinator is asked for claims and leases, and the peers' vote is not used. */
  settled: { asksPeers: false, reports: 'coordinator' },
} as const

export type State = keyof typeof STATES

/** The inputs of the state machine: this process's observations at one moment. */
export interface Facts {
  /** Gossip or the member state shows a process without the coordinator. */
  readonly hasVoter: boolean
  /** Each lease of this process lasts at the peers as long as its work relies on it. */
  readonly isRegistered: boolean
  /** Some member seems to have crashed, but may still refute that. */
  readonly hasProvisionalFailure: boolean
  /**
   * This process is an acceptor, and knows an unexpired lease of a process that gossip no longer
   * lists.
   */
  readonly hasOrphanedLease: boolean
  readonly hasUncopiedClaims: boolean
  /** Another process reports `switching`. */
  readonly othersSwitch: boolean
  /** The coordinator's record says that every process uses the coordinator. */
  readonly isMarked: boolean
  /**
   * The coordinator's record is not marked as established, and this process reaches fewer processes
   * than `minimum`.
   */
  readonly isCutOff: boolean
  /** This process has joined, and is not leaving. */
  readonly isReady: boolean
}

type Guard = (facts: Facts, timerRuns: boolean) => boolean
type Transition = readonly [from: State | 'any', when: Guard, to: State, timer?: 'starts']

const always: Guard = () => true

/**
 * The transitions of the switch. The first row that matches applies, and each comment says why its
 * rows are needed.
 */
export const TRANSITIONS: readonly Transition[] = [
  // Ask the peers while a process without the coordinator (a voter) runs. Otherwise it could win a
  // name at the peers that this process holds at the coordinator.
  ['any', (facts) => facts.hasVoter && facts.isRegistered, 'registered'],
  ['any', (facts) => facts.hasVoter, 'registering'],
  // Keep asking the peers after the last process without the coordinator has gone. That process may
  // only be paused, and still hold a lease. Also, we have gossiped that the peers know all our
  // leases (`harmless`), and a new process without the coordinator may rely on that before the
  // withdrawal reaches it.
  ['registering', always, 'draining', 'starts'],
  ['registered', always, 'draining', 'starts'],
  // Restart the timer while a failure is unconfirmed. A process that only seems to have crashed
  // would keep renewing its leases at the peers after the timer ends.
  [
    'draining',
    (facts, timerRuns) => timerRuns && facts.hasProvisionalFailure,
    'draining',
    'starts',
  ],
  // Also wait for known leases of departed processes. The timer lasts one of our leases, but such a
  // process may have had a longer `leaseMs`.
  ['draining', (facts, timerRuns) => timerRuns || facts.hasOrphanedLease, 'draining'],
  // This process may learn of a departed process's lease late, when the acceptors that knew the
  // lease leave and hand it over.
  ['copying', (facts) => facts.hasOrphanedLease, 'draining'],
  ['following', (facts) => facts.hasOrphanedLease, 'draining'],
  // Keep asking the peers until their claims are copied, or the coordinator would let those claims
  // be won again.
  ['any', (facts) => facts.hasUncopiedClaims, 'copying'],
  // Ask the peers while another process is switching, because it may know a process without the
  // coordinator, or a claim, that we do not.
  ['any', (facts) => facts.othersSwitch, 'following'],
  // `isEstablished` is false in a new record too. Without this row, the next row would assume that
  // another process had cleared the flag, and would end leases needlessly.
  ['fresh', (facts) => !facts.isMarked, 'fresh'],
  // Processes without the coordinator on the other side of a network split could get our leases.
  // The only sign of them is that `isEstablished` has been cleared in the coordinator's record,
  // which a process on the smaller side reads every second. Below `minimum` the peers renew
  // nothing, so asking them ends our leases.
  ['any', (facts) => facts.isCutOff, 'following'],
  ['any', always, 'settled'],
]

export class SwitchMachine {
  state: State = 'fresh'
  /** The last time at which this process was in a state that asks the peers. */
  askedPeersAt = Number.NEGATIVE_INFINITY
  /**
   * True if this process has relied on the coordinator alone, without the peers' vote. A process
   * without the coordinator that returns from a network split may then have missed claims.
   */
  hasDecidedAlone = false
  private timerEndsAt = Number.NEGATIVE_INFINITY
  private readonly drainMs: number

  constructor(drainMs: number) {
    this.drainMs = drainMs
  }

  /**
   * Whether claims and leases must be won by the peers' vote as well as at the coordinator. This
   * becomes true as soon as the facts show a switch, but only a `step` makes it false again.
   */
  asksPeers(now: number, facts: Facts): boolean {
    return STATES[this.state].asksPeers || STATES[this.match(now, facts)[2]].asksPeers
  }

  /**
   * Applies one transition. Returns true if the wait for the leases of the last process without the
   * coordinator has just ended.
   */
  step(now: number, facts: Facts): boolean {
    const [, , to, timer] = this.match(now, facts)
    const hasDrained = this.state === 'draining' && to !== 'draining' && !facts.hasVoter
    if (this.asksPeers(now, facts)) this.askedPeersAt = now
    if (timer === 'starts') this.timerEndsAt = now + this.drainMs
    if (!STATES[to].asksPeers) this.hasDecidedAlone ||= facts.isReady
    // This process was the one that was cut off, and the processes without the coordinator
    // continued. Telling them that they have missed claims would stop their claims for no reason.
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
