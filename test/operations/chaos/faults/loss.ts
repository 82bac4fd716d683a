import type { Fault } from './fault.ts'

/** So many percent of what some members send and receive is lost. */
export const loss: Fault = {
  isOfNetwork: true,
  draw: (draws, members) => ({
    who: draws.sample(members, draws.whole(1, members.length)),
    how: { percent: draws.whole(5, 40) },
  }),
  async strike({ network, machines, others }, { who, how }, over) {
    const share = Number(how['percent']) / 100
    const heals = who.map((name) => network.cut(machines([name]), machines(others([name])), share))
    await over
    for (const heal of heals) heal()
  },
}
