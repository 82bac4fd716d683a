import { durationText } from '@hearsay/input/duration'
import { namedScenarios } from '@hearsay/simulator'
import { commonFlags } from '../../configuration/common-flags.ts'
import { pathOperand } from '../../configuration/path.ts'
import { type ExitCode, exitCodes } from '../../failure.ts'
import { ProgressLine } from '../../output/progress.ts'
import { repeatable } from '../sim/command-line.ts'
import { execute, fittingWorkers } from '../sim/execute.ts'
import { planOf, swarmAnswers } from '../sim/plan.ts'
import { failureLines, present, type Replay, runJson } from '../sim/present.ts'
import { checkWritable, writeReport } from '../sim/report-file.ts'
import { SWARM, scenarioFlags, simFlags } from '../sim/sim-flags.ts'
import { command } from './command.ts'

export const sim = command({
  description:
    'Runs the same code as the agents in virtual time, on a simulated network with random faults. It prints the seed first, so that you can repeat a run. Every figure has a 95 % confidence interval. Exits with 1 if a check failed.',
  operands: [{ form: '[file...]', meaning: 'further files for --compare' }],
  flags: simFlags,
  examples: [
    ['hearsay sim --nodes 200 --loss 5%', 'how soon a crash is noticed when packets are lost'],
    ['hearsay sim --sweep probeIntervalMs=500,1000,2000', 'three settings side by side'],
    ['hearsay sim --scenario partition --report report.html', 'write an HTML report with charts'],
  ],
  run: async ({ values, resolved, operands, output, io }): Promise<ExitCode> => {
    const { stderr, interrupted } = io
    const plan = planOf(values, operands.map(pathOperand))
    const workers = fittingWorkers(plan, values.workers, values.force)
    if (values.report !== undefined) checkWritable('--report', values.report)
    const [seed = 0] = plan.seeds
    const { texts } = resolved
    const compare = [...(texts['compare'] ?? []), ...operands]
    const flags = repeatable(simFlags, { ...texts, compare })
    const again = `hearsay sim${flags} --seed ${seed} --runs ${plan.seeds.length}`
    output.narrate(`seed ${seed}: ${again}`)
    const own = repeatable(scenarioFlags, texts)
    const replay: Replay = (failed, { flags: special = '' }) =>
      `hearsay sim replay ${failed}${own} ${special}`.trimEnd()
    const progress = new ProgressLine(stderr)
    const execution = await execute(plan, workers, progress, interrupted, (label, run) => {
      if (output.format === 'ndjson') output.json({ label, ...runJson(run) })
      const [violation] = run.violations
      if (violation === undefined) return
      progress.clear()
      output.narrate(`seed ${run.seed} failed: ${violation.checker}`)
    })
    present(output, plan, execution, replay)
    if (output.format !== 'table') {
      for (const line of failureLines(execution.outcomes, replay)) output.narrate(line)
    }
    if (values.report !== undefined) {
      writeReport(values.report, plan, execution, again, replay)
      output.narrate(`The report is in ${values.report}.`)
    }
    if (execution.finished < execution.planned) return exitCodes.interrupted
    const hasFailed = execution.outcomes.some(({ runs }) =>
      runs.some((run) => run.violations.length > 0),
    )
    return hasFailed ? exitCodes.failed : exitCodes.done
  },
})

export const simList = command({
  flags: commonFlags,
  examples: [
    ['hearsay sim list', 'all scenarios'],
    ['hearsay sim list -o json', 'the same list as JSON'],
  ],
  run: ({ output }) => {
    const items: { name: string; answers: string; forMs?: number }[] = [
      ...namedScenarios.map(({ name, answers, forMs }) => ({ name, answers, forMs })),
      { name: SWARM, answers: swarmAnswers },
    ]
    output.list(
      items,
      ['NAME', 'LASTS', 'WHAT IT ANSWERS'],
      ({ name, answers, forMs }) => [
        name,
        forMs === undefined ? 'drawn' : durationText(forMs),
        answers,
      ],
      { wraps: true },
    )
  },
})
