import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { licensesOf } from '../../scripts/build/licenses.mjs'

it('licensesOf lists only the libraries of a checkout that is itself below node_modules', () => {
  using project = mkdtempDisposableSync(join(tmpdir(), 'hearsay-licenses-'))
  const checkout = join(project.path, 'node_modules/.store/clone')
  const library = join(checkout, 'node_modules/@scope/library')
  mkdirSync(library, { recursive: true })
  const manifest = { name: '@scope/library', version: '1.0.0', license: 'MIT' }
  writeFileSync(join(library, 'package.json'), JSON.stringify(manifest))
  writeFileSync(join(library, 'LICENSE'), 'Copyright the authors')
  const modules = [join(checkout, 'packages/agent/src/main.ts'), join(library, 'lib/index.js')]
  expect(licensesOf(modules, checkout)).toBe(
    '# @scope/library 1.0.0 (MIT)\n\nCopyright the authors\n',
  )
})
