import { commonFlags } from '../../configuration/common-flags.ts'
import { choice, defaulted, wholeNumber } from '../../configuration/flag.ts'
import { effectiveSettings, profileNames, settingsFlag } from '../../configuration/settings.ts'
import { launcherGone, openChoices, opensPage } from '../demo/browser.ts'
import { runCluster } from '../demo/run.ts'
import { command } from './command.ts'

const flags = {
  ...commonFlags,
  nodes: defaulted('N', 'the number of agents', wholeNumber(1, 64), '3'),
  profile: choice('P', 'preset of gossip settings', profileNames, 'local'),
  open: choice(
    'WHEN',
    'when to open the dashboard in a browser; auto opens it if there is a desktop',
    openChoices,
    'auto',
  ),
  kv: choice(
    'WIRE',
    'go-example shares the keys with the Go example and its TypeScript version',
    ['native', 'go-example'],
    'native',
  ),
  set: settingsFlag,
}

export const cluster = command({
  description:
    'Starts the agents as processes on free ports, joins them, writes some keys on one agent and reads them on the others. Shows the messages that each agent receives on the topic `demo`. Opens the dashboard if there is a desktop, and shows a live table. Kill an agent and watch what happens. When you stop this command, it stops all agents.',
  flags,
  examples: [
    ['hearsay cluster', 'three agents'],
    ['hearsay cluster --open never', 'no browser'],
    ['hearsay cluster --kv go-example', 'three agents that share their keys with the Go example'],
    [
      'hearsay cluster --nodes 5 --set probeIntervalMs=500',
      'five agents that detect failures sooner',
    ],
  ],
  streams: () => true,
  run: ({ output, io, values }) => {
    const { kv, nodes, open, profile, set } = values
    const { environment, interrupted, stdout } = io
    effectiveSettings(profile, set)
    const settings = Object.entries(set).flatMap(([name, value]) => ['--set', `${name}=${value}`])
    const store = kv === 'native' ? ['--in-memory'] : ['--kv', kv]
    const flags = ['--profile', profile, ...settings, ...store]
    const isByNpm = environment['npm_command'] !== undefined
    const desk = { environment, isTerminal: stdout.isTTY === true, platform: process.platform }
    return runCluster({
      nodes,
      flags,
      hints: {
        program: isByNpm ? 'npx hearsay' : 'hearsay',
        flags: profile === 'lan' ? [...settings, ...store] : flags,
      },
      interrupted: isByNpm ? AbortSignal.any([interrupted, launcherGone()]) : interrupted,
      opensDashboard: opensPage(open, desk),
      output,
      io,
    })
  },
})
