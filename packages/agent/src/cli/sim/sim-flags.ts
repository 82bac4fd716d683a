import { availableParallelism } from 'node:os'
import { splitList } from '@hearsay/input'
import { namedScenarios, type Range, ruleSets } from '@hearsay/simulator'
import { commonFlags } from '../../configuration/common-flags.ts'
import { readDuration, withUnit } from '../../configuration/duration.ts'
import {
  defaulted,
  oneOf,
  repeated,
  single,
  toggle,
  wholeNumber,
} from '../../configuration/flag.ts'
import { readPath } from '../../configuration/path.ts'
import { Refusal } from '../../configuration/refusal.ts'
import { profileNames, readSettings, settingsFlag } from '../../configuration/settings.ts'

/** The `--scenario` value that generates a random scenario from each seed. */
export const SWARM = 'swarm'

export const MAX_SEED = 2 ** 32 - 1

/** The flags that define the scenario. `hearsay sim` and `hearsay sim replay` share them. */
export const scenarioFlags = {
  ...commonFlags,
  nodes: single('N', 'the number of members', wholeNumber(2, 100_000), {
    defaultText: '100, unless the file sets it',
  }),
  profile: single('P', 'preset of gossip settings', oneOf(profileNames), {
    choices: profileNames,
    defaultText: 'lan, unless the file sets it',
  }),
  set: settingsFlag,
  rules: single('R', "the protocol variant: hearsay's, Go's or plain SWIM", oneOf(ruleSets), {
    choices: ruleSets,
    defaultText: 'ours, unless the file sets it',
  }),
  scenario: defaulted(
    'NAME|FILE',
    'the scenario: a name from `hearsay sim list`, or a JSON file',
    readPath,
    'crash',
    { choices: [...namedScenarios.map(({ name }) => name), SWARM] },
  ),
  loss: single('P', 'the packet loss, such as 0.05 or 5%', readLoss, {
    defaultText: 'none',
  }),
  delay: single('MS[..MS]', 'the one-way delay of a packet', readDelay, {
    defaultText: '0.25ms..0.75ms',
  }),
  checkers: single(
    'WHICH',
    'whether to check that the protocol works; with none, a run ends when its faults end, and needs less memory',
    oneOf(['all', 'none']),
    { choices: ['all', 'none'], defaultText: 'all, unless the file sets it' },
  ),
  for: single(
    'TIME',
    'how long the faults last, in virtual time',
    readDuration(1_000, 86_400_000),
    {
      defaultText: 'set by the scenario',
    },
  ),
}

export const simFlags = {
  ...scenarioFlags,
  seed: single(
    'S',
    'the seed of the first run; each further run adds 1',
    wholeNumber(0, MAX_SEED),
    {
      defaultText: 'random, and printed first',
    },
  ),
  runs: defaulted('R', 'the number of runs, each with its own seed', wholeNumber(1, 100_000), '5'),
  sweep: repeated(
    'NAME=A,B,…',
    'compare several values of a setting; repeat the flag to try every combination',
    readSweep,
    { partsOf: (text) => text.split(/[\s,;]+(?=\w+=)/) },
  ),
  compare: repeated(
    'FILE FILE…',
    'compare files, each with a scenario or with settings for a built-in scenario',
    readPath,
    // Do not split at spaces, because a file name may contain them.
    { partsOf: (text) => text.split(/[,;]/).flatMap((path) => path.trim() || []) },
  ),
  report: single('FILE.html', 'write a report as a single HTML file that works offline', readPath),
  workers: single('N', 'the number of parallel runs', wholeNumber(1, 256), {
    defaultText: `one for each processor, ${availableParallelism()} here, as far as memory allows`,
  }),
  force: toggle('start even if there seems to be too little memory'),
}

function readLoss(text: string): number {
  const [, digits, percent] = /^(\d+(?:\.\d+)?)(%?)$/.exec(text) ?? []
  const value = Number(digits) / (percent === '%' ? 100 : 1)
  if (digits !== undefined && value <= 1) return value
  throw new Refusal('a share from 0 to 1, such as 0.05, or a percentage, such as 5%')
}

const largestDelayMs = 60_000

/**
 * Parses a delay such as `2ms`, `0.5..20ms` or `0.5ms..20ms`. If the lower bound has no unit, it
 * uses the upper bound's.
 */
function readDelay(text: string): Range {
  const parts = text.split('..').map((part) => /^(\d+(?:\.\d+)?)(ms|s)?$/.exec(part))
  const unit = parts.at(-1)?.[2]
  if (unit === undefined && !parts.includes(null)) throw new Refusal(withUnit(text))
  const values = parts.map((part) => Number(part?.[1]) * ((part?.[2] ?? unit) === 's' ? 1_000 : 1))
  const [from = Number.NaN, to = from] = values
  if (values.length <= 2 && from <= to && to <= largestDelayMs) return [from, to]
  throw new Refusal('a time or a range up to 60s, the lower end first, such as 2ms or 1ms..20ms')
}

function readSweep(text: string): { setting: string; values: (number | boolean)[] } {
  const [, setting = '', list = ''] = /^([^=]*)=(.*)$/s.exec(text) ?? []
  const texts = splitList(list)
  const values = texts.map((value) => Object.values(readSettings([`${setting}=${value}`]))[0])
  const usable = values.filter((value) => value !== undefined)
  if (usable.length === 0) {
    readSettings([`${setting}=`])
    throw new Refusal('NAME=A,B,… with at least one value', `"${text}"`)
  }
  return { setting, values: [...new Set(usable)] }
}
