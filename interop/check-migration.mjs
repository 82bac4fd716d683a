// Holds docs/reference/go-api.md against the Go package: `node interop/check-migration.mjs`. Fails when
// an exported name has no row, a row is about no exported name, a name has two rows, or a row names a
// method or property of ours that is not there. A field of Go's Config that is a setting has its row in
// the table of docs/operations/tuning.md instead. Needs Go.
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'

const read = (path) => readFileSync(new URL(`../${path}`, import.meta.url), 'utf8')

const rows = new Map()
const problems = []
for (const line of read('docs/reference/go-api.md').split('\n')) {
  const [, cell = '', counterpart] = /^\| (`[A-Z][^|]*)\|([^|]*)\|/.exec(line) ?? []
  for (const [name] of cell.matchAll(/[\w.]+/g)) {
    if (rows.has(name)) problems.push(`${name} has two rows`)
    if (counterpart.trim() === '') problems.push(`${name}: the row says nothing`)
    rows.set(name, counterpart)
  }
}

const settings = read('docs/operations/tuning.md')
const fields = [...settings.matchAll(/^\| (`\w+`) \|.*\| `([A-Z]\w+)` \|$/gm)]
for (const [, setting, field] of fields) {
  if (rows.has(`Config.${field}`)) problems.push(`Config.${field} has two rows`)
  rows.set(`Config.${field}`, setting)
}

const printed = execFileSync('go', ['run', './exports'], {
  cwd: import.meta.dirname,
  encoding: 'utf8',
})
const exported = printed.trim().split('\n')
const names = new Set(exported.map((line) => line.split(' ')[1]))
for (const line of exported) {
  if (!rows.has(line.split(' ')[1])) problems.push(`no row for ${line}`)
}
for (const name of rows.keys()) {
  if (!names.has(name)) problems.push(`a row for ${name}, which the Go package does not export`)
}

// What the rows name of ours must be there.
const source = 'packages/memberlist/src'
for (const [object, file] of [
  ['list', 'shell/memberlist.ts'],
  ['delegate', 'shell/setup/options.ts'],
  ['member', 'shell/member.ts'],
  ['keyring', 'wire/keyring.ts'],
  ['transport', 'transport/transport.ts'],
  ['handler', 'transport/transport.ts'],
  ['limits', 'limits.ts'],
]) {
  const code = read(`${source}/${file}`).replace(/\/\*[\s\S]*?\*\/|\/\/.*/g, '')
  for (const [name, counterpart] of rows) {
    for (const [, ours] of counterpart.matchAll(new RegExp(`(?<![.\\w])${object}\\.(\\w+)`, 'g'))) {
      if (new RegExp(`\\b${ours}\\b`).test(code)) continue
      problems.push(`${name}: ${file} has no ${object}.${ours}`)
    }
  }
}

if (problems.length > 0) {
  process.stderr.write(`docs/reference/go-api.md:\n  ${problems.join('\n  ')}\n`)
  process.exit(1)
}
process.stdout.write(`${names.size} exported names, ${fields.length} settings: each has its row\n`)
