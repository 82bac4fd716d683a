import { areVoters } from '../excuses.ts'
import type { Replica } from '../fleet.ts'
import type { Context } from './checker.ts'

interface Grant {
  readonly replica: Replica
  readonly token: bigint
}

/** The tokens of one lease, as a fenced store sees them: it refuses all but the highest. */
export class Tokens {
  private readonly context: Context
  private readonly name: string
  private readonly grants: Grant[] = []

  constructor(context: Context, name: string) {
    this.context = context
    this.name = name
  }

  add({ replica, token }: Grant): void {
    const rival = this.grants.findLast(
      (each) => each.token >= token && this.areComparable(each.replica, replica),
    )
    if (rival)
      this.context.fail(`${replica.id} gets the ${this.name} with ${token} after ${rival.token}`)
    this.grants.push({ replica, token })
  }

  /** The voters' tokens follow their wall clocks, so they compare with a coordinator's if those are right. */
  private areComparable(one: Replica, other: Replica): boolean {
    if (areVoters(one, other)) return false
    return (
      !this.context.fleet.plan.hasWrongClocks || (one.store !== 'vote' && other.store !== 'vote')
    )
  }
}
