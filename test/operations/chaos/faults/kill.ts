import type { Fault } from './fault.ts'

/** Some processes end without a word, up to all of them, and start again. */
export const kill: Fault = {
  draw: (draws, members) => ({
    who: draws.sample(members, draws.pick([1, 1, 1, 2, 3, members.length])),
    how: {},
  }),
  async strike(world, { who }, over) {
    const members = who.map(world.member)
    await world.kill(members)
    await over
    await Promise.all(members.map((each) => each.start()))
  },
}

/** A process ends without a word, and starts at once on another port, or another address. */
export const move: Fault = {
  draw: (draws, members) => ({
    who: [draws.pick(members)],
    how: { to: draws.pick(['port', 'address']) },
  }),
  async strike(world, { who: [name = ''], how }, over) {
    const moved = world.member(name)
    await world.kill([moved])
    if (how['to'] === 'port') moved.port++
    else {
      const [, , third, last] = moved.host.split('.')
      moved.moveTo(`${world.network.subnet}.${Number(third) + 1}.${last}`)
    }
    await moved.start()
    await over
  },
}
