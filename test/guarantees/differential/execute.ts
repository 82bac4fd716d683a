import { check, isDrained } from './checker.ts'
import type { Program } from './program.ts'
import type { History, Runner } from './runner.ts'

export type Remote = Pick<Runner, 'start' | 'run' | 'report' | 'stop'>

const POLL_MS = 50
const PATIENCE_MS = 30_000

/**
 * Runs a program on one runner for each process, and returns the violations. What the listeners have
 * not handled within `patienceMs` counts as lost.
 */
export async function execute(
  { seed, phases }: Program,
  runners: readonly Remote[],
  sleep: (durationMs: number) => Promise<unknown>,
  patienceMs = PATIENCE_MS,
): Promise<string[]> {
  const report = (): Promise<History[]> => Promise.all(runners.map((each) => each.report()))
  await Promise.all(runners.map((each) => each.start()))
  for (const [phase, { act, steps, drains }] of phases.entries()) {
    await Promise.all(runners.map((each, process) => each.run(phase, steps[process])))
    if (!drains) continue
    let histories = await report()
    for (let ms = 0; ms < patienceMs && !isDrained(histories); ms += POLL_MS) {
      await sleep(POLL_MS)
      histories = await report()
    }
    const violations = check(histories)
    if (violations.length > 0) return violations.map((text) => `${text} (${act}, seed ${seed})`)
  }
  await Promise.all(runners.map((each) => each.stop()))
  return []
}
