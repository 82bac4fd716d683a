import { ageText } from '@hearsay/input/duration'

const cells = 24

/**
 * Returns a progress bar with an estimate of the remaining time.
 * @param share the completed fraction of the work, from 0 to 1
 */
export function progressText(share: number, runsDone: number, runs: number, passedMs: number) {
  const full = Math.round(share * cells)
  const bar = `[${'█'.repeat(full)}${'░'.repeat(cells - full)}]`
  // Show no estimate at the very start, when JIT compilation makes the speed unrepresentative.
  const isKnown = share >= 0.02 && passedMs >= 2_000
  const left = isKnown ? `, ${ageText((passedMs * (1 - share)) / share)} left` : ''
  return `${bar} ${Math.floor(share * 100)} %, ${runsDone} of ${runs} runs${left}`
}
