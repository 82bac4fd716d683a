import { agentConfiguration } from '../../configuration/agent-configuration.ts'
import { agentFlags } from '../../configuration/agent-flags.ts'
import { toggle } from '../../configuration/flag.ts'
import { overridesOf } from '../../configuration/gossip.ts'
import { tokenWarnings } from '../../configuration/tokens.ts'
import {
  type ReportedValue,
  reportSettings,
  reportValues,
  withKeysInEffect,
} from '../../contract/configuration-report.ts'
import { command } from './command.ts'

const flags = {
  ...agentFlags,
  check: toggle('print the configuration in effect, with the source of each value, and exit'),
}

export const agent = command({
  description:
    'Events go to stdout, one JSON object per line (readable lines on a terminal), the log to stderr. On SIGINT, SIGTERM or SIGHUP, the agent leaves the cluster and exits with 0, or with 1 if a member that stays has not received all its keys. A further SIGINT or SIGTERM stops it immediately.',
  flags,
  examples: [
    [
      'hearsay agent --data-dir data',
      'start a first member, reachable only from this machine, that keeps its keys in ./data',
    ],
    [
      'hearsay agent --join 127.0.0.1:7946',
      'add a member that only reads; it picks free ports if the defaults are taken',
    ],
    [
      'hearsay agent --bind 10.0.0.5 --keyring-file keys.json --check',
      'show the configuration and the source of each value',
    ],
  ],
  streams: ({ check }) => !check,
  run: async ({ output, resolved, io, values }) => {
    const configuration = await agentConfiguration(resolved)
    const notes = [...resolved.notes, ...tokenWarnings(resolved)]
    const report = {
      values: reportValues(flags, resolved),
      settings: reportSettings(values.profile, configuration.settings, overridesOf(resolved)),
    }
    if (!values.check) {
      // The daemon is imported only when it is needed, so that the other commands start faster.
      const { runAgent } = await import('../../daemon/run.ts')
      return runAgent({ configuration, report, notes, output, io })
    }
    const { checkAgent } = await import('../../daemon/check.ts')
    const { keys, keyringPath } = await checkAgent(configuration)
    report.values = withKeysInEffect(report.values, keys, keyringPath)
    const { coordinatorOf } = await import('../../daemon/network/coordinator.ts')
    await coordinatorOf(configuration)
    for (const note of notes) output.narrate(note)
    const row = ({ name, value, label }: ReportedValue) => [name, textOf(value), label]
    if (output.format === 'json') output.answer(report, [])
    else output.list([...report.values, ...report.settings], ['NAME', 'VALUE', 'SOURCE'], row)
    return undefined
  },
})

function textOf(value: unknown): string {
  if (value === null) return ''
  return typeof value === 'string' ? value : JSON.stringify(value)
}
