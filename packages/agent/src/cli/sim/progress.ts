import { ageText } from '../../output/age.ts'

const cells = 24

/** How far it is, and how long it takes still. @param share of all that is to be done, 0 … 1 */
export function progressText(share: number, runsDone: number, runs: number, passedMs: number) {
  const full = Math.round(share * cells)
  const bar = `[${'█'.repeat(full)}${'░'.repeat(cells - full)}]`
  // The first moments of a run, when code is still being compiled, say nothing of the rest.
  const isKnown = share >= 0.02 && passedMs >= 2_000
  const left = isKnown ? `, ${ageText((passedMs * (1 - share)) / share)} left` : ''
  return `${bar} ${Math.floor(share * 100)} %, ${runsDone} of ${runs} runs${left}`
}
