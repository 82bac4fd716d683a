// The packages as a stranger has them: packed, then installed and used in empty projects.
//   npm run test:tarballs -- [--short]
// The tarballs are in dist/.
import { parseArgs } from 'node:util'
import { publintFinds, wrongTypes } from './linters.mjs'
import { isolatedPrograms } from './programs.mjs'
import { install } from './project.mjs'
import { pack, problemsOf } from './tarballs.mjs'
import { compilers, typesHold } from './typescript.mjs'

const { values } = parseArgs({ options: { short: { type: 'boolean', default: false } } })
const counts = { passed: 0, failed: 0 }

/** @param check gives what is wrong, in text; an empty one is good */
async function expect(what, check) {
  const startedAt = performance.now()
  const problem = await Promise.resolve()
    .then(check)
    .catch((error) => error.message)
  const verdict = problem === '' ? 'passed' : 'failed'
  counts[verdict]++
  console.log(`${verdict}: ${what} (${Math.round((performance.now() - startedAt) / 100) / 10} s)`)
  if (verdict === 'failed') console.log(problem)
}

const tarballs = pack()
for (const tarball of tarballs) {
  const { name, file, size } = tarball
  await expect(`${name}: ${Math.ceil(size / 1_000)} kB, with all that belongs in it`, () =>
    problemsOf(tarball).join('\n'),
  )
  await expect(`${name}: publint`, () => publintFinds(file))
  if (name !== '@hearsay/cli') await expect(`${name}: are the types wrong?`, () => wrongTypes(file))
}

const compilersOf = compilers(values.short)
// Jest is a large install, and the suite `runners` already uses it.
const hasJest = !values.short
const tools = ['esbuild@0.28', 'vitest@5', '@types/node@26', ...(hasJest ? ['jest@30'] : [])]
const project = install(tarballs, tools, Object.keys(compilersOf))
for (const [version, resolutions] of Object.entries(compilersOf)) {
  const checks = resolutions.map((resolution) =>
    expect(`TypeScript ${version}, ${resolution}`, () => typesHold(project, version, resolution)),
  )
  await Promise.all(checks)
}
for (const [what, program] of isolatedPrograms(project)) {
  if (hasJest || what !== 'Jest') await expect(what, program)
}

const { passed, failed } = counts
console.log(`${passed} passed, ${failed} failed`)
process.exitCode = failed === 0 ? 0 : 1
