import { coordinatorFaults } from './coordinator-faults.ts'
import type { Fleet, Replica } from './fleet.ts'

const UNRECORDED_WARNING = 'This process could not tell the coordinator that others run without it'

/** A deploy that takes the coordinator away. */
interface Removal {
  /** The processes that have started without the coordinator since then. */
  readonly voters: Set<Replica>
  /** A process with the coordinator has seen one of them. */
  isSeen: boolean
  /** Such a process has warned that it could not record the removal, and the coordinator had a fault. */
  isWarnedOf: boolean
}

interface Newcomer {
  readonly removal: Removal
  /** When it first saw a voter. */
  metAt: number
}

/**
 * Finds the processes that start with the coordinator again after its removal went unrecorded, in one
 * of the two ways that the manual states. They trust the old record until they meet a voter.
 */
export class UnrecordedRemovals {
  private readonly fleet: Fleet
  private readonly newcomers = new Map<Replica, Newcomer>()
  private removal: Removal | undefined

  constructor(fleet: Fleet) {
    this.fleet = fleet
    fleet.on('started', (replica) => {
      if (replica.hasCoordinator) this.addUser(replica)
      else this.addVoter(replica)
    })
    fleet.on('warning', (_, text) => {
      const isDown = fleet.episode.faults.some(
        (fault) => fault === 'coordinator outage' || fault in coordinatorFaults,
      )
      if (this.removal && isDown && text.startsWith(UNRECORDED_WARNING)) {
        this.removal.isWarnedOf = true
      }
    })
  }

  /** Whether the newcomer has decided beside that voter, at a time when it had met none. */
  hasDecidedBlindly(newcomer: Replica, voter: Replica, decidedAt: number): boolean {
    const found = this.newcomers.get(newcomer)
    return found?.removal.voters.has(voter) === true && decidedAt < found.metAt
  }

  /** As `hasDecidedBlindly`, for a lease. It ends with the first renewal that needs the voters. */
  holdsBlindly(newcomer: Replica, voter: Replica, grantedAt: number): boolean {
    const { now, longestLeaseMs } = this.fleet
    const metAt = this.newcomers.get(newcomer)?.metAt ?? 0
    return this.hasDecidedBlindly(newcomer, voter, grantedAt) && now <= metAt + longestLeaseMs
  }

  private addVoter(voter: Replica): void {
    if (this.fleet.replicas.at(-2)?.hasCoordinator === true) {
      this.removal = { voters: new Set(), isSeen: false, isWarnedOf: false }
    }
    this.removal?.voters.add(voter)
  }

  private addUser(user: Replica): void {
    const { fleet, removal } = this
    const isMarked = [...fleet.coordinator.records.values()].some((each) => each.isEstablished)
    if (removal !== undefined && isMarked && (!removal.isSeen || removal.isWarnedOf)) {
      this.newcomers.set(user, { removal, metAt: Infinity })
    }
    user.cluster.on('join', ({ member: { name } }) => {
      const other = fleet.replicas.findLast(({ process }) => process.name === name)
      if (other === undefined || this.removal?.voters.has(other) !== true) return
      const newcomer = this.newcomers.get(user)
      if (newcomer !== undefined) newcomer.metAt = Math.min(newcomer.metAt, fleet.now)
      this.removal.isSeen = true
    })
  }
}
