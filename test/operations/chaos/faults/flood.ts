import type { Fault } from './fault.ts'
import { runOutside } from './program.ts'

/** Somebody on the same network, who has no key, sends one member more than it can take. */
export const flood: Fault = {
  draw: (draws, members) => ({
    who: [draws.pick(members)],
    how: { of: draws.pick(['packets', 'large-streams', 'silent-streams']) },
  }),
  async strike(world, { who: [name = ''], how }, over) {
    const { host, port } = world.member(name)
    const stop = runOutside(world, 'outsider.mjs', `${how['of']}`, host, `${port}`)
    await over
    await stop()
  },
}
