import type { Inject } from './fleet.ts'

const SLICE_MS = 100

/**
 * Pauses a process until shortly after another one has declared it failed. A paused process
 * suspects nobody, so it resumes without knowing that the others have forgotten it.
 */
export const oneSidedVerdict: Inject = (fleet, victim, longestMs) => {
  const { world, draws, now: pausedAt } = fleet
  const { process } = victim
  const afterVerdictMs = draws.pick([0, 500, 2_000])
  let until = pausedAt + longestMs
  const stops = fleet.running.map(({ cluster }) =>
    cluster.on('fail', ({ member }) => {
      if (member.name === process.name) until = Math.min(until, fleet.now + afterVerdictMs)
    }),
  )
  const extend = (): void => {
    if (fleet.now < until) {
      // The slices overlap, so that the process does not run between them.
      fleet.noteStall(victim, 'pause', 2 * SLICE_MS)
      process.pause(2 * SLICE_MS)
      world.after(SLICE_MS, extend)
      return
    }
    for (const stop of stops) stop()
    process.runtime.clock.whenAwake(() => {
      fleet.log(victim.id, 'RESUMES')
      fleet.emit('woke', victim, pausedAt)
    })
  }
  fleet.troubles.push({ kind: 'pause', victims: [victim] })
  fleet.log(victim.id, 'PAUSES until it is declared failed')
  extend()
  return undefined
}
