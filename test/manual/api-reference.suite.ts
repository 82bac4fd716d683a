import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { root, run, temporaryFolder } from '../support/index.ts'

const pagesIn = (folder) =>
  Object.fromEntries(
    readdirSync(folder).map((file) => [file, readFileSync(join(folder, file), 'utf8')]),
  )

it('docs/api is up to date with the sources (npm run docs)', async () => {
  const folder = temporaryFolder()
  const script = ['--import', './scripts/typescript.mjs', 'scripts/docs/api-reference.ts', folder]
  await run([process.execPath, ...script], { cwd: root })
  expect(pagesIn(join(root, 'docs/api'))).toEqual(pagesIn(folder))
})
