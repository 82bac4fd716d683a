import type { Fault } from './fault.ts'

/** A member's disk has no room left; then it has again. Its process goes on, or starts anew meanwhile. */
export const full: Fault = {
  draw: (draws, members) => ({
    who: [draws.pick(members)],
    how: { restart: draws.pick(['no', 'yes']) },
  }),
  async strike({ member }, { who: [name = ''], how }, over) {
    const struck = member(name)
    struck.disk.fill()
    try {
      if (how['restart'] === 'no') return
      await struck.kill()
      await struck.start()
    } finally {
      await over
      struck.disk.free()
    }
  },
}
