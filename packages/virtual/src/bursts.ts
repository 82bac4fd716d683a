import type { Burst } from './conditions.ts'
import { drawExponential } from './delay.ts'
import type { Generator } from './generator.ts'

/**
 * Loss in bursts (Gilbert-Elliott, in continuous time). The network access of each member is good
 * or bad for exponentially distributed times. While it is bad, some packets to and from it are
 * lost. The state is only updated when a packet passes.
 */
export class Bursts {
  private readonly isBad: boolean[] = []
  /** By member. Undefined until its first packet passes. */
  private readonly until: number[] = []
  private readonly draws: Generator

  constructor(draws: Generator) {
    this.draws = draws
  }

  lossAt(member: number, burst: Burst, now: number): number {
    let until = this.until[member] ?? now + burst.meanGoodMs * drawExponential(this.draws)
    let isBad = this.isBad[member] ?? false
    while (until <= now) {
      isBad = !isBad
      const meanMs = isBad ? burst.meanBadMs : burst.meanGoodMs
      until += Math.max(1, meanMs * drawExponential(this.draws))
    }
    this.until[member] = until
    this.isBad[member] = isBad
    return isBad ? burst.loss : 0
  }
}
