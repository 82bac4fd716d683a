import { clientFlags } from '../../configuration/common-flags.ts'
import type { ViewJson } from '../../contract/diagnosis-schemas.ts'
import { shellQuote } from '../../output/shell-quote.ts'
import type { Invocation } from './command.ts'

/** Makes the suggested commands reach the agent that was asked, which cannot know how it was reached. */
export function withClientFlags(
  view: ViewJson,
  { resolved: { origins }, values: { config, http } }: Invocation<typeof clientFlags>,
): ViewJson {
  // A variable counts too: it may have been set for this one command.
  const isNamed = origins.http.source === 'flag' || http !== clientFlags.http.initial
  const agent = http.replace(/^http:\/\/(?=[^/]+:\d+$)/, '')
  const complete = (command: string): string => {
    if (!command.startsWith('hearsay ')) return command
    const namesAgent = /^hearsay (doctor|kv) .*--http /.test(command)
    const address = isNamed && !namesAgent ? ` --http ${shellQuote(agent)}` : ''
    const file = config ? ` --config ${shellQuote(config)}` : ''
    // After `--`, flags would be taken for operands.
    return command.replace(/^hearsay \w+(?= -- )|$/, (start) => start + address + file)
  }
  const completed = (verdicts: ViewJson['verdicts'] = []) =>
    verdicts.map((verdict) => ({
      ...verdict,
      steps: verdict.steps.map((step) =>
        step.command === undefined ? step : { ...step, command: complete(step.command) },
      ),
    }))
  return { ...view, verdicts: completed(view.verdicts), notices: completed(view.notices) }
}
