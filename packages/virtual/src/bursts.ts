import type { Burst } from './conditions.ts'
import { drawExponential } from './delay.ts'
import type { Generator } from './generator.ts'

/**
 * Simulates packet loss in bursts (the Gilbert-Elliott model, in continuous time). Each member's
 * network connection alternates between good and bad periods of exponentially distributed length.
 * In a bad period, some packets to and from the member are lost. The state is updated only when a
 * packet passes.
 */
export class Bursts {
  private readonly isBad: boolean[] = []
  /** When each member's current period ends. It is undefined until the member's first packet. */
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
