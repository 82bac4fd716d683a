import * as simulator from '@hearsay/simulator'
import type { Output } from '../../output/output.ts'
import { printable } from '../../output/printable.ts'
import type { Execution } from './execute.ts'
import type { Plan } from './plan.ts'

export type Replay = (seed: number, outcome: simulator.Outcome) => string

/**
 * Prints the simulation's results: either the failed checks followed by a table, or everything as
 * JSON.
 */
export function present(output: Output, plan: Plan, execution: Execution, replay: Replay): void {
  if (output.format === 'table') presentTable(output, plan, execution, replay)
  else output.answer(resultJson(plan, execution), [])
}

function presentTable(
  output: Output,
  plan: Plan,
  { outcomes, planned, finished }: Execution,
  replay: Replay,
): void {
  for (const line of failureLines(outcomes, replay))
    output.line(output.paint('red', printable(line)))
  const all = planned === 1 ? 'one run' : `${planned} runs`
  const runs = finished < planned ? `${finished} of ${planned} runs, cut short` : all
  output.line(output.paint('bold', `${printable(plan.title)}, ${runs}`))
  output.line(`${printable(plan.answers)}\n`)
  const [first] = outcomes
  if (outcomes.length > 1) {
    const objectives = simulator.objectivesOf(outcomes)
    const { legend, headings, rows } = simulator.comparisonTable(outcomes, objectives)
    output.lines([...legend.map(printable), ''])
    output.table(headings, rows)
    output.line(
      '\n★ marks the Pareto set: no other candidate is at least as good in latency, false positives and bytes, and better in one of them.',
    )
  } else if (first !== undefined) {
    const rows = first.results.filter(({ figure, most }) => figure !== 'crashesMissed' || most > 0)
    output.table(simulator.resultHeadings, rows.map(simulator.resultCells))
    if (rows.length < first.results.length) output.line('\nEvery member noticed every crash.')
  }
}

/**
 * Returns two lines for each failed run: its seed and first violation, and the command that replays
 * it.
 */
export function failureLines(outcomes: readonly simulator.Outcome[], replay: Replay): string[] {
  return outcomes.flatMap((outcome) =>
    outcome.runs.flatMap(({ seed, violations: [first] }) =>
      first === undefined
        ? []
        : [
            `seed ${seed} failed: ${first.checker} at ${(first.at / 1_000).toFixed(3)} s: ${first.text}`,
            `  ${replay(seed, outcome)}`,
          ],
    ),
  )
}

function resultJson({ title, answers, seeds }: Plan, execution: Execution): object {
  const { outcomes, planned, finished } = execution
  const objectives = simulator.objectivesOf(outcomes)
  const runs = outcomes.flatMap((outcome) => outcome.runs)
  const failed = runs.filter(({ violations }) => violations.length > 0)
  return {
    seed: seeds[0],
    failedSeeds: [...new Set(failed.map(({ seed }) => seed))],
    title,
    answers,
    runs: { planned, finished },
    results: outcomes.map((outcome, index) => ({
      label: outcome.label,
      ...(outcomes.length > 1 ? { isPareto: objectives.rows[index]?.isPareto ?? false } : {}),
      scenario: outcome.scenario,
      figures: outcome.results.map(({ figure, estimate, least, most }) => ({
        figure,
        label: simulator.figures[figure].label,
        unit: simulator.figures[figure].unit,
        mean: estimate.value,
        // A single run has no confidence interval, so its bounds become null.
        low: finiteOrNull(estimate.low),
        high: finiteOrNull(estimate.high),
        least,
        most,
        runs: estimate.count,
      })),
      runs: outcome.runs.map(runJson),
    })),
  }
}

export function runJson({
  seed,
  hash,
  complete,
  violations,
  figures: own,
}: simulator.RunSummary): object {
  return { seed, hash, complete, violations, figures: own }
}

function finiteOrNull(value: number): number | null {
  return Number.isFinite(value) ? value : null
}
