// Compares the public surface with test/compatibility/surface.txt, and fails if a line of it no longer holds,
// if an option does not accept `undefined`, or if a package's calls.generated.ts is out of date.
//   npm run surface -- [--write] [--from BUILT_CHECKOUT]
// --write adds the new lines. It never takes one out, so regenerating cannot hide a removal.
import { readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import ts from 'typescript'
import { agentSurface } from './agent.ts'
import { callTables } from './calls.ts'
import { Exports } from './exports.ts'
import { fieldsOf, type Schema } from './schema.ts'
import { brokenPromises } from './signatures.ts'

const root = resolve(import.meta.dirname, '../..')
const report = join(root, 'test/compatibility/surface.txt')
const { values } = parseArgs({ options: { write: { type: 'boolean' }, from: { type: 'string' } } })
const checkout = resolve(values.from ?? root)

/** The variables that the toolkit reads. A mention inside a longer text does not count. */
function variables(): string[] {
  return ts.sys.readDirectory(join(checkout, 'packages/toolkit/src')).flatMap((file) => {
    const uses = readFileSync(file, 'utf8').matchAll(/'(HEARSAY_\w+)'|[{,]\s+(HEARSAY_\w+):/g)
    return Array.from(uses, ([, quoted, destructured]) => `variable ${quoted ?? destructured}`)
  })
}

const schema = readFileSync(join(checkout, 'packages/simulator/scenario.schema.json'), 'utf8')
const others = [
  ...(await agentSurface(checkout)),
  ...variables(),
  ...fieldsOf(JSON.parse(schema) as Schema, 'scenario'),
]
const exported = new Exports(checkout)
const present = new Set([...others, ...exported.all()])
const promised = new Set(readFileSync(report, 'utf8').match(/.+/g))
const gone = brokenPromises(promised, present)
const next = new Set([...promised, ...others, ...exported.promises()])

if (values.write) writeFileSync(report, `${[...next].sort().join('\n')}\n`)
for (const name of gone) console.log(`gone: ${name}`)
console.log(
  `${promised.size} lines in the report, ${gone.length} gone, ${next.size - promised.size} new.`,
)
const refusing = values.from === undefined ? exported.refusingUndefined() : []
if (refusing.length > 0) {
  console.error(
    `Add \`| undefined\` to these options, and treat it as absent:\n${refusing.join('\n')}`,
  )
  process.exitCode = 1
}
for (const [path, text] of values.from === undefined ? callTables(exported, root) : []) {
  if (values.write) writeFileSync(path, text)
  else if (readFileSync(path, 'utf8') !== text) {
    console.error(`${path} is out of date. Run \`npm run surface -- --write\`.`)
    process.exitCode = 1
  }
}
if (gone.length > 0) {
  const changelog = readFileSync(join(root, 'CHANGELOG.md'), 'utf8')
  const [, version, commit] = /^## (\d+\.\d+\.\d+) (?:\((\w+)\))?/m.exec(changelog) ?? []
  console.error(`If the last release has these names, bring them back, or add the step to docs/upgrading.md
and delete their lines from the report.
If they were added since the last release, rebuild the report from that release's:
  git checkout ${commit ?? `v${version}`} -- test/compatibility/surface.txt && npm run surface -- --write`)
  process.exitCode = 1
} else if (next.size > promised.size && !values.write) {
  console.log('`npm run surface -- --write` adds the new lines. A release does that too.')
}
