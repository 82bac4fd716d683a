// How long `hearsay kv apply` takes, beside `hearsay kv import` and `export` of the same keys.
//   npm run bench -- kv-apply
import { execFileSync } from 'node:child_process'
import { mkdtempSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { VALUE } from './store/calls.ts'
import { agentWith, cli, started, stop } from './store/member.ts'
import { dataFolder } from './store/setup.ts'
import { median, Report, ratio, readFlags } from './support/report.mjs'

const TITLE = 'Applying a file of settings'
const flags = readFlags(TITLE, {
  keys: [10_000, 'keys in the file'],
  turns: [5, 'times that each command runs'],
})
const report = new Report(TITLE, flags, {
  setup: `one agent with a data directory, and values of ${VALUE.length} bytes`,
  figures: 'the median time of the whole command, including the start of Node',
})
const folder = mkdtempSync(join(dataFolder(), 'apply-'))
const [all, one, backup] = ['all.json', 'one.json', 'keys.ndjson'].map((name) => join(folder, name))
const settings = Array.from({ length: flags.keys }, (_, index) => [`k${index}`, VALUE])
writeFileSync(all, JSON.stringify(Object.fromEntries(settings)))
writeFileSync(one, '{"only": 1}')

const commands = {
  'apply, with every key new': ['apply', all, '--prefix', 'app/'],
  'apply, with no difference': ['apply', all, '--prefix', 'app/'],
  export: ['export', backup],
  import: ['import', backup],
  'apply, pruning every key': ['apply', one, '--prefix', 'app/', '--prune'],
}
const agent = await started(agentWith(), join(folder, 'data'))
const secondsOf = (words: readonly string[]): number => {
  const startedAt = performance.now()
  execFileSync(process.execPath, [cli, 'kv', ...words, '--http', `127.0.0.1:${agent.port}`], {
    stdio: ['ignore', 'ignore', 'inherit'],
  })
  return (performance.now() - startedAt) / 1_000
}
const turns = Array.from({ length: flags.turns }, () => Object.values(commands).map(secondsOf))
await stop(agent)

const names = Object.keys(commands)
const seconds = names.map((_, index) => median(turns.map((turn) => turn[index])))
const importSeconds = seconds[names.indexOf('import')]
report.plainTable(
  ['Command', 'Seconds', 'Against import'],
  names.map((name, index) => [
    name,
    seconds[index].toFixed(2),
    ratio(seconds[index] / importSeconds),
  ]),
)
report.finish()
