import { expect, it } from 'vitest'
import manifest from '../../package.json' with { type: 'json' }
import { rootManifest } from '../../scripts/build/root-manifest.ts'

it('the root package offers what the toolkit and the command do (npm run build)', () => {
  expect(manifest).toEqual(rootManifest())
})
