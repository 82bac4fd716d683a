import { join } from 'node:path'
import { ON_BUILD } from '../../test/support/process.ts'
import { IS_ALL } from '../../test/support/variants.ts'
import { install } from '../testing/debian.mjs'
import { add, outcome, root, run } from './commands.mjs'

/** Each example as it is started by hand, and the lines without which it does not show what it is for. */
const examples = {
  alertmanager: [
    /^silence job="deploy" until [\d-]{10} \d\d:\d\d UTC, by Ann: we deploy$/,
    /^An alert fires for job="backup": active$/,
    /^This process mutes it by gossip: {2}suppressed$/,
  ],
  services: [
    /^deploy: images-6 replaces images-3 /,
    /^\d+ requests answered, \d+ sent again, 0 failed$/,
  ],
  'hash-slots': [
    /^Four members$/,
    /^ {2}0 slots moved; 2000 of 2000 keys there/,
    /^ {2}3266 slots moved; 2000 of 2000 keys there/,
    /^ {2}3250 slots moved; 2000 of 2000 keys there/,
    /^b was killed/,
  ],
  jobs: [/^ {2}left 10000 {3}right 10000$/, /^ {2}ticks: (left|right) \d+$/],
  outbox: [/the fence refused its 61: ERR_LEASE_LOST$/, /^100 orders have 100 invoices$/],
  production: [
    /^Six wrong logins get 401 401 401 401 401 429$/,
    /^deploy: chat-6 replaces chat-3$/,
    /^The next three get 429 429 429$/,
  ],
  'object-index': [
    /^a was killed$/,
    /^ {2}\d+ objects had lost a copy, and have 3 again$/,
    /^photo-\d+ was damaged at b$/,
    /; 200 of 200 objects read$/,
  ],
  mempool: [
    /^200 payments are at all nodes, each once\.$/,
    /taken by 0, passed on by none\.$/,
    /^A block confirms 200 payments, and 0 still wait\.$/,
  ],
}

/** Other tests run the code of these examples, so only `--all` starts them here. */
const testedElsewhere = ['production', 'object-index', 'mempool']

/** `npm run example` loads the sources anew in each process, so CI starts only one example that way. */
function runExample(name) {
  return IS_ALL || name === 'outbox'
    ? run(process.execPath, ['scripts/example.mjs', name, '--once'])
    : run(process.execPath, [...ON_BUILD, 'main.ts', '--once'], {
        cwd: join(root, 'examples', name),
      })
}

export async function runExamples() {
  const installed = await install('pg_createcluster', 'prometheus-alertmanager')
  if (installed !== undefined) console.log(installed)
  const results = []
  for (const [name, expected] of Object.entries(examples)) {
    if (!IS_ALL && testedElsewhere.includes(name)) continue
    const { code, lines } = await runExample(name)
    const missing = expected.filter((each) => !lines.some((line) => each.test(line)))
    for (const each of missing) console.error(`${name} wrote no line like ${each}`)
    results.push(outcome(code === 0 && missing.length === 0))
  }
  return add(...results)
}
