import { isAlive, type Replica } from '../fleet.ts'
import type { Context } from './checker.ts'

interface Grant {
  readonly replica: Replica
  readonly token: bigint
}

/** The tokens of one lease, as a fenced store sees them: it refuses all but the highest. */
export class Tokens {
  private readonly context: Context
  private readonly name: string
  private readonly grants: (Grant & { readonly at: number })[] = []

  constructor(context: Context, name: string) {
    this.context = context
    this.name = name
  }

  /** A new holder has the highest token, unless it may not have heard of a higher one yet. */
  add({ replica, token }: Grant): void {
    const { fleet, excuses, fail } = this.context
    const higher = this.higherThan({ replica, token })
    if (higher !== undefined && !excuses.mayBeUnheardOf(higher.at)) {
      fail(`${replica.id} gets the ${this.name} with ${token} after ${higher.token}`)
    }
    this.grants.push({ replica, token, at: fleet.now })
  }

  /** Once the cluster has recovered, only a token whose holder has ended can be unknown. */
  outdated(holder: Grant): string | undefined {
    const higher = this.higherThan(holder, ({ replica }) => isAlive(replica))
    return (
      higher &&
      `${holder.replica.id} holds the ${this.name} with ${holder.token}, below the ${higher.token} of ${higher.replica.id}`
    )
  }

  private higherThan(
    { replica, token }: Grant,
    counts: (grant: Grant) => boolean = () => true,
  ): (Grant & { readonly at: number }) | undefined {
    const isHigher = (each: Grant): boolean =>
      each.token > token || (each.token === token && each.replica !== replica)
    return this.grants.findLast((each) => isHigher(each) && counts(each))
  }
}
