import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { expect, it, onTestFinished, vi } from 'vitest'
import { load } from '../../scripts/typescript-hooks.mjs'

it('the TypeScript loader works although Windows refuses to replace the file in its cache', () => {
  const folder = fs.mkdtempSync(join(tmpdir(), 'hearsay-'))
  const source = join(folder, 'answer.ts')
  fs.writeFileSync(source, 'export const answer: number = 42')
  const rename = vi.spyOn(fs, 'renameSync').mockImplementation(() => {
    throw Object.assign(new Error('EPERM: operation not permitted'), { code: 'EPERM' })
  })
  syncBuiltinESMExports()
  onTestFinished(() => {
    rename.mockRestore()
    syncBuiltinESMExports()
    fs.rmSync(folder, { recursive: true })
  })
  expect(load(pathToFileURL(source).href).source).toContain('answer = 42')
  expect(fs.existsSync(rename.mock.lastCall[0])).toBe(false)
})
