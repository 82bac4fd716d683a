import type { Fault } from './fault.ts'

const HOUR_MS = 3_600_000

/** One wall clock is hours off, ahead or behind; then it is right again. */
export const clock: Fault = {
  draw: (draws, members) => ({
    who: [draws.pick(members)],
    how: { hours: draws.pick([-25, -2, -1, 1, 2, 25]) },
  }),
  async strike({ member }, { who: [name = ''], how }, over) {
    member(name).setClock(Number(how['hours']) * HOUR_MS)
    await over
    member(name).setClock(0)
  },
}
