import { untilWhole } from '../settle.ts'
import type { Fault } from './fault.ts'

/**
 * All members are restarted one at a time as the manual says, each after `/readyz` of the one before.
 * The first member, which is the seed if there is one, may end by SIGKILL.
 */
export const rolling: Fault = {
  draw: (draws, members) => ({
    who: draws.chance(0.5) ? members : draws.sample(members, members.length),
    how: { first: draws.pick(['SIGTERM', 'SIGKILL']) },
  }),
  async strike(world, { who, how }) {
    const missing = await untilWhole(world)
    if (missing.length > 0) throw new Error(missing.join('; '))
    for (const member of who.map(world.member)) {
      const isKilled = member === world.members[0] && how['first'] === 'SIGKILL'
      await (isKilled ? world.kill([member]) : world.stop(member))
      await member.start()
      await member.untilReady()
    }
  },
}
