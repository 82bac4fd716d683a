import { shellQuote } from '@hearsay/input'
import { clientFlags } from '../../configuration/common-flags.ts'
import type { ViewJson } from '../../contract/diagnosis-schemas.ts'
import type { Invocation } from './command.ts'

/**
 * Adds the user's `--http`, `--config` and `--ca-file` to the commands that the agent suggests, so
 * that they reach the same agent. The agent cannot do this, because it does not know how the client
 * reached it.
 */
export function withClientFlags(
  view: ViewJson,
  { resolved: { origins }, values: { caFile, config, http } }: Invocation<typeof clientFlags>,
): ViewJson {
  // Add `--http` even if the address came from `HEARSAY_HTTP`. The user may have set that variable
  // for this one command only.
  const isNamed = origins.http.source === 'flag' || http !== clientFlags.http.initial
  // With `--ca-file`, an address without a scheme would mean https://.
  const agent = caFile === undefined ? http.replace(/^http:\/\/(?=[^/]+:\d+$)/, '') : http
  const trust = caFile === undefined ? '' : ` --ca-file ${shellQuote(caFile)}`
  const complete = (command: string): string => {
    // The commands `agent` and `cluster` start agents, and do not call one.
    if (!/^hearsay (?!agent |cluster )/.test(command)) return command
    const namesAgent = /^hearsay (doctor|keys|kv) .*--http /.test(command)
    const address = isNamed && !namesAgent ? ` --http ${shellQuote(agent)}` : ''
    const files = config.map((path) => ` --config ${shellQuote(path)}`).join('')
    // Insert the flags before any `--`, because words after it are parsed as operands.
    return command.replace(/^hearsay \w+(?= -- )|$/, (start) => start + address + files + trust)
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
