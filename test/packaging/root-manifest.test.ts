import { expect, it } from 'vitest'
import manifest from '../../package.json' with { type: 'json' }
import { rootManifest } from '../../scripts/build/root-manifest.mjs'

it("the root package.json exports the toolkit's entry points and the command (npm run build)", () => {
  expect(manifest).toEqual(rootManifest())
})
