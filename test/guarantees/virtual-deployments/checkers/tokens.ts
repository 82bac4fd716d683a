import { areStrict } from '../excuses.ts'
import { isAlive, type Replica } from '../fleet.ts'
import type { Context } from './checker.ts'

interface Grant {
  readonly replica: Replica
  readonly token: bigint
}

interface Given extends Grant {
  readonly at: number
}

/** The tokens of one lease, as a fenced store sees them: it refuses all but the highest. */
export class Tokens {
  private readonly context: Context
  private readonly name: string
  private readonly grants: Given[] = []

  constructor(context: Context, name: string) {
    this.context = context
    this.name = name
  }

  /** A new holder has the highest token, unless it may not have heard of a higher one yet. */
  add({ replica, token }: Grant): void {
    const { fleet, excuses, fail } = this.context
    const all = this.grants.filter((each) => each.token >= token)
    const higher = all.filter((each) => this.areComparable(each.replica, replica))
    const last = higher.at(-1)
    const excuse = last && excuses.forToken(last.at)
    const rival =
      excuse === undefined ? last : higher.find((each) => areStrict(each.replica, replica))
    if (rival) fail(`${replica.id} gets the ${this.name} with ${token} after ${rival.token}`)
    else if (all.length > 0) excuses.use(excuse ?? 'tokenOfOtherStore')
    this.grants.push({ replica, token, at: fleet.now })
  }

  /** Once the cluster has recovered, only a token whose holder has ended can be unknown. */
  outdated(holder: Grant): string | undefined {
    const above = this.grants.filter(
      ({ token, replica }) => token > holder.token && this.areComparable(replica, holder.replica),
    )
    const higher = above.findLast((each) => isAlive(each.replica))
    if (!higher && above.length > 0)
      this.context.excuses.useOnce('tokenOfEndedHolder', holder.token)
    return (
      higher &&
      `${holder.replica.id} holds the ${this.name} with ${holder.token}, below the ${higher.token} of ${higher.replica.id}`
    )
  }

  /** The peers' tokens follow their wall clocks, so they compare with a coordinator's if those are right. */
  private areComparable(one: Replica, other: Replica): boolean {
    const { hasWrongClocks, episodes } = this.context.fleet.plan
    const areRight =
      !hasWrongClocks && !episodes.some(({ faults }) => faults.includes('clock jump'))
    return areRight || one.hasCoordinator === other.hasCoordinator
  }
}
