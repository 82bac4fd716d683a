import { simulatorPage } from '../docs/simulator-outputs.mjs'
import { outcome, run } from './commands.mjs'

/** The short form of what bench/evidence.md claims. */
export async function evidence() {
  const { code } = await run('npm', ['run', 'evidence', '--', '--short'])
  return outcome(code === 0)
}

/** What docs/operations/simulator.md shows is what the commands print. */
export async function simulatorOutputs() {
  const { shown, today } = await simulatorPage()
  const isSo = shown === today
  if (!isSo) {
    console.error(
      'docs/operations/simulator.md shows other outputs than today: node scripts/docs/simulator-outputs.mjs',
    )
  }
  return outcome(isSo)
}
