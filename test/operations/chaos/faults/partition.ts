import type { Fault } from './fault.ts'

/** Two groups that do not reach each other: halves, or one member and the rest. */
export const partition: Fault = {
  isOfNetwork: true,
  draw: (draws, members) => ({
    who: draws.sample(members, draws.whole(1, Math.floor(members.length / 2))),
    how: {},
  }),
  async strike({ network, machines, others }, { who }, over) {
    const heal = network.cut(machines(who), machines(others(who)))
    await over
    heal()
  },
}

/** One member is heard and hears nothing, or hears and is not heard. */
export const oneWay: Fault = {
  isOfNetwork: true,
  draw: (draws, members) => ({
    who: [draws.pick(members)],
    how: { lost: draws.pick(['sent', 'received']) },
  }),
  async strike({ network, machines, others }, { who, how }, over) {
    const isSent = how['lost'] === 'sent'
    const [from, to] = isSent ? [who, others(who)] : [others(who), who]
    const heal = network.cutOneWay(machines(from), machines(to))
    await over
    heal()
  },
}

/** Two groups that reach each other by one member only, which reaches all. */
export const bridge: Fault = {
  isOfNetwork: true,
  draw: (draws, members) => {
    const [over = '', ...who] = draws.sample(members, 1 + Math.floor(members.length / 2))
    return { who, how: { over } }
  },
  async strike({ network, machines, others }, { who, how }, over) {
    const rest = others([...who, `${how['over']}`])
    const heal = network.cut(machines(who), machines(rest))
    await over
    heal()
  },
}
