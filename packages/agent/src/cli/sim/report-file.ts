import { writeFileSync } from 'node:fs'
import * as simulator from '@hearsay/simulator'
import { reasonOf, usageFailure } from '../../failure.ts'
import { version } from '../../version.ts'
import type { Execution } from './execute.ts'
import type { Plan } from './plan.ts'
import type { Replay } from './present.ts'

/**
 * Checks that an output file is writable, so that a bad path fails before the simulation instead of
 * after it.
 */
export function checkWritable(flag: string, path: string): void {
  try {
    writeFileSync(path, '', { flag: 'a' })
  } catch (error) {
    throw usageFailure(`${flag} got ${path}, which cannot be written: ${reasonOf(error)}.`)
  }
}

export function writeReport(
  path: string,
  plan: Plan,
  execution: Execution,
  command: string,
  replay: Replay,
): void {
  const { outcomes, planned, finished } = execution
  const html = simulator.reportHtml({
    title: plan.title,
    answers: plan.answers,
    outcomes,
    seeds: plan.seeds,
    command,
    replay,
    version,
    picture: finished < planned ? undefined : pictureOf(plan, outcomes),
    note:
      finished < planned
        ? `It was interrupted: ${finished} of ${planned} runs finished, and the figures cover only these runs.`
        : undefined,
  })
  writeFileSync(path, html)
}

/**
 * Records a timeline for the report by repeating the first failed run, or the first run if none
 * failed.
 */
function pictureOf(
  plan: Plan,
  outcomes: readonly simulator.Outcome[],
): simulator.Picture | undefined {
  const all = outcomes.flatMap((outcome) => outcome.runs.map((run) => ({ outcome, run })))
  const picked = all.find(({ run }) => run.violations.length > 0) ?? all[0]
  if (picked === undefined) return undefined
  const { outcome, run } = picked
  const scenario = plan.scenarioFor(outcome, run.seed)
  const before = simulator.simulate(scenario, run.seed, { stopAtViolation: false })
  const recorder = new simulator.TimelineRecorder(
    simulator.subjectOf(before),
    before.measures.crashes[0]?.at,
  )
  simulator.simulate(scenario, run.seed, { stopAtViolation: false, observe: recorder.observe })
  return { outcome, timeline: recorder.finish(run.seed, before.measures.members, scenario) }
}
